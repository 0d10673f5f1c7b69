{{- /*
The secrets are hooks, because a rollback would restore the keys and tokens in a manifest. An upgrade takes these steps, if they are needed:
  1, 2  check the new configuration and accounts, in pods of the new image
  3     make the daemons accept the new workers' tokens beside the previous ones
  4     wait until all daemons do
  5     give the new token to the applications
  6     wait until all applications have it
  7     make the daemons accept only the new accounts
*/}}
{{- $release := include "ring-daemon.name" . }}
{{- $name := include "ring-daemon.secretName" . }}
{{- $files := (lookup "v1" "Secret" .Release.Namespace $name).data | default dict }}{{/* in base64 */}}
{{- $auth := "" }}
{{- $liveAuth := get $files "http.auth" | b64dec }}
{{- $limited := .Values.limitedNamespaces | default dict }}
{{- $limitedTokens := dict }}
{{- range append .Values.applicationNamespaces .Release.Namespace }}
{{- if hasKey $limited . }}
{{- fail (printf "limitedNamespaces: %s is the release's namespace or in applicationNamespaces, and so gets a token without limits." .) }}
{{- end }}
{{- end }}
{{- if .Values.existingSecret }}
{{- if $limited }}
{{- fail "limitedNamespaces: the chart doesn't change an existingSecret. Add accounts with prefixes= to its http.auth, and create the applications' secrets yourself." }}
{{- end }}
{{- /* Without a cluster, as in "helm template", every lookup is empty. */}}
{{- if or $files (lookup "v1" "ServiceAccount" .Release.Namespace "default") }}
{{- range list "gossip.keys" "http.auth" "operator.token" "worker.token" }}
{{- if not (get $files .) }}
{{- fail (printf "existingSecret: the namespace %s has no secret %s with the key %s." $.Release.Namespace $name .) }}
{{- end }}
{{- end }}
{{- else if .Values.applicationNamespaces }}
{{- fail (printf "applicationNamespaces: can't read the secret %s to copy its worker.token. Create it first. Without access to the cluster, leave this value empty and create the applications' secrets yourself." $name) }}
{{- end }}
{{- else }}
{{- range list "gossip.keys" "operator.token" "worker.token" }}
{{- $_ := set $files . (get $files . | default (randBytes 32 | b64enc)) }}
{{- end }}
{{- if and (include "ring-daemon.hasOwnCertificate" .) (not (hasKey $files "tls.crt")) }}
{{- $names := list "localhost" }}
{{- range $service := list $release (print $release "-any") }}
{{- $local := print $service "." $.Release.Namespace }}
{{- $names = concat $names (list $service $local (print $local ".svc") (print $local ".svc.cluster.local")) }}
{{- end }}
{{- /* Nothing renews them, so they last 100 years. The CA's key is discarded. */}}
{{- $ca := genCA (print $release "-ca") 36500 }}
{{- $certificate := genSignedCert $release (list "127.0.0.1") $names 36500 $ca }}
{{- $files = merge (dict "ca.crt" (b64enc $ca.Cert) "tls.crt" (b64enc $certificate.Cert) "tls.key" (b64enc $certificate.Key)) $files }}
{{- end }}
{{- $accounts := list }}
{{- range list "operator" "worker" }}
{{- $accounts = append $accounts (printf "%s token %s sha256:%s" . . (get $files (print . ".token") | b64dec | trim | sha256sum)) }}
{{- end }}
{{- /* Otherwise a namespace that is added again would get its old token back. */}}
{{- range keys $files }}
{{- if and (regexMatch "^namespace[.].+[.]token$" .) (not (hasKey $limited (trimPrefix "namespace." . | trimSuffix ".token"))) }}
{{- $_ := unset $files . }}
{{- end }}
{{- end }}
{{- range $namespace, $prefixes := $limited }}
{{- $file := printf "namespace.%s.token" $namespace }}
{{- $own := get $files $file | default (randBytes 32 | b64enc) }}
{{- $_ := set $files $file $own }}
{{- $_ := set $limitedTokens $namespace $own }}
{{- $accounts = append $accounts (printf "worker token namespace.%s sha256:%s prefixes=%s" $namespace (b64dec $own | trim | sha256sum) (join "," $prefixes)) }}
{{- end }}
{{- $auth = concat $accounts .Values.accounts (list "") | join "\n" }}
{{- $_ := set $files "http.auth" (b64enc $auth) }}
{{- end }}
{{- if lookup "v1" "ServiceAccount" .Release.Namespace "default" }}
{{- range include "ring-daemon.etcdSecrets" . | fromYaml }}
{{- $wanted := .name }}
{{- range .keys }}
{{- if not (dig "data" . "" (lookup "v1" "Secret" $.Release.Namespace $wanted)) }}
{{- fail (printf "etcd: the namespace %s has no secret %s with the key %s." $.Release.Namespace $wanted .) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- $secret := dict "chart" . "namespace" .Release.Namespace "name" $name "data" $files }}

