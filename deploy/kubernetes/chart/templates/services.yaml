{{- $name := .Release.Name }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  annotations: {{ .Values.server.serviceAccount.annotations | toJson }}
---
# For clients: every pod that serves them.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  annotations: {{ .Values.server.service.annotations | toJson }}
spec:
  type: {{ .Values.server.service.type }}
  selector: { app: {{ $name }} }
  ports:
    - { name: api, port: 8200, targetPort: api }
{{- if and .Values.server.kmip .Values.server.kmip.enabled }}
    - { name: kmip, port: 5696, targetPort: kmip }
{{- range $also := .Values.server.kmip.alsoListen }}
    - { name: kmip-{{ $also.port }}, port: {{ $also.port }} }
{{- end }}
{{- end }}
---
# Names for single pods. Sealed and starting ones must find one another, too.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-internal
  namespace: {{ .Release.Namespace }}
  labels: { strongroom/metrics: {{ $name | quote }} }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app: {{ $name }} }
  ports:
    - { name: api, port: 8200, targetPort: api }
    - { name: peer, port: 8201, targetPort: peer }
    - { name: metrics, port: 8202, targetPort: metrics }
---
# No more than one voter is evicted at a time. The voter itself then waits while the others lack a majority.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: {{ $name }}, kind: voter }
---
# Only nodes reach the peers' port, and only the monitoring the metrics.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
spec:
  podSelector:
    matchLabels: { app: {{ $name }} }
  policyTypes: [Ingress]
  ingress:
    - ports:
        - { port: api }
{{- if and .Values.server.kmip .Values.server.kmip.enabled }}
        - { port: kmip }
{{- range $also := .Values.server.kmip.alsoListen }}
        - { port: {{ $also.port }} }
{{- end }}
{{- end }}
    - from:
        - podSelector:
            matchLabels: { app: {{ $name }} }
{{- range .Values.server.peersFrom }}
        - {{ . | toJson }}
{{- end }}
      ports:
        - { port: peer }
{{- if .Values.server.metricsFrom }}
    # Never with an empty list, which would let everybody in.
    - from:
{{- range .Values.server.metricsFrom }}
        - namespaceSelector:
            matchLabels: { kubernetes.io/metadata.name: {{ . }} }
{{- end }}
      ports:
        - { port: metrics }
{{- end }}
