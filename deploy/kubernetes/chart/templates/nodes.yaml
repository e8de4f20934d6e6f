{{- $name := .Release.Name }}
{{- $server := .Values.server }}
{{- $extraNames := list }}
{{- range $variable, $_ := $server.extraEnvironmentVars }}{{ $extraNames = append $extraNames $variable }}{{ end }}
{{- range $server.extraSecretEnvironmentVars }}{{ $extraNames = append $extraNames .envName }}{{ end }}
{{- $plan := include "strongroom.plan" . | fromJson }}
{{- $protects := ne (toJson ($server.protectMajority).enabled) "false" }}
{{- /* `helm upgrade --reuse-values` brings no time from the chart of 0.3.0, and a week from that of 0.4.0. */}}
{{- $waitSeconds := int ($server.protectMajority).waitSeconds }}
{{- if has $waitSeconds (list 0 604800) }}{{ $waitSeconds = 600 }}{{ end }}
{{- /* A pod without the variable stops at once, whatever the new values say. No voter at all needs no majority. */}}
{{- with and $protects $plan.voters (lookup "apps/v1" "StatefulSet" $.Release.Namespace $name) }}
  {{- $installed := . }}
  {{- range $at := untilStep (int $plan.voters) (int .spec.replicas) 1 }}
    {{- $pod := printf "%s-%d" $name $at }}
    {{- range list $installed (lookup "v1" "Pod" $.Release.Namespace $pod) }}
      {{- if and . (not (contains "STRONGROOM_MEMBERS_FILE" (toJson .spec))) }}
        {{- fail (printf "Cannot lower the number of voters yet, because %s would stop without protecting the majority. Upgrade with %v voters first, and wait until all pods are replaced" $pod $installed.spec.replicas) }}
      {{- end }}
    {{- end }}
  {{- end }}
{{- end }}
{{- $contexts := ($server.statefulSet).securityContext | default dict }}
{{- /* A set without pods is rendered, too, because `kubectl apply` would otherwise leave its pods running. */}}
{{- range $kind := list "voter" "replica" }}
{{- $isVoter := eq $kind "voter" }}
{{- $count := int $plan.replicas }}
{{- $set := printf "%s-replica" $name }}
{{- if $isVoter }}{{ $count = int $plan.voters }}{{ $set = $name }}{{ end }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $set }}
  namespace: {{ $.Release.Namespace }}
  labels: { app: {{ $name }}, kind: {{ $kind }} }
