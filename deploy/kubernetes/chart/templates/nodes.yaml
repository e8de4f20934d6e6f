{{- $name := .Release.Name }}
{{- $server := .Values.server }}
{{- $extraNames := list }}
{{- range $variable, $_ := $server.extraEnvironmentVars }}{{ $extraNames = append $extraNames $variable }}{{ end }}
{{- range $server.extraSecretEnvironmentVars }}{{ $extraNames = append $extraNames .envName }}{{ end }}
{{- $needsPeople := false }}
{{- range $server.seal }}{{ if eq .kind "shamir" }}{{ $needsPeople = true }}{{ end }}{{ end }}
{{- range $kind := list "voter" "replica" }}
{{- $isVoter := eq $kind "voter" }}
{{- $count := int $server.readReplicas }}
{{- $set := printf "%s-replica" $name }}
{{- if $isVoter }}{{ $count = int $server.ha.replicas }}{{ $set = $name }}{{ end }}
{{- if gt $count 0 }}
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
  updateStrategy: { type: RollingUpdate }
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
        # A pod reads its configuration when it starts, so a change has to replace it.
        strongroom/config: {{ list $server.seal $server.config $server.service.hosts $server.kmip | toJson | sha256sum | quote }}
{{- end }}
{{- range $annotation, $value := $server.annotations }}
        {{ $annotation }}: {{ $value | quote }}
{{- end }}
    spec:
      serviceAccountName: {{ $name }}
      automountServiceAccountToken: {{ ne (toJson $server.serviceAccount.automountToken) "false" }}
      terminationGracePeriodSeconds: 30
      imagePullSecrets: {{ $.Values.global.imagePullSecrets | toJson }}
      nodeSelector: {{ $server.nodeSelector | toJson }}
      tolerations: {{ $server.tolerations | toJson }}
      topologySpreadConstraints: {{ $server.topologySpreadConstraints | toJson }}
{{- if $server.priorityClassName }}
      priorityClassName: {{ $server.priorityClassName }}
{{- end }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        seccompProfile: { type: RuntimeDefault }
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
              sed "s/@POD@/$POD/g; s/@KIND@/{{ $kind }}/; s/@FIRST@/$first/" /template/node.yaml > /etc/strongroom/node.yaml
          env: &environment
            - name: POD
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            # A member that was removed joins again, unless it has worked in this very pod.
            - name: STRONGROOM_INSTANCE_ID
              valueFrom: { fieldRef: { fieldPath: metadata.uid } }
            # For commands in the pod.
{{- if not (has "STRONGROOM_ADDR" $extraNames) }}
            - { name: STRONGROOM_ADDR, value: '$(POD).{{ $name }}-internal.{{ $.Release.Namespace }}.svc:8200' }
{{- end }}
{{- if not (has "STRONGROOM_CACERT" $extraNames) }}
            - { name: STRONGROOM_CACERT, value: /var/lib/strongroom/tls/ca.pem }
{{- end }}
{{- range $variable, $value := $server.extraEnvironmentVars }}
            - { name: {{ $variable }}, value: {{ $value | quote }} }
{{- end }}
{{- range $server.extraSecretEnvironmentVars }}
            - name: {{ .envName }}
              valueFrom: { secretKeyRef: { name: {{ .secretName }}, key: {{ .secretKey }} } }
{{- end }}
          securityContext: &locked
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          # A namespace with a quota refuses containers without them.
          resources: {{ $server.resources | toJson }}
          volumeMounts:
            - { name: template, mountPath: /template, readOnly: true }
            - { name: config, mountPath: /etc/strongroom }
      containers:
        - name: strongroom
          image: {{ printf "%s:%v" $server.image.repository $server.image.tag | quote }}
          imagePullPolicy: {{ $server.image.pullPolicy }}
          args: [server, -c, /etc/strongroom/node.yaml]
          env: *environment
          securityContext: *locked
{{- if and $isVoter (not $needsPeople) }}
          lifecycle:
            postStart:
              exec:
                # In the background, because the probes begin only after this command.
                command:
                  - sh
                  - -c
                  - |
                    [ "$POD" = {{ $name }}-0 ] || exit 0
                    export STRONGROOM_ADDR="$POD.{{ $name }}-internal.{{ $.Release.Namespace }}.svc:8200"
                    export STRONGROOM_CACERT=/var/lib/strongroom/tls/ca.pem
                    (until strongroom operator init --status; do
                      strongroom operator init --out /var/lib/strongroom/init.json
                      sleep 2
                    done) > /dev/null 2>&1 &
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
          # Over HTTP, because the kubelet can't ask a gRPC health service over TLS. Until it has joined, a node has no
          # metrics port, so the first probe waits for the others.
          startupProbe:
            httpGet: { path: /livez, port: metrics }
            periodSeconds: 2
            failureThreshold: 300
          livenessProbe:
            httpGet: { path: /livez, port: metrics }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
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
{{- range $server.volumeMounts }}
            - {{ . | toJson }}
{{- end }}
      volumes:
        - name: template
          configMap: { name: {{ $name }} }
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
{{- end }}
{{- end }}
