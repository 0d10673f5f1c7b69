# An application whose pods register with the daemon of their node. It needs daemonset.yaml in the same namespace. ../kubernetes-manifests.md says how to use this file.
apiVersion: v1
kind: Service
metadata:
  name: cache
  labels: {app.kubernetes.io/name: cache}
spec:
  selector: {app.kubernetes.io/name: cache}
  ports:
    - {name: app, port: 8080}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: cache
  labels: {app.kubernetes.io/name: cache}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: cache}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: cache
  labels: {app.kubernetes.io/name: cache}
spec:
  replicas: 3
  minReadySeconds: 10
  strategy:
    rollingUpdate: {maxSurge: 1, maxUnavailable: 0} # a pod stops only when a new one is ready
  selector:
    matchLabels: {app.kubernetes.io/name: cache}
  template:
    metadata:
      labels: {app.kubernetes.io/name: cache}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 75 # leave() may take 60 s to hand the keys over
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app.kubernetes.io/name: cache}
          matchLabelKeys: [pod-template-hash] # spreads each release by itself
      containers:
        - name: app
          image: registry.example/app:1
          env:
            - {name: RING_DAEMON_URL, value: "http://ring-daemon-node:7980"}
            - {name: RING_DAEMON_TOKEN_FILE, value: /etc/ring-daemon/secret/worker.token}
            - {name: RING_DAEMON_WAIT, value: 5m} # on a new node, this pod may start before the daemon
          ports:
            - {name: app, containerPort: 8080}
          readinessProbe: # must pass only after the client's ready() has returned
            httpGet: {path: /ready, port: app}
            periodSeconds: 2
            timeoutSeconds: 2
          lifecycle:
            preStop:
              exec: {command: [sleep, "5"]}
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: secret, mountPath: /etc/ring-daemon/secret, readOnly: true}
      volumes:
        - name: secret
          secret:
            secretName: ring-daemon
            defaultMode: 0440
            items: [{key: worker.token, path: worker.token}] # not the gossip key or the operator's token
