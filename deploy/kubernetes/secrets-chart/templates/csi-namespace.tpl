{{- /* Without this check, the installation would succeed, and the DaemonSet would never get a pod. */}}
{{- if .Values.csi.enabled }}
{{- $namespace := or .Values.csi.namespace .Release.Namespace }}
{{- $level := dig "metadata" "labels" "pod-security.kubernetes.io/enforce" "" (lookup "v1" "Namespace" "" $namespace) }}
{{- if has $level (list "baseline" "restricted") }}
{{- fail (printf "The CSI provider needs folders of the machine, which the Pod Security level %q of the namespace %q forbids: set csi.namespace to the namespace of the CSI driver, such as kube-system" $level $namespace) }}
{{- end }}
{{- end }}
