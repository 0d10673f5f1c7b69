{{/* "true" if an existing etcd takes the place of the voters, and otherwise nothing. */}}
{{- define "ring-daemon.usesEtcd" -}}
{{- $etcd := .Values.etcd | default dict }}
{{- if $etcd.endpoints -}}
true
{{- else if or $etcd.prefix $etcd.tls $etcd.serverName $etcd.user (include "ring-daemon.etcdSecrets" . | fromYaml) }}
{{- fail "The values below etcd need etcd.endpoints, such as --set 'etcd.endpoints={etcd.example:2379}'." }}
{{- end }}
{{- end }}

{{/* The secrets for etcd, by the names of their volumes. Each has the keys that the daemon reads, by their options. */}}
{{- define "ring-daemon.etcdSecrets" -}}
{{- $etcd := .Values.etcd | default dict }}
{{- with ($etcd.ca).secret }}
etcd-ca: {name: {{ quote . }}, keys: {tls_ca_path: {{ $etcd.ca.key | default "ca.crt" | quote }}}}
{{- end }}
{{- with ($etcd.client).secret }}
etcd-client: {name: {{ quote . }}, keys: {tls_cert_path: {{ $etcd.client.cert | default "tls.crt" | quote }}, tls_key_path: {{ $etcd.client.key | default "tls.key" | quote }}}}
{{- end }}
{{- with ($etcd.password).secret }}
etcd-password: {name: {{ quote . }}, keys: {password_file: {{ $etcd.password.key | default "password" | quote }}}}
{{- end }}
{{- end }}

{{/* The option kvstore of the ring default. */}}
{{- define "ring-daemon.kvstore" -}}
{{- $etcd := .Values.etcd }}
{{- if ne (empty $etcd.user) (empty ($etcd.password).secret) }}
{{- fail "Set both etcd.user and etcd.password.secret, or neither." }}
{{- end }}
{{- $options := dict "endpoints" $etcd.endpoints }}
{{- if or $etcd.tls $etcd.serverName ($etcd.ca).secret ($etcd.client).secret }}
{{- $_ := set $options "tls_enabled" true }}
{{- end }}
{{- with $etcd.serverName }}
{{- $_ := set $options "tls_server_name" . }}
{{- end }}
{{- with $etcd.user }}
{{- $_ := set $options "username" . }}
{{- end }}
{{- range $volume, $secret := include "ring-daemon.etcdSecrets" . | fromYaml }}
{{- range $option, $key := $secret.keys }}
{{- $_ := set $options $option (printf "/etc/ring-daemon/%s/%s" $volume $key) }}
{{- end }}
{{- end }}
{{- $prefix := $etcd.prefix | default (printf "collectors/%s.%s" .Release.Name .Release.Namespace) | trimSuffix "/" }}
{{- dict "store" "etcd" "prefix" (print $prefix "/") "etcd" $options | toJson }}
{{- end }}

{{/* The key of the ring in etcd, also if the value "config" changes it. Nothing with voters. */}}
{{- define "ring-daemon.etcdKey" -}}
{{- if include "ring-daemon.usesEtcd" . }}
{{- $ring := (include "ring-daemon.nodeConfig" . | fromYaml).rings.default }}
{{- print $ring.kvstore.prefix ($ring.key | default "default") }}
{{- end }}
{{- end }}

{{/*
Refuses an upgrade that would leave the pools, elections and jobs behind, and run two leaders meanwhile.
Takes a dict: chart, and installed, which is the release's DaemonSet or empty.
*/}}
{{- define "ring-daemon.keepStore" -}}
{{- if .installed }}
{{- $old := dig "metadata" "annotations" "ring-daemon/etcd-key" "" .installed }}
{{- $new := include "ring-daemon.etcdKey" .chart }}
{{- if ne $old $new }}
{{- $place := empty $old | ternary "on the volumes of its voters" (printf "under the key %s of etcd" $old) }}
{{- fail (printf "This release keeps its pools, elections and jobs %s, and an upgrade can't move them. Keep the values below etcd as they were, or install another release." $place) }}
{{- end }}
{{- end }}
{{- end }}