spec:
  serviceName: {{ $name }}-internal
  replicas: {{ $count }}
  # All at once: the first one founds the cluster when all others answer, and none is ready before a majority runs.
  podManagementPolicy: Parallel
  # One after the other, and the next only when the last serves clients again: unsealed, and with a leader.
  # Without `rollingUpdate`, a lost pod below those that were updated returns with its previous revision.
  updateStrategy: { type: {{ $server.updateStrategyType | default "RollingUpdate" }} }
  minReadySeconds: 10
  selector:
    matchLabels: { app: {{ $name }}, kind: {{ $kind }} }
  template:
    metadata:
      labels:
        app: {{ $name }}
        kind: {{ $kind }}
{{- range $label, $value := $server.extraLabels }}
        {{ $label }}: {{ $value | quote }}
{{- end }}
      annotations:
{{- if $server.includeConfigAnnotation }}
        # The configuration is part of the pod, so a change replaces the pod, and reaches no pod of another revision.
        strongroom/config: |
          {{- include "strongroom.nodeFile" $plan | trim | nindent 10 }}
{{- end }}
{{- range $annotation, $value := $server.annotations }}
        {{ $annotation }}: {{ $value | quote }}
{{- end }}
    spec:
      serviceAccountName: {{ $name }}
      automountServiceAccountToken: {{ ne (toJson $server.serviceAccount.automountToken) "false" }}
      terminationGracePeriodSeconds: {{ ternary $waitSeconds 30 (and $protects $isVoter) }}
      imagePullSecrets: {{ $.Values.global.imagePullSecrets | toJson }}
      nodeSelector: {{ $server.nodeSelector | toJson }}
      tolerations: {{ $server.tolerations | toJson }}
      topologySpreadConstraints: {{ $server.topologySpreadConstraints | toJson }}
{{- if $server.priorityClassName }}
      priorityClassName: {{ $server.priorityClassName }}
{{- end }}
{{- $context := dict "runAsNonRoot" true "seccompProfile" (dict "type" "RuntimeDefault") }}
{{- /* OpenShift assigns the ids. */}}
{{- if not $.Values.global.openshift }}{{ $context = merge $context (dict "runAsUser" 10001 "runAsGroup" 10001 "fsGroup" 10001) }}{{ end }}
{{- include "strongroom.merge" (list $context (include "strongroom.map" $contexts.pod | fromJson)) }}
      securityContext: {{ $context | toJson }}
{{- if $server.affinity }}
      affinity: {{ $server.affinity | toJson }}
{{- else }}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: { app: {{ $name }}, kind: {{ $kind }} }
{{- end }}
      initContainers:
        - name: configure
          image: {{ printf "%s:%v" $server.image.repository $server.image.tag | quote }}
          imagePullPolicy: {{ $server.image.pullPolicy }}
          command:
            - sh
            - -euc
            - |
              first=false
              if [ "$POD" = {{ $name }}-0 ]; then first=true; fi
              addresses=`cat /strongroom/newest/addresses.json`
              sed "s/@POD@/$POD/g; s/@KIND@/{{ $kind }}/; s/@FIRST@/$first/; s/@ADDRESSES@/$addresses/" \
                /template/node.yaml > /etc/strongroom/node.yaml
{{- with $plan.auditFolder }}
              # The shared file keeps the usual path, because pods without this volume may read it.
              sed -i 's|"/var/lib/strongroom/audit.log"|"{{ . }}/audit.log"|' /etc/strongroom/node.yaml
{{- end }}
              # Relative paths start at the folder of a link.
              ln -sf /strongroom/newest/$POD.yaml /etc/strongroom/newest.yaml
{{- if $.Values.cluster }}
              ln -sf /strongroom/newest/cluster.yaml /etc/strongroom/
{{- end }}
{{- if $server.filesFrom }}
              ln -sf /strongroom/files/* /etc/strongroom/
{{- end }}
          env: &environment
            - name: POD
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            # A member that was removed joins again, unless it has worked in this very pod.
            - name: STRONGROOM_INSTANCE_ID
              valueFrom: { fieldRef: { fieldPath: metadata.uid } }
            # Variables instead of settings, because an image of an earlier release ignores them.
            - { name: STRONGROOM_FALLBACK_CONFIG, value: /etc/strongroom/newest.yaml }
{{- if $protects }}
            - { name: STRONGROOM_MEMBERS_FILE, value: /strongroom/newest/members.json }
{{- end }}
            # For commands in the pod.
{{- if not (has "STRONGROOM_ADDR" $extraNames) }}
            - { name: STRONGROOM_ADDR, value: '$(POD).{{ $plan.domain }}:8200' }
{{- end }}
{{- if not (has "STRONGROOM_CACERT" $extraNames) }}
            - { name: STRONGROOM_CACERT, value: /var/lib/strongroom/tls/ca.pem }
{{- if and $plan.config.api.tls (not (has "STRONGROOM_TLS_SNI" $extraNames)) }}
            # Under this name, a node shows the certificate of that CA instead of the one for clients.
            - { name: STRONGROOM_TLS_SNI, value: node.strongroom.internal }
{{- end }}
{{- end }}
{{- range $variable, $value := $server.extraEnvironmentVars }}
            - { name: {{ $variable }}, value: {{ $value | quote }} }
{{- end }}
{{- range $server.extraSecretEnvironmentVars }}
            - name: {{ .envName }}
              valueFrom: { secretKeyRef: { name: {{ .secretName }}, key: {{ .secretKey }} } }
{{- end }}
{{- $locked := dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true "capabilities" (dict "drop" (list "ALL")) }}
{{- include "strongroom.merge" (list $locked (include "strongroom.map" $contexts.container | fromJson)) }}
          securityContext: &locked {{ $locked | toJson }}
          # A namespace with a quota refuses containers without them.
          resources: {{ $server.resources | toJson }}
          volumeMounts:
            - { name: template, mountPath: /template, readOnly: true }
            - { name: config, mountPath: /etc/strongroom }
            - &newest { name: strongroom-newest, mountPath: /strongroom/newest, readOnly: true }
{{- if $server.filesFrom }}
            - &files { name: strongroom-files, mountPath: /strongroom/files, readOnly: true }
{{- end }}
{{- range $server.extraInitContainers }}
        - {{ . | toJson }}
{{- end }}
      containers:
        - name: strongroom
          image: {{ printf "%s:%v" $server.image.repository $server.image.tag | quote }}
          imagePullPolicy: {{ $server.image.pullPolicy }}
          args: [server, -c, /etc/strongroom/node.yaml]
          env: *environment
          securityContext: *locked
{{- if and $isVoter $plan.founds (not $plan.hasShares) }}
          lifecycle:
            postStart:
              exec:
                # In the background, because the probes begin only after this command.
                command:
                  - sh
                  - -c
                  - |
                    [ "$POD" = {{ $name }}-0 ] || exit 0
                    export STRONGROOM_ADDR="$POD.{{ $plan.domain }}:8200"
                    export STRONGROOM_CACERT=/var/lib/strongroom/tls/ca.pem STRONGROOM_TLS_SNI=node.strongroom.internal
{{- if $.Values.cluster }}
                    (until [ -e /var/lib/strongroom/ready.json ]; do sleep 1; done
                    until strongroom operator init --cluster-file /etc/strongroom/cluster.yaml --out /var/lib/strongroom/init.json; do
                      sleep 2
                    done) > /proc/1/fd/2 2>&1 &
{{- else }}
                    (until strongroom operator init --status; do
                      strongroom operator init --out /var/lib/strongroom/init.json
                      sleep 2
                    done) > /dev/null 2>&1 &
{{- end }}
{{- end }}
          ports:
            - { name: api, containerPort: 8200 }
            - { name: peer, containerPort: 8201 }
            - { name: metrics, containerPort: 8202 }
{{- if and $server.kmip $server.kmip.enabled }}
            - { name: kmip, containerPort: 5696 }
{{- range $also := $server.kmip.alsoListen }}
            - { name: kmip-{{ $also.port }}, containerPort: {{ $also.port }} }
{{- end }}
{{- end }}
          # Over HTTP, because the kubelet can't ask a gRPC health service over TLS. A node that hangs is killed
          # without waiting for its turn.
          startupProbe:
            httpGet: { path: /livez, port: metrics }
            periodSeconds: 2
            failureThreshold: 300
            terminationGracePeriodSeconds: 30
          livenessProbe:
            httpGet: { path: /livez, port: metrics }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
            terminationGracePeriodSeconds: 30
          # It serves clients: unsealed, with a leader, and not behind.
          readinessProbe:
            httpGet: { path: /healthz, port: metrics }
            periodSeconds: 5
            timeoutSeconds: 5
          resources: {{ $server.resources | toJson }}
          volumeMounts:
            - { name: config, mountPath: /etc/strongroom, readOnly: true }
            - { name: join, mountPath: /join, readOnly: true }
            - { name: data, mountPath: /var/lib/strongroom }
            - { name: tmp, mountPath: /tmp }
            - *newest
{{- if $server.filesFrom }}
            - *files
{{- end }}
{{- with $plan.auditFolder }}
            - { name: audit, mountPath: {{ . | quote }} }
{{- end }}
{{- range $server.volumeMounts }}
            - {{ . | toJson }}
{{- end }}
{{- range $server.extraContainers }}
        - {{ . | toJson }}
{{- end }}
      volumes:
        - name: template
{{- if $server.includeConfigAnnotation }}
          downwardAPI:
            items:
              - { path: node.yaml, fieldRef: { fieldPath: "metadata.annotations['strongroom/config']" } }
{{- else }}
          configMap: { name: {{ $name }} }
{{- end }}
        - name: strongroom-newest
          configMap: { name: {{ $name }} }
{{- with $server.filesFrom }}
        - name: strongroom-files
          projected: { defaultMode: 0440, sources: {{ . | toJson }} }
{{- end }}
        - name: join
          secret:
            secretName: {{ if $server.joinKeySecret }}{{ $server.joinKeySecret }}{{ else }}{{ $name }}-join{{ end }}
            defaultMode: 0440
        - name: config
          emptyDir: { medium: Memory }
        - name: tmp
          emptyDir: { medium: Memory }
{{- range $server.volumes }}
        - {{ . | toJson }}
{{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [{{ $server.dataStorage.accessMode }}]
{{- if $server.dataStorage.storageClass }}
        storageClassName: {{ $server.dataStorage.storageClass }}
{{- end }}
        resources:
          requests:
            storage: {{ $server.dataStorage.size }}
{{- if $plan.auditFolder }}
{{- $audit := $server.auditStorage | default dict }}
    - metadata:
        name: audit
      spec:
        accessModes: [{{ $audit.accessMode | default $server.dataStorage.accessMode }}]
{{- with $audit.storageClass }}
        storageClassName: {{ . }}
{{- end }}
        resources:
          requests:
            storage: {{ $audit.size | default "10Gi" }}
{{- end }}
{{- end }}
