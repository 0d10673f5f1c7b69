# "helm test" passes if a ready daemon finds the cluster healthy. A new cluster gets a minute to elect its leader.
apiVersion: v1
kind: Pod
{{- $command := list "sh" "-c" (printf "for pause in 0 10 20 30; do sleep $pause; ring-daemon status --url=%s && exit; done" (include "ring-daemon.fallbackUrl" .)) }}
{{- $hook := dict "name" "test" "annotations" (dict "helm.sh/hook" "test") "command" $command "secret" (include "ring-daemon.secretName" .) }}
{{ include "ring-daemon.pod" (dict "chart" . "voter" false "hook" $hook) }}
