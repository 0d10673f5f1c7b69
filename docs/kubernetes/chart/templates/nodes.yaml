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
  {{- include "ring-daemon.keepStore" (dict "chart" . "installed" (lookup "apps/v1" "DaemonSet" .Release.Namespace (include "ring-daemon.name" .))) }}
  {{- with include "ring-daemon.etcdKey" . }}
  annotations:
    ring-daemon/etcd-key: {{ quote . }} # an upgrade must keep it
  {{- end }}
spec:
  selector:
    matchLabels:
      {{- include "ring-daemon.nodeLabels" . | nindent 6 }}
  minReadySeconds: 10
  {{- /* One live daemon at a time. A dead node's pod counts as unavailable too: it isn't ready, but no kubelet says so of its container. */}}
  {{- $limit := 1 }}
  {{- range (lookup "v1" "Pod" .Release.Namespace "").items }}
  {{- $conditions := dict }}
  {{- range .status.conditions }}
  {{- $_ := set $conditions .type .status }}
  {{- end }}
  {{- $isDaemon := eq (dig "metadata" "generateName" "" .) (print (include "ring-daemon.name" $) "-") }}
  {{- if and $isDaemon (ne $conditions.Ready "True") (ne $conditions.ContainersReady "False") }}
  {{- $limit = add1 $limit }}
  {{- end }}
  {{- end }}
  {{- $rolling := dict "type" "RollingUpdate" "rollingUpdate" (dict "maxUnavailable" $limit) }}
  updateStrategy: {{ .Values.nodes.updateStrategy | default $rolling | toJson }}
  template:
    {{- include "ring-daemon.pod" (dict "chart" . "voter" false) | nindent 4 }}
