# One ring-daemon on each node, for the applications on that node. ../kubernetes-manifests.md says how to use this file.
# It has no volumes, so it refuses new pools and jobs. For those, install the chart.
apiVersion: v1
kind: ConfigMap
metadata:
  name: ring-daemon-node
  labels: {app.kubernetes.io/name: ring-daemon-node}
data:
  ring-daemon.yaml: |
    data_dir_is_temporary: true
    restart_grace: 60s # for the next pod to start
    server:
      http_listen_address: 0.0.0.0
      auth_file: /etc/ring-daemon/secret/http.auth
    memberlist:
      cluster_label: ring-daemon-node
      bind_addr: 0.0.0.0
      join_members: ["ring-daemon-node-peers:7946"]
      encryption_keys_file: /etc/ring-daemon/secret/gossip.keys
    rings:
      default:
        auto_forget: {after: 90s} # nodes that an autoscaler removes, so that host_down ends soon
        # For one leader during a partition, set this to more than half of your nodes, here for 4 or 5:
        # leader_election: {min_visible: 3}
---
# The name of this service has the addresses of all pods. Pods must find each other before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: ring-daemon-node-peers
  labels: {app.kubernetes.io/name: ring-daemon-node}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: ring-daemon-node}
  ports:
    - {name: gossip, port: 7946}
---
# Applications reach the daemon of their own node at http://ring-daemon-node:7980.
apiVersion: v1
kind: Service
metadata:
  name: ring-daemon-node
  labels: {app.kubernetes.io/name: ring-daemon-node}
spec:
  internalTrafficPolicy: Local
  publishNotReadyAddresses: true # a daemon that starts waits for its applications to register again
  selector: {app.kubernetes.io/name: ring-daemon-node}
  ports:
    - {name: http, port: 7980}
---
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: ring-daemon-node
value: 1000000
description: Above the applications that ask the daemon on their node.
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: ring-daemon-node
  labels: {app.kubernetes.io/name: ring-daemon-node}
spec:
  selector:
    matchLabels: {app.kubernetes.io/name: ring-daemon-node}
  minReadySeconds: 10
  updateStrategy:
    rollingUpdate: {maxUnavailable: 1}
  template:
    metadata:
      labels: {app.kubernetes.io/name: ring-daemon-node}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      priorityClassName: ring-daemon-node
      tolerations:
        - operator: Exists
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: ring-daemon
          image: registry.example/ring-daemon:0.13.0
          args:
            - run
            - --config.file=/etc/ring-daemon/ring-daemon.yaml
            - --data-dir=/var/lib/ring-daemon
            - --node-name=$(NODE_NAME)
          env:
            - name: NODE_NAME
              valueFrom:
                fieldRef: {fieldPath: spec.nodeName}
            - {name: RING_DAEMON_SIGTERM, value: restart} # the next pod keeps the keys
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
          resources:
            requests: {cpu: 50m, memory: 160Mi}
            limits: {memory: 320Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: config, mountPath: /etc/ring-daemon/ring-daemon.yaml, subPath: ring-daemon.yaml, readOnly: true}
            - {name: secret, mountPath: /etc/ring-daemon/secret, readOnly: true}
            - {name: data, mountPath: /var/lib/ring-daemon}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: config
          configMap: {name: ring-daemon-node}
        - name: secret
          secret: {secretName: ring-daemon, defaultMode: 0440}
        - name: data
          emptyDir: {} # tokens also come back from the ring
        - name: tmp
          emptyDir: {medium: Memory, sizeLimit: 16Mi}