{{- if ne .Values.checkUpgrades false }}
{{- $checked := .Values.existingSecret | default (print $release "-check") }}
{{- if $auth }}
{{- include "ring-daemon.secret" (merge (dict "weight" 1 "name" $checked "temporary" true) $secret) }}
{{- end }}
{{- $check := list "ring-daemon" "config" "check" "/etc/ring-daemon/ring-daemon.yaml" "--config.expand-env" }}
{{- range include "ring-daemon.usesEtcd" . | empty | ternary (list "node" "voter") (list "node") }}
{{- include "ring-daemon.step" (dict "chart" $ "voter" (eq . "voter") "name" (print "check-" .) "weight" 2 "command" $check "secret" $checked) }}
{{- end }}
{{- end }}

{{- $token := get $files "worker.token" }}
{{- $previous := dig "data" "worker.token" $token (lookup "v1" "Secret" .Release.Namespace (print $release "-client")) }}
{{- $tokens := deepCopy $limitedTokens }}
{{- range append .Values.applicationNamespaces .Release.Namespace }}
{{- $_ := set $tokens . $token }}
{{- end }}
{{- $changes := false }}
{{- range $namespace, $new := $tokens }}
{{- $changes = or $changes (ne $new (dig "data" "worker.token" $new (lookup "v1" "Secret" $namespace (print $release "-client")))) }}
{{- end }}
{{- if and .Release.IsUpgrade $changes }}
{{- /* The kubelet updates a pod's files within 90 s, and a daemon reads them within 10 s. */}}
{{- $wait := dict "chart" . "voter" false "command" (list "sleep" "120") "secret" $name }}
{{- include "ring-daemon.step" (merge (dict "name" "new-token" "weight" 4) $wait) }}
{{- if $auth }}
{{- $both := printf "%sworker token worker sha256:%s\n" $auth ($previous | b64dec | trim | sha256sum) }}
{{- /* Of two lines with one token, the later counts. */}}
{{- $both = append (regexFindAll "(?m)^worker token namespace[.].*$" $liveAuth -1) $both | join "\n" }}
{{- include "ring-daemon.secret" (dict "chart" . "namespace" .Release.Namespace "name" $name "weight" 3 "data" (set (deepCopy $files) "http.auth" (b64enc $both))) }}
{{- include "ring-daemon.step" (merge (dict "name" "old-token" "weight" 6) $wait) }}
{{- $_ := set $secret "always" true }}
{{- end }}
{{- end }}

{{- /* What an application needs, without the gossip key and the operator's token. */}}
{{- if $token }}
{{- range $namespace, $new := $tokens }}
{{- $data := dict "url" (include "ring-daemon.url" $ | b64enc) "worker.token" $new }}
{{- if include "ring-daemon.hasOwnCertificate" $ }}
{{- $data = merge $data (dict "ca.crt" (get $files "ca.crt") "caFile" (b64enc "/etc/ring-daemon/secret/ca.crt")) }}
{{- end }}
{{- include "ring-daemon.secret" (dict "chart" $ "namespace" $namespace "name" (print $release "-client") "weight" 5 "data" $data) }}
{{- end }}
{{- end }}

{{- if $auth }}
{{- include "ring-daemon.secret" (set $secret "weight" 7) }}
{{- end }}
