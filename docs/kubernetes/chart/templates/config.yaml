{{- /* Pods of earlier charts read their configuration from a ConfigMap. It stays as it is until an upgrade finds no such pod. */}}
{{- $name := include "ring-daemon.name" . }}
{{- with lookup "v1" "ConfigMap" .Release.Namespace $name }}
{{- $used := false }}
{{- range (lookup "v1" "Pod" $.Release.Namespace "").items }}
{{- range .spec.volumes }}
{{- $used = or $used (eq (dig "configMap" "name" "" .) $name) }}
{{- end }}
{{- end }}
{{- if and $used (eq (dig "metadata" "annotations" "meta.helm.sh/release-name" "" .) $.Release.Name) }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  {{- include "ring-daemon.metadata" $ | nindent 2 }}
    {{- include "ring-daemon.labels" $ | nindent 4 }}
data: {{ toJson .data }}
{{- end }}
{{- end }}
