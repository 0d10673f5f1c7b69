{{/* The labels of all objects. They lack app.kubernetes.io/name, because the plain manifests select pods by that alone. */}}
{{- define "ring-daemon.labels" -}}
app.kubernetes.io/part-of: ring-daemon
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "ring-daemon.voterLabels" -}}
{{ include "ring-daemon.labels" . }}
app.kubernetes.io/component: ring-voter
{{- end }}

{{- define "ring-daemon.nodeLabels" -}}
{{ include "ring-daemon.labels" . }}
app.kubernetes.io/component: ring-node
{{- end }}

{{/* The start of all names. Kubernetes allows a StatefulSet 52 characters, and "-voter" is appended. */}}
{{- define "ring-daemon.name" -}}
{{- $name := contains "ring-daemon" .Release.Name | ternary .Release.Name (print .Release.Name "-ring-daemon") }}
{{- if not (regexMatch "^[a-z][-a-z0-9]{0,45}$" $name) }}
{{- fail (printf "The name %s must begin with a letter, and have no dots and at most 46 characters. Choose another name for the release." $name) }}
{{- end }}
{{- $name }}
{{- end }}

{{- define "ring-daemon.voterCount" -}}
{{ .Values.singleNode | ternary 1 3 }}
{{- end }}

{{- define "ring-daemon.secretName" -}}
{{ .Values.existingSecret | default (include "ring-daemon.name" .) }}
{{- end }}

{{/* A PriorityClass belongs to no namespace, so its name has that of the release. */}}
{{- define "ring-daemon.priorityClass" -}}
{{ include "ring-daemon.name" . }}.{{ .Release.Namespace }}
{{- end }}

{{- define "ring-daemon.url" -}}
http://{{ include "ring-daemon.name" . }}.{{ .Release.Namespace }}.svc:7980
{{- end }}
