{{/*
The pod of a voter or of a node's daemon. Takes a dict: "chart" is the root context, "voter" says which of the two it is.
*/}}
{{- define "ring-daemon.pod" -}}
{{- $voter := .voter }}
{{- with .chart }}
{{- $placement := $voter | ternary .Values.voters .Values.nodes -}}
metadata:
  labels:
    {{- include ($voter | ternary "ring-daemon.voterLabels" "ring-daemon.nodeLabels") . | nindent 4 }}
  annotations:
    checksum/config: {{ include ($voter | ternary "ring-daemon.voterConfig" "ring-daemon.nodeConfig") . | sha256sum | quote }} # a new configuration replaces the pods
    {{- with .Values.podAnnotations }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  automountServiceAccountToken: false
  enableServiceLinks: false
  priorityClassName: {{ include "ring-daemon.priorityClass" . }}
  imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
  nodeSelector: {{ toJson $placement.nodeSelector }}
  tolerations: {{ toJson $placement.tolerations }}
  {{- if $voter }}
  affinity:
    podAntiAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        - topologyKey: kubernetes.io/hostname
          labelSelector:
            matchLabels:
              {{- include "ring-daemon.voterLabels" . | nindent 14 }}
      preferredDuringSchedulingIgnoredDuringExecution:
        - weight: 100
          podAffinityTerm:
            topologyKey: topology.kubernetes.io/zone
            labelSelector:
              matchLabels:
                {{- include "ring-daemon.voterLabels" . | nindent 16 }}
  {{- end }}
  securityContext:
    runAsNonRoot: true
    runAsUser: 65532
    runAsGroup: 65532
    fsGroup: 65532
    fsGroupChangePolicy: OnRootMismatch
    seccompProfile: {type: RuntimeDefault}
  containers:
    - name: ring-daemon
      image: {{ required "Set image to the image in your registry, such as --set image=registry.example/ring-daemon:VERSION" .Values.image | quote }}
      args:
        - run
        - --config.file=/etc/ring-daemon/ring-daemon.yaml
        - --config.expand-env
        - --data-dir=/var/lib/ring-daemon
        - --node-name=$(NAME)
        - --advertise={{ $voter | ternary "$(NAME)-gossip" "$(POD_IP)" }}:7946 # voters.yaml says why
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
        {{- with .Values.env }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      ports:
        - {name: http, containerPort: 7980}
        - {name: gossip, containerPort: 7946}
      startupProbe:
        httpGet: {path: /live, port: http}
        periodSeconds: 5
        timeoutSeconds: 5
        failureThreshold: 60
      livenessProbe:
        httpGet: {path: /live, port: http}
        periodSeconds: 10
        timeoutSeconds: 5
      readinessProbe:
        httpGet: {path: /ready, port: http}
        periodSeconds: 2
        timeoutSeconds: 2
      resources: {{ toJson .Values.resources }}
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities: {drop: [ALL]}
      volumeMounts:
        - {name: config, mountPath: /etc/ring-daemon/ring-daemon.yaml, subPath: {{ $voter | ternary "voter" "node" }}.yaml, readOnly: true}
        - {name: secret, mountPath: /etc/ring-daemon/secret, readOnly: true}
        - {name: data, mountPath: /var/lib/ring-daemon}
        - {name: tmp, mountPath: /tmp}
  volumes:
    - name: config
      configMap: {name: {{ include "ring-daemon.name" . }}}
    - name: secret
      secret: {secretName: {{ include "ring-daemon.secretName" . | quote }}, defaultMode: 288} # 0440
    - name: tmp
      emptyDir: {medium: Memory, sizeLimit: 16Mi}
    {{- if not $voter }}
    - name: data # the voters keep pools, elections and jobs, and tokens come back from the ring
      emptyDir: {}
    {{- end }}
{{- end }}
{{- end }}
