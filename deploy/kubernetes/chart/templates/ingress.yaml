{{- $ingress := .Values.server.ingress | default dict }}
{{- if $ingress.enabled }}
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ .Release.Name }}
  namespace: {{ .Release.Namespace }}
  labels: {{ include "strongroom.map" $ingress.labels }}
  annotations: {{ include "strongroom.map" $ingress.annotations }}
spec:
{{- with $ingress.ingressClassName }}
  ingressClassName: {{ . | quote }}
{{- end }}
  tls: {{ $ingress.tls | default list | toJson }}
  rules:
{{- range $ingress.hosts | default (list dict) }}
    - host: {{ .host | default "" | quote }}
      http:
        paths:
{{- range .paths | default (list "/") }}
          - path: {{ . | quote }}
            pathType: {{ $ingress.pathType | default "Prefix" }}
            backend:
              service: { name: {{ $.Release.Name }}, port: { name: api } }
{{- end }}
{{- end }}
{{- end }}
