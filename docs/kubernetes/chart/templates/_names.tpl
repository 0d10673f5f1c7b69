{{/* Selectors use these labels, so they must never change. They lack app.kubernetes.io/name, because the plain manifests select pods by that alone. */}}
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

{{/* The namespace and the other labels of an object. The caller adds one of the sets above. */}}
{{- define "ring-daemon.metadata" -}}
namespace: {{ .Release.Namespace | quote }}
labels:
  {{- include "ring-daemon.otherLabels" . | nindent 2 }}
{{- end }}

{{- define "ring-daemon.otherLabels" -}}
helm.sh/chart: {{ print .Chart.Name "-" .Chart.Version | replace "+" "_" | trunc 63 | quote }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- with .Values.commonLabels }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{/* Selects the voters and the nodes' daemons. */}}
{{- define "ring-daemon.daemonSelector" -}}
matchLabels:
  {{- include "ring-daemon.labels" . | nindent 2 }}
matchExpressions:
  - {key: app.kubernetes.io/component, operator: In, values: [ring-voter, ring-node]}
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

{{/* The chart's own PriorityClass, if it makes one. That belongs to no namespace, so its name has that of the release. */}}
{{- define "ring-daemon.priorityClass" -}}
{{- if not (or .Values.priorityClassName (eq .Values.createPriorityClass false)) -}}
{{ include "ring-daemon.name" . }}.{{ .Release.Namespace }}
{{- end }}
{{- end }}

{{/*
"true" if the chart's secret has the daemons' certificate. It gets one only when it is first created, because applications that
use http wouldn't follow. A secret that was deleted gets one again if the applications have had its CA.
*/}}
{{- define "ring-daemon.hasOwnCertificate" -}}
{{- if not (or .Values.existingSecret (hasKey (.Values.config.server | default dict) "tls_cert_path")) }}
{{- $own := (lookup "v1" "Secret" .Release.Namespace (include "ring-daemon.secretName" .)).data | default dict }}
{{- $client := (lookup "v1" "Secret" .Release.Namespace (print (include "ring-daemon.name" .) "-client")).data | default dict }}
{{- if or (hasKey $own "tls.crt") (and (not $own) (or .Release.IsInstall (hasKey $client "ca.crt"))) }}true{{ end }}
{{- end }}
{{- end }}

{{- define "ring-daemon.scheme" -}}
{{ or (.Values.config.server | default dict).tls_cert_path (include "ring-daemon.hasOwnCertificate" .) | empty | ternary "http" "https" }}
{{- end }}

{{- define "ring-daemon.url" -}}
{{ include "ring-daemon.scheme" . }}://{{ include "ring-daemon.name" . }}.{{ .Release.Namespace }}.svc:7980
{{- end }}

{{- define "ring-daemon.fallbackUrl" -}}
{{ include "ring-daemon.scheme" . }}://{{ include "ring-daemon.name" . }}-any.{{ .Release.Namespace }}.svc:7980
{{- end }}
