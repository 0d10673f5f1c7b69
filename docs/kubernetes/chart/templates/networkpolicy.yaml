{{- if (.Values.networkPolicy).enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "ring-daemon.name" . }}
  {{- include "ring-daemon.metadata" . | nindent 2 }}
    {{- include "ring-daemon.labels" . | nindent 4 }}
spec:
  podSelector:
    {{- include "ring-daemon.daemonSelector" . | nindent 4 }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: 7946}]
      from:
        - podSelector:
            {{- include "ring-daemon.daemonSelector" . | nindent 12 }}
    - ports: [{port: 7980}]
      from:
        - namespaceSelector:
            matchExpressions:
              - {key: kubernetes.io/metadata.name, operator: In, values: {{ append .Values.applicationNamespaces .Release.Namespace | uniq | toJson }}}
        {{- with .Values.networkPolicy.httpFrom }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
{{- end }}
