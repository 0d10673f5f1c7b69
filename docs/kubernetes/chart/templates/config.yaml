apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "ring-daemon.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "ring-daemon.labels" . | nindent 4 }}
data:
  node.yaml: |
    {{- include "ring-daemon.nodeConfig" . | nindent 4 }}
  voter.yaml: |
    {{- include "ring-daemon.voterConfig" . | nindent 4 }}
