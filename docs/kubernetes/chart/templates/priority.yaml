apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: {{ include "ring-daemon.priorityClass" . }}
  labels:
    {{- include "ring-daemon.labels" . | nindent 4 }}
value: 1000000
description: Above the applications that depend on the daemons.
