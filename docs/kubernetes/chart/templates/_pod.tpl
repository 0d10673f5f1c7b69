{{/*
A pod. Takes a dict:
  chart   the root context
  voter   whether it has the configuration of a voter, or of a node's daemon
  hook    only for a hook, which runs no daemon: its name, annotations and command, and the secret that it mounts
*/}}
{{- define "ring-daemon.pod" -}}
{{- $voter := .voter }}
{{- $hook := .hook }}
{{- with .chart }}
{{- /* A hook must not tolerate a dead node, as a node's daemon does. */}}
{{- $placement := empty (or $voter $hook) | ternary .Values.nodes .Values.voters }}
{{- $secret := include "ring-daemon.secretName" . }}
{{- $etcdSecrets := include "ring-daemon.etcdSecrets" . | fromYaml }}
{{- $annotations := deepCopy (.Values.podAnnotations | default dict) }}
{{- if $hook }}
{{- $secret = $hook.secret }}
{{- $annotations = merge (omit $annotations "prometheus.io/scrape") $hook.annotations }}
{{- else if not $voter }}
{{- /* The daemon must outlast the applications on a node that the autoscaler removes. */}}
{{- $annotations = merge $annotations (dict "cluster-autoscaler.kubernetes.io/enable-ds-eviction" "false") }}
{{- end -}}
metadata:
  {{- if $hook }}
  name: {{ include "ring-daemon.name" . }}-{{ $hook.name }}
  namespace: {{ .Release.Namespace | quote }}
  {{- end }}
  labels:
    {{- $labels := include ($hook | empty | ternary ($voter | ternary "ring-daemon.voterLabels" "ring-daemon.nodeLabels") "ring-daemon.labels") . }}
    {{- merge (fromYaml $labels) (.Values.podLabels | default dict) (.Values.commonLabels | default dict) | toYaml | nindent 4 }}
  annotations:
    # Each pod carries its own configuration, so an upgrade can't change that of a running pod.
    ring-daemon/config: |
      {{- include ($voter | ternary "ring-daemon.voterConfig" "ring-daemon.nodeConfig") . | nindent 6 }}
    {{- with $annotations }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  automountServiceAccountToken: false
  enableServiceLinks: false
  imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
  nodeSelector: {{ merge (dict) ($placement.nodeSelector | default dict) (dict "kubernetes.io/os" "linux") | toJson }}
  tolerations: {{ toJson $placement.tolerations }}
  {{- $affinity := deepCopy ($placement.affinity | default dict) }}
  {{- if $hook }}
  restartPolicy: Never
  {{- $affinity = pick $affinity "nodeAffinity" }}
  {{- else }}
  {{- with .Values.priorityClassName | default (include "ring-daemon.priorityClass" .) }}
  priorityClassName: {{ quote . }}
  {{- end }}
  {{- if $voter }}
  {{- $affinity = merge $affinity (include "ring-daemon.votersApart" . | fromYaml) }}
  {{- end }}
  {{- end }}
  {{- with $affinity }}
  affinity: {{ toJson . }}
  {{- end }}
  securityContext: {{ include "ring-daemon.securityContext" . }}
  containers:
    - name: ring-daemon
      image: {{ required "Set image to the image in your registry, such as --set image=registry.example/ring-daemon:VERSION" .Values.image | quote }}
      {{- if $hook }}
      command: {{ toJson $hook.command }}
      {{- else }}
      args:
        - run
        - --config.file=/etc/ring-daemon/ring-daemon.yaml
        - --config.expand-env
        - --data-dir=/var/lib/ring-daemon
        - --node-name=$(NAME)
        - --advertise={{ $voter | ternary "$(NAME)-gossip:7946" "$(POD_IP)" }} # voters.yaml says why
      ports:
        - {name: http, containerPort: 7980}
        - {name: gossip, containerPort: 7946}
      {{- $scheme := include "ring-daemon.scheme" . | upper }}
      startupProbe:
        httpGet: {path: /live, port: http, scheme: {{ $scheme }}}
        periodSeconds: 5
        timeoutSeconds: 5
        failureThreshold: 60
      livenessProbe:
        httpGet: {path: /live, port: http, scheme: {{ $scheme }}}
        periodSeconds: 10
        timeoutSeconds: 5
      readinessProbe:
        httpGet: {path: /ready, port: http, scheme: {{ $scheme }}}
        periodSeconds: 2
        timeoutSeconds: 2
      {{- end }}
      env:
        - name: NAME
          valueFrom:
            fieldRef: {fieldPath: {{ $voter | ternary "metadata.name" "spec.nodeName" }}}
        - name: POD_IP
          valueFrom:
            fieldRef: {fieldPath: status.podIP}
        - name: ZONE # empty unless Kubernetes copies the node's label to the pod
          valueFrom:
            fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}
        - {name: RING_DAEMON_SIGTERM, value: restart} # the next pod keeps the keys
        - {name: RING_DAEMON_TOKEN_FILE, value: /etc/ring-daemon/secret/operator.token} # for kubectl exec
        {{- if include "ring-daemon.hasOwnCertificate" . }}
        - {name: RING_DAEMON_CA_FILE, value: /etc/ring-daemon/secret/ca.crt}
        {{- end }}
        {{- with .Values.env }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      resources: {{ and $voter .Values.voters.resources | default .Values.resources | toJson }}
      terminationMessagePolicy: FallbackToLogsOnError
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities: {drop: [ALL]}
      volumeMounts:
        - {name: config, mountPath: /etc/ring-daemon/ring-daemon.yaml, subPath: ring-daemon.yaml, readOnly: true}
        - {name: secret, mountPath: /etc/ring-daemon/secret, readOnly: true}
        - {name: data, mountPath: /var/lib/ring-daemon}
        - {name: tmp, mountPath: /tmp}
        {{- range $volume, $_ := $etcdSecrets }}
        - {name: {{ $volume }}, mountPath: /etc/ring-daemon/{{ $volume }}, readOnly: true}
        {{- end }}
        {{- with .Values.extraVolumeMounts }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumes:
    - name: config
      downwardAPI:
        items:
          - path: ring-daemon.yaml
            fieldRef: {fieldPath: "metadata.annotations['ring-daemon/config']"}
    - name: secret
      secret: {secretName: {{ quote $secret }}, defaultMode: 288} # 0440
    - name: tmp
      emptyDir: {medium: Memory, sizeLimit: 16Mi}
    {{- if or $hook (not $voter) }}
    - name: data # the voters keep pools, elections and jobs, and tokens come back from the ring
      emptyDir: {}
    {{- end }}
    {{- range $volume, $source := $etcdSecrets }}
    - name: {{ $volume }}
      secret:
        secretName: {{ quote $source.name }}
        defaultMode: 288
        items: # no other keys, such as that of a CA
          {{- range values $source.keys | uniq | sortAlpha }}
          - {key: {{ quote . }}, path: {{ quote . }}}
          {{- end }}
    {{- end }}
    {{- with .Values.extraVolumes }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end }}
{{- end }}

{{- define "ring-daemon.votersApart" -}}
podAntiAffinity:
  requiredDuringSchedulingIgnoredDuringExecution:
    - topologyKey: kubernetes.io/hostname
      labelSelector:
        matchLabels:
          {{- include "ring-daemon.voterLabels" . | nindent 10 }}
  preferredDuringSchedulingIgnoredDuringExecution:
    - weight: 100
      podAffinityTerm:
        topologyKey: topology.kubernetes.io/zone
        labelSelector:
          matchLabels:
            {{- include "ring-daemon.voterLabels" . | nindent 12 }}
{{- end }}

{{/* OpenShift gives each namespace its own IDs, and refuses others. */}}
{{- define "ring-daemon.securityContext" -}}
{{- $context := dict "runAsNonRoot" true "fsGroupChangePolicy" "OnRootMismatch" "seccompProfile" (dict "type" "RuntimeDefault") }}
{{- if not (or .Values.podSecurityContext (.Capabilities.APIVersions.Has "security.openshift.io/v1")) }}
{{- $context = merge $context (dict "runAsUser" 65532 "runAsGroup" 65532 "fsGroup" 65532) }}
{{- end }}
{{- mustMergeOverwrite $context (.Values.podSecurityContext | default dict) | toJson }}
{{- end }}
