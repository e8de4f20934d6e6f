{{- if .Values.injector.enabled }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: strongroom-injector
  namespace: {{ .Release.Namespace }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: strongroom-injector
rules:
  - apiGroups: [admissionregistration.k8s.io]
    resources: [mutatingwebhookconfigurations]
    resourceNames: [strongroom-injector]
    verbs: [patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: strongroom-injector
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: strongroom-injector }
subjects:
  - { kind: ServiceAccount, name: strongroom-injector, namespace: {{ .Release.Namespace }} }
---
# Its own certificate.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: strongroom-injector
  namespace: {{ .Release.Namespace }}
rules:
  - { apiGroups: [''], resources: [secrets], verbs: [create] }
  - apiGroups: ['']
    resources: [secrets]
    resourceNames: [strongroom-injector]
    verbs: [get, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: strongroom-injector
  namespace: {{ .Release.Namespace }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: strongroom-injector }
subjects:
  - { kind: ServiceAccount, name: strongroom-injector, namespace: {{ .Release.Namespace }} }
---
apiVersion: v1
kind: Service
metadata:
  name: strongroom-injector
  namespace: {{ .Release.Namespace }}
spec:
  selector: { app: strongroom-injector }
  ports:
    - { port: 443, targetPort: 8443 }
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata:
  name: strongroom-injector
webhooks:
  - name: pods.secrets.strongroom
    admissionReviewVersions: [v1]
    sideEffects: None
    timeoutSeconds: 10
    # No pod starts without its secrets.
    failurePolicy: Fail
    clientConfig:
      service: { name: strongroom-injector, namespace: {{ .Release.Namespace }}, path: /pods }
    rules:
      - { apiGroups: [''], apiVersions: [v1], operations: [CREATE], resources: [pods], scope: Namespaced }
    # The injector and the cluster's own pods start without it, whatever its state.
    namespaceSelector:
      matchExpressions:
        - key: kubernetes.io/metadata.name
          operator: NotIn
          values: [kube-system, kube-node-lease, {{ .Release.Namespace }}]
    # It is not asked for pods that want nothing.
    matchConditions:
      - name: wants-secrets
        expression: >-
          has(object.metadata.annotations) &&
          'vault.hashicorp.com/agent-inject' in object.metadata.annotations
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: strongroom-injector
  namespace: {{ .Release.Namespace }}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: { app: strongroom-injector }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: strongroom-injector
  namespace: {{ .Release.Namespace }}
spec:
  replicas: {{ .Values.injector.replicas }}
  selector:
    matchLabels: { app: strongroom-injector }
  template:
    metadata:
      labels: { app: strongroom-injector }
      # The CA is read at the start, so a new one has to replace the pods.
      annotations: { secrets.strongroom/ca-checksum: {{ .Values.vault.ca | toJson | sha256sum | quote }} }
    spec:
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets: {{ . | toJson }}
      {{- end }}
      serviceAccountName: strongroom-injector
      securityContext: { runAsNonRoot: true, seccompProfile: { type: RuntimeDefault } }
      containers:
        - name: injector
          image: {{ .Values.image | quote }}
          args: [kubernetes, injector, --image, {{ .Values.image | quote }}]
          env:
            - { name: STRONGROOM_ADDR, value: {{ .Values.vault.address | quote }} }
            {{- if .Values.vault.consistency }}
            - { name: STRONGROOM_CONSISTENCY, value: {{ .Values.vault.consistency | quote }} }
            {{- end }}
            {{- if .Values.vault.ca }}
            - { name: STRONGROOM_CACERT, value: /etc/strongroom/ca.pem }
            {{- end }}
          ports:
            - containerPort: 8443
          readinessProbe:
            httpGet: { path: /, port: 8443, scheme: HTTPS }
          resources: { requests: { cpu: 10m, memory: 64Mi }, limits: { memory: 256Mi } }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: config, mountPath: /etc/strongroom, readOnly: true }
      volumes:
        - { name: config, configMap: { name: strongroom-secrets } }
{{- end }}
