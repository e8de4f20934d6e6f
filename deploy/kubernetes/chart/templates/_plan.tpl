{{- /*
What this release runs, as JSON: the numbers of pods, their domain, and their configuration. In that, @POD@ stands for a
pod's name. `helm upgrade --reuse-values` has no defaults for values that the installed chart lacked, so any may be missing.
*/}}
{{- define "strongroom.plan" }}
{{- $name := .Release.Name }}
{{- $server := .Values.server }}
{{- $service := printf "%s.%s.svc" $name .Release.Namespace }}
{{- $plan := dict "voters" (int $server.ha.replicas) "replicas" (int $server.readReplicas) }}
{{- $_ := set $plan "domain" ($server.domain | default (printf "%s-internal.%s.svc" $name .Release.Namespace)) }}

{{- $hasAuditVolume := not (empty ($server.auditStorage).enabled) }}
{{- range list $name (printf "%s-replica" $name) }}
  {{- with lookup "apps/v1" "StatefulSet" $.Release.Namespace . }}
    {{- if ne $hasAuditVolume (gt (len .spec.volumeClaimTemplates) 1) }}
      {{- fail (printf "Cannot change server.auditStorage.enabled, because the volumes of an installed StatefulSet are fixed. First run this, which leaves the pods running: kubectl -n %s delete statefulset %s %s-replica --cascade=orphan --ignore-not-found" $.Release.Namespace $name $name) }}
    {{- end }}
  {{- end }}
{{- end }}
{{- if $hasAuditVolume }}
  {{- $_ := set $plan "auditFolder" (($server.auditStorage).mountPath | default "/var/log/strongroom") }}
{{- end }}

{{- $config := dict "seal" (dict "slots" $server.seal) "join" dict }}
{{- if ($server.kmip).enabled }}
  {{- $kmip := dict "listen" "0.0.0.0:5696" "advertise" (printf "%s:5696" $service) "mount" (or $server.kmip.mount "kmip") "namespace" (or $server.kmip.namespace "") }}
  {{- $more := list }}
  {{- range $server.kmip.alsoListen }}
    {{- $more = append $more (dict "listen" (printf "0.0.0.0:%v" .port) "advertise" (printf "%s:%v" $service .port) "mount" (or .mount $kmip.mount) "namespace" (or .namespace $kmip.namespace) "listener" (or .listener "")) }}
  {{- end }}
  {{- $_ := set $config "kmip" (set $kmip "alsoListen" $more) }}
{{- end }}
{{- include "strongroom.merge" (list $config (deepCopy ($server.config | default dict))) }}
{{- if .Values.cluster }}{{ include "strongroom.describe" (list . $plan $config) }}{{ end }}
{{- if .Values.cluster }}{{ include "strongroom.requireVolumes" (list . $plan $config) }}{{ end }}

{{- /* Two releases that both found a cluster could do so at the same moment. */}}
{{- $others := ($config.join).addresses | default list }}
{{- $_ := set $plan "founds" (and (gt $plan.voters 0) (dig "bootstrap" (empty $others) $config)) }}
{{- if and $others (not $plan.founds) (not $server.joinKeySecret) }}
  {{- fail "This release joins another one, so it needs the same join key: copy that Secret, and name it in server.joinKeySecret" }}
{{- end }}
{{- $_ := set $plan "others" $others }}

{{- $fixed := dict "dataDir" "/var/lib/strongroom" "join" (dict "keyFile" "/join/join-key") }}
{{- range $part, $port := dict "api" 8200 "peer" 8201 "metrics" 8202 }}
  {{- $_ := set $fixed $part (dict "listen" (printf "0.0.0.0:%d" $port) "advertise" (printf "@POD@.%s:%d" $plan.domain $port)) }}
{{- end }}
{{- $stated := deepCopy $fixed }}
{{- include "strongroom.merge" (list $stated $config) }}
{{- $config = omit (deepCopy $stated) "name" "kind" }}
{{- include "strongroom.merge" (list $config $fixed) }}
{{- if not (deepEqual $config $stated) }}
  {{- fail "The chart sets name, kind, dataDir, join.keyFile, and listen and advertise of api, peer and metrics: leave them out. server.domain changes the pods' host names" }}
{{- end }}
{{- /* "localhost" is for kubectl port-forward. */}}
{{- $hosts := list $name (printf "%s.%s" $name .Release.Namespace) $service (printf "%s.cluster.local" $service) "localhost" }}
{{- if not .Values.cluster }}
  {{- $_ := set $config.join "hosts" (concat $hosts ($server.service.hosts | default list) ($config.join.hosts | default list) | uniq) }}
{{- end }}
{{- $_ := set $config.join "addresses" "@ADDRESSES@" }}
{{- $_ := set $plan "config" (omit $config "bootstrap") }}

{{- $kinds := list }}
{{- range $config.seal.slots }}{{ $kinds = append $kinds .kind }}{{ end }}
{{- $_ := set $plan "hasShares" (has "shamir" $kinds) }}
{{- $_ := set $plan "unsealsItself" (not (empty (without $kinds "shamir"))) }}
{{- $plan | toJson }}
{{- end }}

