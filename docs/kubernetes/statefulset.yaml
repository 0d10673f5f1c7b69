# Three ring-daemons in a cluster of their own. ../kubernetes-manifests.md says how to use this file.
apiVersion: v1
kind: ConfigMap
metadata:
  name: ring-daemon
  labels: {app.kubernetes.io/name: ring-daemon}
data:
  ring-daemon.yaml: |
    restart_grace: 60s # for the next pod to start
    server:
      http_listen_address: 0.0.0.0
      auth_file: /etc/ring-daemon/secret/http.auth
      tls_cert_path: /etc/ring-daemon/secret/http.pem
      tls_key_path: /etc/ring-daemon/secret/http-key.pem
      http_beside_https: true # for probes, and for commands in the pod
    memberlist:
      bind_addr: 0.0.0.0
      join_members: ["ring-daemon-peers:7946"]
      encryption_keys_file: /etc/ring-daemon/secret/gossip.keys
    rings:
      default:
        auto_forget: {after: 1s} # a pod that scaling removes has announced a restart, too
        leader_election: {min_visible: 2} # more than half of the replicas
---
# The name of this service has the addresses of all pods. Pods must find each other before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: ring-daemon-peers
  labels: {app.kubernetes.io/name: ring-daemon}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: ring-daemon}
  ports:
    - {name: gossip, port: 7946}
---
# Applications reach a daemon that is ready at https://ring-daemon:7980.
apiVersion: v1
kind: Service
metadata:
  name: ring-daemon
  labels: {app.kubernetes.io/name: ring-daemon}
spec:
  selector: {app.kubernetes.io/name: ring-daemon}
  ports:
    - {name: http, port: 7980}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: ring-daemon
  labels: {app.kubernetes.io/name: ring-daemon}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: ring-daemon}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: ring-daemon
  labels: {app.kubernetes.io/name: ring-daemon}
spec:
  serviceName: ring-daemon-peers
  replicas: 3
  minReadySeconds: 10
  podManagementPolicy: Parallel # the first pod alone doesn't lead
  selector:
    matchLabels: {app.kubernetes.io/name: ring-daemon}
  template:
    metadata:
      labels: {app.kubernetes.io/name: ring-daemon}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 30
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
            matchLabels: {app.kubernetes.io/name: ring-daemon}
      containers:
        - name: ring-daemon
          image: registry.example/ring-daemon:0.13.0
          env:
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
          lifecycle:
            preStop:
              exec: {command: [sleep, "5"]}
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
          configMap: {name: ring-daemon}
        - name: secret
          secret: {secretName: ring-daemon, defaultMode: 0440}
        - name: tmp
          emptyDir: {medium: Memory, sizeLimit: 16Mi}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 64Mi}
