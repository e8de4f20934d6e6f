{{- if .Values.csi.enabled }}
{{- $namespace := or .Values.csi.namespace .Release.Namespace }}
{{- if ne $namespace .Release.Namespace }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: strongroom-secrets
  namespace: {{ $namespace }}
data:
  ca.pem: {{ .Values.vault.ca | toJson }}
---
{{- end }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: strongroom-csi-provider
  namespace: {{ $namespace }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: strongroom-csi-provider
rules:
  - { apiGroups: [''], resources: [pods], verbs: [list, watch] }
  - { apiGroups: [''], resources: [serviceaccounts/token], verbs: [create] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: strongroom-csi-provider
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: strongroom-csi-provider }
subjects:
  - { kind: ServiceAccount, name: strongroom-csi-provider, namespace: {{ $namespace }} }
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: strongroom-csi-provider
  namespace: {{ $namespace }}
spec:
  selector:
    matchLabels: { app: strongroom-csi-provider }
  template:
    metadata:
      labels: { app: strongroom-csi-provider }
      # The CA is read at the start, so a new one has to replace the pods.
      annotations: { secrets.strongroom/ca-checksum: {{ .Values.vault.ca | toJson | sha256sum | quote }} }
    spec:
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets: {{ . | toJson }}
      {{- end }}
      serviceAccountName: strongroom-csi-provider
      securityContext: { seccompProfile: { type: RuntimeDefault } }
      tolerations:
        - operator: Exists
      containers:
        - name: provider
          image: {{ .Values.image | quote }}
          args:
            - kubernetes
            - csi-provider
            - --socket={{ .Values.csi.socket }}
            {{- if .Values.csi.pods }}
            - --pods={{ .Values.csi.pods }}
            {{- end }}
          env:
            - { name: STRONGROOM_ADDR, value: {{ .Values.vault.address | quote }} }
            {{- if .Values.vault.consistency }}
            - { name: STRONGROOM_CONSISTENCY, value: {{ .Values.vault.consistency | quote }} }
            {{- end }}
            {{- if .Values.vault.ca }}
            - { name: STRONGROOM_CACERT, value: /etc/strongroom/ca.pem }
            {{- end }}
            - { name: NODE_NAME, valueFrom: { fieldRef: { fieldPath: spec.nodeName } } }
          ports:
            - { name: metrics, containerPort: 8202 }
          resources: { requests: { cpu: 10m, memory: 64Mi }, limits: { memory: 256Mi } }
          # The folders of the driver and of the kubelet belong to root, and files in volumes to the groups of pods.
          securityContext:
            runAsUser: 0
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL], add: [CHOWN] }
          volumeMounts:
            - { name: config, mountPath: /etc/strongroom, readOnly: true }
            - { name: providers, mountPath: {{ .Values.csi.socket | dir }} }
            {{- if .Values.csi.pods }}
            # Volumes of pods that start later are seen as well.
            - { name: pods, mountPath: {{ .Values.csi.pods }}, mountPropagation: HostToContainer }
            {{- end }}
      volumes:
        - { name: config, configMap: { name: strongroom-secrets } }
        - { name: providers, hostPath: { path: {{ .Values.csi.socket | dir }}, type: DirectoryOrCreate } }
        {{- if .Values.csi.pods }}
        - { name: pods, hostPath: { path: {{ .Values.csi.pods }}, type: Directory } }
        {{- end }}
{{- end }}
