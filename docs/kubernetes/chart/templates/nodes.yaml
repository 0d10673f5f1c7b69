# Applications reach the daemon of their own node through this service.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "ring-daemon.name" . }}
  {{- include "ring-daemon.metadata" . | nindent 2 }}
    {{- include "ring-daemon.nodeLabels" . | nindent 4 }}
spec:
  internalTrafficPolicy: Local
  publishNotReadyAddresses: true # a daemon that starts waits for its applications to register again
  selector:
    {{- include "ring-daemon.nodeLabels" . | nindent 4 }}
  ports:
    - {name: http, port: 7980, appProtocol: {{ include "ring-daemon.scheme" . }}}
---
# Workers and candidates reach a ready daemon on any node through this service, while their own is away.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "ring-daemon.name" . }}-any
  {{- include "ring-daemon.metadata" . | nindent 2 }}
    {{- include "ring-daemon.nodeLabels" . | nindent 4 }}
spec:
  selector:
    {{- include "ring-daemon.nodeLabels" . | nindent 4 }}
  ports:
    - {name: http, port: 7980, appProtocol: {{ include "ring-daemon.scheme" . }}}
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: {{ include "ring-daemon.name" . }}
  {{- include "ring-daemon.metadata" . | nindent 2 }}
    {{- include "ring-daemon.nodeLabels" . | nindent 4 }}
spec:
  selector:
    matchLabels:
      {{- include "ring-daemon.nodeLabels" . | nindent 6 }}
  minReadySeconds: 10
  {{- /* The pod of a dead node counts as unavailable, so with a limit of 1 no other pod would be replaced. */}}
  {{- $rolling := dict "type" "RollingUpdate" "rollingUpdate" (dict "maxUnavailable" (.Values.singleNode | ternary 1 2)) }}
  updateStrategy: {{ .Values.nodes.updateStrategy | default $rolling | toJson }}
  template:
    {{- include "ring-daemon.pod" (dict "chart" . "voter" false) | nindent 4 }}
