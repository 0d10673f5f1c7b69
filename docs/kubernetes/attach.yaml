# Shows the rings of a Mimir, Loki or Tempo cluster in the same namespace, and forgets its dead distributors.
# Look at them with: kubectl port-forward deployment/rings 7980
apiVersion: apps/v1
kind: Deployment
metadata:
  name: rings
  labels: {app.kubernetes.io/name: rings}
spec:
  replicas: 1
  strategy: {type: Recreate}
  selector:
    matchLabels: {app.kubernetes.io/name: rings}
  template:
    metadata:
      labels: {app.kubernetes.io/name: rings}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: ring-daemon
          image: registry.example/ring-daemon:0.13.0
          # The gossip service of Mimir's chart. Loki: dns+loki-memberlist:7946, Tempo: dns+tempo-gossip-ring:7946
          # If the cluster has a memberlist.cluster_label, add it to args. Tempo's charts set one: --cluster-label=RELEASE.NAMESPACE
          args: [attach, --auto-forget=distributor, "dns+mimir-gossip-ring:7946"]
          ports:
            - {name: gossip, containerPort: 7945}
          startupProbe:
            tcpSocket: {port: gossip}
            periodSeconds: 5
            failureThreshold: 60
          livenessProbe:
            tcpSocket: {port: gossip}
          resources:
            requests: {cpu: 50m, memory: 160Mi}
            limits: {memory: 320Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: tmp
          emptyDir: {medium: Memory, sizeLimit: 16Mi}
