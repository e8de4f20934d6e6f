{{- $name := .Release.Name }}
{{- $domain := printf "%s-internal.%s.svc" $name .Release.Namespace }}
{{- $addresses := list }}
{{- range $at := until (int .Values.server.ha.replicas) }}
{{- $addresses = append $addresses (printf "%s-%d.%s:8200" $name $at $domain) }}
{{- end }}
{{- $service := printf "%s.%s.svc" $name .Release.Namespace }}
{{- /* "localhost" is for kubectl port-forward. */}}
{{- $hosts := concat (list $name (printf "%s.%s" $name .Release.Namespace) $service (printf "%s.cluster.local" $service) "localhost") .Values.server.service.hosts }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
data:
  # An init container fills in the pod's name and kind.
  node.yaml: |
    name: @POD@
    kind: @KIND@
    bootstrap: @FIRST@
    dataDir: /var/lib/strongroom
    api: { listen: '0.0.0.0:8200', advertise: '@POD@.{{ $domain }}:8200' }
    peer: { listen: '0.0.0.0:8201', advertise: '@POD@.{{ $domain }}:8201' }
    metrics: { listen: '0.0.0.0:8202', advertise: '@POD@.{{ $domain }}:8202' }
{{- if and .Values.server.kmip .Values.server.kmip.enabled }}
    kmip:
      listen: '0.0.0.0:5696'
      advertise: '{{ $service }}:5696'
      mount: {{ or .Values.server.kmip.mount "kmip" | toJson }}
      namespace: {{ or .Values.server.kmip.namespace "" | toJson }}
{{- $kmip := .Values.server.kmip }}
{{- if $kmip.alsoListen }}
      alsoListen:
{{- range $also := $kmip.alsoListen }}
        - listen: '0.0.0.0:{{ $also.port }}'
          advertise: '{{ $service }}:{{ $also.port }}'
          mount: {{ or $also.mount $kmip.mount "kmip" | toJson }}
          namespace: {{ or $also.namespace $kmip.namespace "" | toJson }}
          listener: {{ or $also.listener "" | toJson }}
{{- end }}
{{- end }}
{{- end }}
    join:
      keyFile: /join/join-key
      addresses: {{ $addresses | toJson }}
      hosts: {{ $hosts | toJson }}
    seal:
      slots: {{ .Values.server.seal | toJson }}
{{- range $field, $value := .Values.server.config }}
    {{ $field }}: {{ $value | toJson }}
{{- end }}
{{- if not .Values.server.joinKeySecret }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}-join
  namespace: {{ .Release.Namespace }}
  annotations:
    # Pods that come back with an empty disk need it after an uninstall and a new install, too.
    helm.sh/resource-policy: keep
type: Opaque
data:
  {{- $former := lookup "v1" "Secret" .Release.Namespace (printf "%s-join" $name) }}
  join-key: {{ if $former }}{{ index $former.data "join-key" }}{{ else }}{{ randAlphaNum 64 | b64enc }}{{ end }}
{{- end }}
