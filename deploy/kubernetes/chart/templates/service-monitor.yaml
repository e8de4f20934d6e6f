{{- if ((.Values.serverTelemetry).serviceMonitor).enabled }}
{{- $monitor := .Values.serverTelemetry.serviceMonitor }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ .Release.Name }}
  namespace: {{ .Release.Namespace }}
  labels: {{ include "strongroom.map" $monitor.selectors }}
spec:
  # This service has sealed pods, too.
  selector:
    matchLabels: { strongroom/metrics: {{ .Release.Name | quote }} }
  endpoints:
    - port: metrics
      interval: {{ $monitor.interval | default "10s" }}
{{- with $monitor.scrapeTimeout }}
      scrapeTimeout: {{ . }}
{{- end }}
      # The alert rules and dashboards need these labels.
      relabelings:
        - { targetLabel: job, replacement: strongroom }
        - { targetLabel: cluster, replacement: {{ $monitor.cluster | default .Release.Namespace | quote }} }
{{- end }}
