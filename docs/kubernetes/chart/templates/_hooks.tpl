{{/* A pod that an upgrade waits for. Takes a dict: chart, voter, name, weight, command and secret. */}}
{{- define "ring-daemon.step" -}}
{{- $annotations := dict "helm.sh/hook" "pre-upgrade" "helm.sh/hook-weight" (toString .weight) }}
{{- $_ := set $annotations "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" }}
{{- $_ := set $annotations "helm.sh/hook-output-log-policy" "hook-failed" }}
---
apiVersion: v1
kind: Pod
{{ include "ring-daemon.pod" (dict "chart" .chart "voter" .voter "hook" (set . "annotations" $annotations)) }}
{{- end }}

{{/*
A secret that a hook creates, or replaces if it differs. Takes a dict: chart, namespace, name, weight and data.
With "always" it is replaced in any case, and with "temporary" it ends with the hooks.
Helm doesn't check who owns what a hook replaces, so this does.
*/}}
{{- define "ring-daemon.secret" -}}
{{- $release := .chart.Release }}
{{- $owner := dict "meta.helm.sh/release-name" $release.Name "meta.helm.sh/release-namespace" $release.Namespace }}
{{- $live := lookup "v1" "Secret" .namespace .name }}
{{- if and $live (not (deepEqual $owner (pick ($live.metadata.annotations | default dict) "meta.helm.sh/release-name" "meta.helm.sh/release-namespace"))) }}
{{- fail (printf "The secret %s in the namespace %s doesn't belong to this release. Delete it, or choose another name for the release." .name .namespace) }}
{{- end }}
{{- /* Without the policy "keep", Helm would delete a secret that the chart of 0.5.0 had among its manifests. */}}
{{- $kept := dig "metadata" "annotations" "helm.sh/resource-policy" "" $live }}
{{- if or .always .temporary (not $kept) (not (deepEqual .data $live.data)) }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ .name }}
  namespace: {{ quote .namespace }}
  labels:
    {{- include "ring-daemon.otherLabels" .chart | nindent 4 }}
    {{- include "ring-daemon.labels" .chart | nindent 4 }}
  annotations:
    {{- toYaml $owner | nindent 4 }}
    helm.sh/hook: {{ if not .temporary }}pre-install,{{ end }}pre-upgrade
    helm.sh/hook-weight: {{ quote .weight }}
    helm.sh/hook-delete-policy: before-hook-creation{{ if .temporary }},hook-succeeded{{ end }}
    helm.sh/resource-policy: keep
data: {{ toJson .data }}
{{- end }}
{{- end }}
