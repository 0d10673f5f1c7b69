{{/* The options of all daemons, before the value "config" is merged over them. */}}
{{- define "ring-daemon.defaults" -}}
{{- $etcd := include "ring-daemon.usesEtcd" . }}
{{- $voters := list }}
{{- range until (include "ring-daemon.voterCount" . | int) }}
{{- $voters = append $voters (printf "%s-voter-%d-gossip:7946" (include "ring-daemon.name" $) .) }}
{{- end -}}
restart_grace: {{ .Values.grace }}
server:
  http_listen_address: 0.0.0.0
  auth_file: /etc/ring-daemon/secret/http.auth
  {{- if include "ring-daemon.hasOwnCertificate" . }}
  tls_cert_path: /etc/ring-daemon/secret/tls.crt
  tls_key_path: /etc/ring-daemon/secret/tls.key
  # Browsers through "kubectl port-forward" and Prometheus then need no certificate, but could read without a token.
  http_beside_https: {{ has "reader anonymous" .Values.accounts }}
  {{- end }}
  {{- if not $etcd }}
  ready_needs_voter: true
  {{- end }}
memberlist:
  cluster_label: {{ .Release.Name }}.{{ .Release.Namespace }}
  bind_addr: 0.0.0.0
  {{- if $etcd }}
  join_through_store: true
  {{- else }}
  follow_advertised_name: true # after a new installation, a voter's service has another address
  # Only the voters are seeds, so that new pods can't form a cluster among themselves.
  join_members: {{ toJson $voters }}
  {{- end }}
  rejoin_interval: 10s
  ping_interval: 1s # a pod that stalls on a full node must not look dead
  encryption_keys_file: /etc/ring-daemon/secret/gossip.keys
  zone_aware_routing:
    instance_availability_zone: ${ZONE} # also the default zone of this node's applications
pools:
  workers_may_create: true
  min_lease: {{ .Values.grace }}
  fallback_urls: [{{ include "ring-daemon.fallbackUrl" . | quote }}]
  # With one voter, only a long lease bridges the replacement of its pod.
  fallback_skips_min_lease: {{ not (or .Values.singleNode (hasKey (.Values.config.pools | default dict) "min_lease")) }}
rings:
  default:
    key_hash: mixed
    replication_factor: {{ .Values.singleNode | ternary 1 3 }}
    auto_forget: {after: 90s} # nodes that an autoscaler removes, so that host_down ends soon
    {{- if $etcd }}
    kvstore: {{ include "ring-daemon.kvstore" . }}
    # As "ring-daemon init --store" sets them, so that 100 nodes fit into etcd.
    num_tokens: 128
    heartbeat_period: 20s
    heartbeat_timeout: 1m
    {{- if .Values.etcd.healthFromMesh }}
    health_from_mesh: true
    {{- end }}
    {{- if hasKey .Values.etcd "jobsAsEntries" }}
    jobs_as_entries: {{ .Values.etcd.jobsAsEntries }}
    {{- end }}
    {{- else }}
    num_tokens: 2048
    leader_election:
      voters: {{ toJson $voters }}
      patience: 3 # pods on a full node stall
    {{- end }}
{{- end }}

{{- define "ring-daemon.nodeConfig" -}}
{{ mustMergeOverwrite (include "ring-daemon.defaults" . | fromYaml) (deepCopy .Values.config) | toYaml }}
{{- end }}

{{/* A voter is a witness in every ring: no application uses it, so it must not own keys or lead. */}}
{{- define "ring-daemon.voterConfig" -}}
{{- $config := include "ring-daemon.nodeConfig" . | fromYaml }}
{{- $_ := unset $config "locks" }}{{/* it keeps their table without any option */}}
{{- range $name, $ring := $config.rings }}
{{- $_ := set $config.rings $name (set (omit ($ring | default dict) "num_tokens" "auto_forget") "register" false) }}
{{- end }}
{{- range $name, $ring := $config.partition_rings }}
{{- $_ := set $config.partition_rings $name (set (omit ($ring | default dict) "partitions") "register" false) }}
{{- end -}}
{{ toYaml $config }}
{{- end }}
