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

{{- /* The paths of the values that the chart does not know, separated by spaces. */}}
{{- define "strongroom.unknown" }}
{{- /* `helm upgrade --reuse-values` brings this one from the chart of 0.4.0. */}}
{{- $values := omit .Values "valuesVersion" }}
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
    {{- else if not (kindIs "invalid" $inner) }}
      {{- printf "%s%s " $path $field }}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}
