# "helm test" passes if a ready daemon finds the cluster healthy.
apiVersion: v1
kind: Pod
{{- $command := list "ring-daemon" "status" (print "--url=" (include "ring-daemon.fallbackUrl" .)) }}
{{- $hook := dict "name" "test" "annotations" (dict "helm.sh/hook" "test") "command" $command "secret" (include "ring-daemon.secretName" .) }}
{{ include "ring-daemon.pod" (dict "chart" . "voter" false "hook" $hook) }}
