# An application that uses the daemons of the chart, in any of its applicationNamespaces. README.md in this directory says how to use this file.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: my-app
  labels: {app.kubernetes.io/name: my-app}
spec:
  replicas: 3
  minReadySeconds: 10
  strategy:
    rollingUpdate: {maxSurge: 1, maxUnavailable: 0} # a pod stops only when a new one is ready
  selector:
    matchLabels: {app.kubernetes.io/name: my-app}
  template:
    metadata:
      labels: {app.kubernetes.io/name: my-app}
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
            matchLabels: {app.kubernetes.io/name: my-app}
          matchLabelKeys: [pod-template-hash] # spreads each release by itself
      containers:
        - name: app
          image: registry.example/app:1
          env:
            - name: RING_DAEMON_URL
              valueFrom:
                secretKeyRef: {name: ring-daemon-client, key: url}
            - name: RING_DAEMON_CA_FILE
              valueFrom:
                secretKeyRef: {name: ring-daemon-client, key: caFile, optional: true} # missing without the chart's certificate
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
          secret: {secretName: ring-daemon-client, defaultMode: 0440}
