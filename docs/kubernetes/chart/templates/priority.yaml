{{- with include "ring-daemon.priorityClass" . }}
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: {{ . }}
  labels:
    {{- include "ring-daemon.otherLabels" $ | nindent 4 }}
    {{- include "ring-daemon.labels" $ | nindent 4 }}
value: 1000000
description: Above the applications that depend on the daemons.
{{- end }}
