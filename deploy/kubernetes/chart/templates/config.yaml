{{- $name := .Release.Name }}
{{- $plan := include "strongroom.plan" . | fromJson }}
{{- with include "strongroom.unknown" . }}{{ fail (printf "The chart does not know these values: %s" (replace " " ", " .)) }}{{ end }}
{{- $pods := dict }}
{{- /* The first pod asks all of these before it founds a cluster. A node accepts 32. */}}
{{- $addresses := list }}
{{- $counts := dict }}
{{- range $set := list (list $name "voter" $plan.voters) (list (printf "%s-replica" $name) "replica" $plan.replicas) }}
{{- $_ := set $counts (printf "%s-*.%s:8201" (first $set) $plan.domain) (last $set) }}
{{- range $at := until (int (last $set)) }}
{{- $_ := set $pods (printf "%s-%d" (first $set) $at) (index $set 1) }}
{{- $addresses = append $addresses (printf "%s-%d.%s:8200" (first $set) $at $plan.domain) }}
{{- end }}
{{- if eq (index $set 1) "voter" }}{{ range $plan.others }}{{ $addresses = append $addresses . }}{{ end }}{{ end }}
{{- end }}
{{- /* A volume outlives its pod when a count is lowered, and may be the last one with the cluster's data. */}}
{{- if $plan.founds }}
{{- range (lookup "v1" "PersistentVolumeClaim" .Release.Namespace "").items }}
{{- if and .spec.volumeName (regexMatch (printf "^data-%s(-replica)?-\\d+$" $name) .metadata.name) }}
{{- $addresses = append $addresses (printf "%s.%s:8200" (trimPrefix "data-" .metadata.name) $plan.domain) }}
{{- end }}
{{- end }}
{{- end }}
{{- $addresses = uniq $addresses }}
{{- if gt (len $addresses) 32 }}{{ $addresses = slice $addresses 0 32 }}{{ end }}
{{- $addresses = toJson $addresses }}
{{- $file := include "strongroom.nodeFile" $plan | replace "@ADDRESSES@" $addresses }}
# What the newest values say. Running pods see changes here, whatever their revision.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
data:
  addresses.json: {{ $addresses | quote }}
  members.json: {{ $counts | toJson | quote }}
{{- with .Values.cluster }}
  cluster.yaml: |
    {{- toYaml . | nindent 4 }}
{{- end }}
  # For pods without a configuration of their own: those of earlier charts, or without includeConfigAnnotation.
  node.yaml: |
    {{- $file | trim | nindent 4 }}
  # For a pod that cannot start with its own configuration.
{{- with $plan.auditFolder }}{{ $file = replace (quote "/var/lib/strongroom/audit.log") (printf "%s/audit.log" . | quote) $file }}{{ end }}
{{- range $pod, $kind := $pods }}
  {{ $pod }}.yaml: |
    {{- $file | replace "@POD@" $pod | replace "@KIND@" $kind | replace "@FIRST@" (eq $pod (printf "%s-0" $name) | toString) | trim | nindent 4 }}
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
