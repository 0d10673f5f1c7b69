{{- if (.Values.podMonitor).enabled }}
{{- /* The alerts expect a job that begins with "ring-daemon", and one job for each cluster. */}}
{{- $job := dict "action" "replace" "targetLabel" "job" "replacement" (printf "ring-daemon/%s/%s" .Release.Namespace .Release.Name) }}
{{- $endpoint := merge (deepCopy (.Values.podMonitor.endpoint | default dict)) (dict "port" "http" "scheme" (include "ring-daemon.scheme" .)) }}
{{- if include "ring-daemon.hasOwnCertificate" . }}
{{- $ca := dict "secret" (dict "name" (print (include "ring-daemon.name" .) "-client") "key" "ca.crt") }}
{{- $endpoint = merge $endpoint (dict "tlsConfig" (dict "ca" $ca "serverName" (include "ring-daemon.name" .))) }}
{{- end }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ include "ring-daemon.name" . }}
  {{- include "ring-daemon.metadata" . | nindent 2 }}
    {{- include "ring-daemon.labels" . | nindent 4 }}
    {{- with .Values.podMonitor.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  selector:
    {{- include "ring-daemon.daemonSelector" . | nindent 4 }}
  podMetricsEndpoints:
    - {{ set $endpoint "relabelings" (prepend ($endpoint.relabelings | default list) $job) | toJson }}
{{- end }}
