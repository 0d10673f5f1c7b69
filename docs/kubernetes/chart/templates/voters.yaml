{{- if not (include "ring-daemon.usesEtcd" .) }}
{{- $name := print (include "ring-daemon.name" .) "-voter" }}
{{- $count := include "ring-daemon.voterCount" . | int }}
{{- /* Two new voters would be a majority of their list, and could elect a second leader. */}}
{{- with lookup "v1" "Service" .Release.Namespace (print $name "-0-gossip") }}
{{- $hasThree := not (empty (lookup "v1" "Service" $.Release.Namespace (print $name "-2-gossip"))) }}
{{- if eq $hasThree $.Values.singleNode }}
{{- fail (printf "This release was installed with singleNode=%t, and an upgrade can't change its voters. Keep that value, or install another release." (not $hasThree)) }}
{{- end }}
{{- end }}
{{- range until $count }}
# The voter advertises the address of this service, which outlasts its pod. A pod's own DNS name would not do: caches keep its
# old address, and another daemon that gets that address would take itself for the voter.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-{{ . }}-gossip
  {{- include "ring-daemon.metadata" $ | nindent 2 }}
    {{- include "ring-daemon.voterLabels" $ | nindent 4 }}
spec:
  publishNotReadyAddresses: true # daemons must find each other before they are ready
  selector:
    {{- include "ring-daemon.voterLabels" $ | nindent 4 }}
    statefulset.kubernetes.io/pod-name: {{ $name }}-{{ . }}
  ports:
    - {name: gossip, port: 7946, appProtocol: tcp}
---
{{- end }}
{{- if not .Values.singleNode }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  {{- include "ring-daemon.metadata" . | nindent 2 }}
    {{- include "ring-daemon.voterLabels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- include "ring-daemon.voterLabels" . | nindent 6 }}
---
{{- end }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  {{- include "ring-daemon.metadata" . | nindent 2 }}
    {{- include "ring-daemon.voterLabels" . | nindent 4 }}
spec:
  serviceName: {{ $name }} # older clusters require a name, but no such service is needed
  replicas: {{ $count }}
  minReadySeconds: 15 # a voter with a new volume votes only after 10 s
  podManagementPolicy: Parallel # the voters need each other to become ready
  selector:
    matchLabels:
      {{- include "ring-daemon.voterLabels" . | nindent 6 }}
  template:
    {{- include "ring-daemon.pod" (dict "chart" . "voter" true) | nindent 4 }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.voters.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ quote .Values.voters.storage }}}
{{- end }}
