{{- /* The values of $files are in base64. An upgrade takes them from the secret in the cluster. */}}
{{- $name := include "ring-daemon.secretName" . }}
{{- $files := (lookup "v1" "Secret" .Release.Namespace $name).data | default dict }}
{{- if .Values.existingSecret }}
{{- /* Without a cluster, as in "helm template", every lookup is empty. */}}
{{- if or $files (lookup "v1" "ServiceAccount" .Release.Namespace "default") }}
{{- range list "gossip.keys" "http.auth" "operator.token" "worker.token" }}
{{- if not (get $files .) }}
{{- fail (printf "existingSecret: the namespace %s has no secret %s with the key %s." $.Release.Namespace $name .) }}
{{- end }}
{{- end }}
{{- else if .Values.applicationNamespaces }}
{{- fail (printf "applicationNamespaces: can't read the secret %s to copy its worker.token. Create it first. Without access to the cluster, leave this value empty and create the applications' secrets yourself." $name) }}
{{- end }}
{{- else }}
{{- range list "gossip.keys" "operator.token" "worker.token" }}
{{- $_ := set $files . (get $files . | default (randBytes 32 | b64enc)) }}
{{- end }}
{{- $accounts := list }}
{{- range list "operator" "worker" }}
{{- $accounts = append $accounts (printf "%s token %s sha256:%s" . . (get $files (print . ".token") | b64dec | trim | sha256sum)) }}
{{- end }}
{{- $_ := set $files "http.auth" (concat $accounts .Values.accounts (list "") | join "\n" | b64enc) }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "ring-daemon.labels" . | nindent 4 }}
  annotations:
    helm.sh/resource-policy: keep # like the volumes, and in case it becomes the existingSecret
data:
  {{- toYaml $files | nindent 2 }}
{{- end }}
{{- with get $files "worker.token" }}
{{- $token := . }}
{{- range append $.Values.applicationNamespaces $.Release.Namespace | uniq }}
---
# What an application needs, without the gossip key and the operator's token.
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "ring-daemon.name" $ }}-client
  namespace: {{ quote . }}
  labels:
    {{- include "ring-daemon.labels" $ | nindent 4 }}
data:
  url: {{ include "ring-daemon.url" $ | b64enc | quote }}
  worker.token: {{ quote $token }}
{{- end }}
{{- end }}
