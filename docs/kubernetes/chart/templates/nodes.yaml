# Applications reach the daemon of their own node through this service.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "ring-daemon.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "ring-daemon.nodeLabels" . | nindent 4 }}
spec:
  internalTrafficPolicy: Local
  publishNotReadyAddresses: true # a daemon that starts waits for its applications to register again
  selector:
    {{- include "ring-daemon.nodeLabels" . | nindent 4 }}
  ports:
    - {name: http, port: 7980}
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: {{ include "ring-daemon.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "ring-daemon.nodeLabels" . | nindent 4 }}
spec:
  selector:
    matchLabels:
      {{- include "ring-daemon.nodeLabels" . | nindent 6 }}
  minReadySeconds: 10
  updateStrategy:
    type: RollingUpdate
    rollingUpdate: {maxUnavailable: 1}
  template:
    {{- include "ring-daemon.pod" (dict "chart" . "voter" false) | nindent 4 }}
