{{- if .Values.controller.enabled }}
{{- $name := "'^[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?$'" }}
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: syncedsecrets.secrets.strongroom
  annotations:
    # With it would go all SyncedSecrets, and with these the Secrets that pods have.
    helm.sh/resource-policy: keep
spec:
  group: secrets.strongroom
  scope: Namespaced
  names:
    kind: SyncedSecret
    plural: syncedsecrets
    singular: syncedsecret
  versions:
    - name: v1
      served: true
      storage: true
      subresources: { status: {} }
      additionalPrinterColumns:
        - { name: Ready, type: string, jsonPath: '.status.conditions[0].status' }
        - { name: Message, type: string, jsonPath: '.status.conditions[0].message' }
      schema:
        openAPIV3Schema:
          type: object
          required: [spec]
          properties:
            spec:
              type: object
              required: [role]
              anyOf:
                - required: [path]
                - required: [data]
              properties:
                path:
                  description: A secret of the vault, all of whose fields become keys
                  type: string
                  minLength: 1
                  maxLength: 4096
                data:
                  description: More keys, each with a template
                  type: object
                  additionalProperties: { type: string, maxLength: 65536 }
                role:
                  description: The role of the vault's auth method
                  type: string
                  minLength: 1
                  maxLength: 512
                authMount:
                  description: Where the auth method is mounted (kubernetes)
                  type: string
                  minLength: 1
                  maxLength: 512
                serviceAccountName:
                  description: Whose rights are used, in the same namespace (default)
                  type: string
                  pattern: {{ $name }}
                vaultNamespace:
                  description: A namespace of the vault
                  type: string
                  maxLength: 512
                target:
                  description: The Secret that is written
                  type: object
                  properties:
                    name:
                      description: By default that of this object
                      type: string
                      pattern: {{ $name }}
                    type: { type: string, maxLength: 253 }
                restart:
                  description: Workloads to restart when a value has changed
                  type: array
                  maxItems: 64
                  items:
                    type: object
                    required: [kind, name]
                    properties:
                      kind: { type: string, enum: [Deployment, StatefulSet, DaemonSet] }
                      name: { type: string, pattern: {{ $name }} }
            status:
              type: object
              properties:
                observedGeneration: { type: integer }
                conditions:
                  type: array
                  items:
                    type: object
                    properties:
                      type: { type: string }
                      status: { type: string }
                      reason: { type: string }
                      message: { type: string }
                      lastTransitionTime: { type: string }
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: strongroom-controller
  namespace: {{ .Release.Namespace }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: strongroom-controller
rules:
  - { apiGroups: [secrets.strongroom], resources: [syncedsecrets], verbs: [list, watch] }
  - { apiGroups: [secrets.strongroom], resources: [syncedsecrets/status], verbs: [patch] }
  - { apiGroups: [''], resources: [secrets], verbs: [get, list, watch, create, patch] }
  - { apiGroups: [''], resources: [serviceaccounts/token], verbs: [create] }
  - { apiGroups: [apps], resources: [deployments, statefulsets, daemonsets], verbs: [get, patch] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: strongroom-controller
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: strongroom-controller }
subjects:
  - { kind: ServiceAccount, name: strongroom-controller, namespace: {{ .Release.Namespace }} }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: strongroom-controller
  namespace: {{ .Release.Namespace }}
rules:
  - { apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, create, update] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: strongroom-controller
  namespace: {{ .Release.Namespace }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: strongroom-controller }
subjects:
  - { kind: ServiceAccount, name: strongroom-controller, namespace: {{ .Release.Namespace }} }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: strongroom-controller
  namespace: {{ .Release.Namespace }}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: { app: strongroom-controller }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: strongroom-controller
  namespace: {{ .Release.Namespace }}
spec:
  replicas: {{ .Values.controller.replicas }}
  selector:
    matchLabels: { app: strongroom-controller }
  template:
    metadata:
      labels: { app: strongroom-controller }
      # The CA is read at the start, so a new one has to replace the pods.
      annotations: { secrets.strongroom/ca-checksum: {{ .Values.vault.ca | toJson | sha256sum | quote }} }
    spec:
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets: {{ . | toJson }}
      {{- end }}
      serviceAccountName: strongroom-controller
      securityContext: { runAsNonRoot: true, seccompProfile: { type: RuntimeDefault } }
      containers:
        - name: controller
          image: {{ .Values.image | quote }}
          args: [kubernetes, controller]
          env:
            - { name: STRONGROOM_ADDR, value: {{ .Values.vault.address | quote }} }
            {{- if .Values.vault.consistency }}
            - { name: STRONGROOM_CONSISTENCY, value: {{ .Values.vault.consistency | quote }} }
            {{- end }}
            {{- if .Values.vault.ca }}
            - { name: STRONGROOM_CACERT, value: /etc/strongroom/ca.pem }
            {{- end }}
          ports:
            - { name: metrics, containerPort: 8202 }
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
