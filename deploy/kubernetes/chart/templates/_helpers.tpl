{{- /* Merges the second map into the first, as in a cluster file: a list replaces a list, and null removes a field. */}}
{{- define "strongroom.merge" }}
{{- $outer := first . }}
{{- range $field, $value := last . }}
  {{- if kindIs "invalid" $value }}
    {{- $_ := unset $outer $field }}
  {{- else if kindIs "map" $value }}
    {{- if not (kindIs "map" (get $outer $field)) }}{{ $_ := set $outer $field dict }}{{ end }}
    {{- include "strongroom.merge" (list (get $outer $field) $value) }}
  {{- else }}
    {{- $_ := set $outer $field $value }}
  {{- end }}
{{- end }}
{{- end }}

{{- /* A map as JSON. Vault's chart also accepts these as YAML in a text. */}}
{{- define "strongroom.map" }}
{{- if kindIs "string" . }}{{ fromYaml . | toJson }}{{ else }}{{ . | default dict | toJson }}{{ end }}
{{- end }}

{{- /* Not empty if the values ask for what the chart of 0.3.0 did not do. */}}
{{- define "strongroom.optedIn" }}
{{- if or .Values.cluster (ge (int .Values.valuesVersion) 2) }}true{{ end }}
{{- end }}

{{- /* The paths of the values that are set, but have no effect without the opt-in, separated by commas. */}}
{{- define "strongroom.ignored" }}
{{- if not (include "strongroom.optedIn" .) }}
  {{- $server := .Values.server }}
  {{- $contexts := ($server.statefulSet).securityContext }}
  {{- $paths := list }}
  {{- range $path, $isSet := dict
    "global.openshift" .Values.global.openshift
    "server.auditStorage" ($server.auditStorage).enabled
    "server.extraContainers" $server.extraContainers
    "server.extraInitContainers" $server.extraInitContainers
    "server.ingress" ($server.ingress).enabled
    "server.statefulSet" (or ($contexts).pod ($contexts).container)
    "server.updateStrategyType" (ne ($server.updateStrategyType | default "RollingUpdate") "RollingUpdate")
    "serverTelemetry.serviceMonitor" ((.Values.serverTelemetry).serviceMonitor).enabled
  }}
    {{- if $isSet }}{{ $paths = append $paths $path }}{{ end }}
  {{- end }}
  {{- join ", " $paths }}
{{- end }}
{{- end }}

{{- /* The paths of the values that the chart does not know, separated by spaces. */}}
{{- define "strongroom.unknown" }}
{{- $values := .Values }}
{{- /* A parent chart shares its global values, and switches this one on. */}}
{{- if contains "/charts/" .Template.BasePath }}{{ $values = omit $values "global" "enabled" }}{{ end }}
{{- include "strongroom.unknownIn" (list $values (.Files.Get "known-values.json" | fromJson) "") | trim }}
{{- end }}

{{- define "strongroom.unknownIn" }}
{{- $value := index . 0 }}
{{- $known := index . 1 }}
{{- $path := index . 2 }}
{{- if not (kindIs "map" $known) }}
{{- else if kindIs "slice" $value }}
  {{- range $value }}{{ include "strongroom.unknownIn" (list . $known $path) }}{{ end }}
{{- else if kindIs "map" $value }}
  {{- range $field, $inner := $value }}
    {{- if hasKey $known $field }}
      {{- include "strongroom.unknownIn" (list $inner (get $known $field) (printf "%s%s." $path $field)) }}
    {{- else }}
      {{- printf "%s%s " $path $field }}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}

{{- /* Not empty if a ServiceMonitor is wanted, unless Helm sees that Kubernetes lacks that kind. Without a connection, Helm knows no kinds. */}}
{{- define "strongroom.hasServiceMonitor" }}
{{- $versions := .Capabilities.APIVersions }}
{{- $mayExist := or ($versions.Has "monitoring.coreos.com/v1") (not ($versions.Has "apps/v1/StatefulSet")) }}
{{- if and (include "strongroom.optedIn" .) ((.Values.serverTelemetry).serviceMonitor).enabled $mayExist }}true{{ end }}
{{- end }}