{{- /* Changes the plan and the configuration to what the cluster file in the value `cluster` says about this release's region. */}}
{{- define "strongroom.describe" }}
{{- $root := index . 0 }}
{{- $plan := index . 1 }}
{{- $config := index . 2 }}
{{- $cluster := $root.Values.cluster }}
{{- $shared := omit $cluster "regions" "settings" }}
{{- $wanted := $root.Values.server.region | default (first $cluster.regions).name }}
{{- $own := dict }}
{{- $others := list }}
{{- $founding := "" }}
{{- range $region := $cluster.regions }}
  {{- if and $region.voters (not $founding) }}{{ $founding = $region.name }}{{ end }}
  {{- if eq $region.name $wanted }}
    {{- $own = $region }}
  {{- else }}
    {{- range concat ($region.voters | default list) ($region.replicas | default list) }}
      {{- $member := ternary (dict "host" .) . (kindIs "string" .) }}
      {{- $fields := dict "api" dict }}
      {{- range list $shared $region $member }}{{ include "strongroom.merge" (list $fields (pick . "api")) }}{{ end }}
      {{- $host := ternary (printf "[%s]" $member.host) $member.host (contains ":" $member.host) }}
      {{- $others = append $others ($fields.api.advertise | default (print $host (regexFind ":\\d+$" ($fields.api.listen | default ":8200")))) }}
    {{- end }}
  {{- end }}
{{- end }}
{{- if not $own }}{{ fail (printf "server.region is %q, but cluster.regions has no such region" $wanted) }}{{ end }}

{{- $domain := "" }}
{{- range $list, $set := dict "voters" $root.Release.Name "replicas" (printf "%s-replica" $root.Release.Name) }}
  {{- $hosts := get $own $list | default list }}
  {{- $_ := set $plan $list (len $hosts) }}
  {{- range $at, $host := $hosts }}
    {{- $domain = $domain | default (regexFind "\\..+" (toString $host) | trimPrefix ".") | default $plan.domain }}
    {{- $pod := printf "%s-%d.%s" $set $at $domain }}
    {{- if ne (toString $host) $pod }}
      {{- fail (printf "The %s of region %q must be the host names of this release's pods, in their order: write %s instead of %v" $list $wanted $pod $host) }}
    {{- end }}
  {{- end }}
{{- end }}
{{- $_ := set $plan "domain" ($domain | default $plan.domain) }}

{{- $defaults := dict "region" $wanted "bootstrap" (dig "bootstrap" true $config) }}
{{- if $others }}{{ $_ := set $defaults "join" (dict "addresses" $others) }}{{ end }}
{{- range list $defaults $shared (omit $own "name" "voters" "replicas" "slots") }}
  {{- include "strongroom.merge" (list $config .) }}
{{- end }}

{{- /* The founding admits only a pod that asks for exactly what the file says, so the chart can add nothing here. */}}
{{- $stated := dict "join" dict }}
{{- range list $shared $own }}{{ include "strongroom.merge" (list $stated (pick . "join")) }}{{ end }}
{{- $needed := concat (list (printf "%s.%s.svc" $root.Release.Name $root.Release.Namespace) "localhost") ($root.Values.server.service.hosts | default list) }}
{{- range $needed }}
  {{- if not (and ($stated.join).keyFile (has . (($stated.join).hosts | default list))) }}
    {{- fail (printf "Region %q needs a join key, and the names by which clients reach its pods: join: { keyFile: join-key, hosts: [%s] }" $wanted (join ", " $needed)) }}
  {{- end }}
{{- end }}
{{- $_ := unset $config.join "keyFile" }}

{{- if ne $founding $wanted }}{{ $_ := set $config "bootstrap" false }}{{ end }}
{{- with $own.slots }}
  {{- $reached := list }}
  {{- range $config.seal.slots }}{{ if has .name $own.slots }}{{ $reached = append $reached . }}{{ end }}{{ end }}
  {{- if ne (len $reached) (len (uniq .)) }}{{ fail (printf "Region %q names a slot that is not in seal.slots" $wanted) }}{{ end }}
  {{- $_ := set $config.seal "slots" $reached }}
{{- end }}
{{- end }}

{{- /* The root file system is read-only, so a pod would crash or take no backup. */}}
{{- define "strongroom.requireVolumes" }}
{{- $config := index . 2 }}
{{- $folders := compact (list "/var/lib/strongroom" (index . 1).auditFolder) }}
{{- range (index . 0).Values.server.volumeMounts }}{{ if not .readOnly }}{{ $folders = append $folders .mountPath }}{{ end }}{{ end }}
{{- $written := dict }}
{{- range ($config.audit).files }}{{ $_ := set $written (toString .path) "server.auditStorage or server.volumeMounts" }}{{ end }}
{{- with ($config.backups).to }}{{ $_ := set $written (toString .) "server.volumeMounts" }}{{ end }}
{{- range $path, $values := $written }}
  {{- $isWritable := or (contains "://" $path) (hasPrefix "/dev/" $path) }}
  {{- range $folders }}{{ if hasPrefix (print (clean .) "/") (print (clean $path) "/") }}{{ $isWritable = true }}{{ end }}{{ end }}
  {{- if not $isWritable }}{{ fail (printf "The pods cannot write to %s. Mount a volume there with %s" $path $values) }}{{ end }}
{{- end }}
{{- end }}

{{- /* A pod's file, from a plan. It leaves out the numbers of pods, so that scaling replaces no pod. */}}
{{- define "strongroom.nodeFile" -}}
name: @POD@
kind: @KIND@
bootstrap: {{ ternary "@FIRST@" "false" .founds }}
{{- range $field, $value := .config }}
{{ $field }}: {{ $value | toJson | replace "\"@ADDRESSES@\"" "@ADDRESSES@" }}
{{- end }}
{{ end }}
