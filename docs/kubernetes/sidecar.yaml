# An application with a daemon in each pod, which it asks at http://127.0.0.1:7980. ../kubernetes-manifests.md says how to use this file.
apiVersion: v1
kind: ConfigMap
metadata:
  name: app
  labels: {app.kubernetes.io/name: app}
data:
  ring-daemon.yaml: |
    server:
      http_listen_address: 0.0.0.0
      auth_file: /etc/ring-daemon/secret/http.auth
    memberlist:
      cluster_label: app
      bind_addr: 0.0.0.0
      join_members: ["app-peers:7946"]
      encryption_keys_file: /etc/ring-daemon/secret/gossip.keys
    rings:
      default:
        instance_port: 8080 # "owners" returns the pod's address with this port
        checks:
          - {tcp: "127.0.0.1:8080", interval: 1s}
          - {name: not-stopping, exec: [sh, -c, "test ! -e /tmp/stopping"], interval: 1s, threshold: 1} # see the daemon's preStop
        leader_election: {min_visible: 2} # more than half of the replicas
---
# The name of this service has the addresses of all pods. Pods must find each other before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: app-peers
  labels: {app.kubernetes.io/name: app}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: app}
  ports:
    - {name: gossip, port: 7946}
---
# A leader needs two of the three pods.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: app
  labels: {app.kubernetes.io/name: app}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: app}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: app
  labels: {app.kubernetes.io/name: app}
spec:
  serviceName: app-peers
  replicas: 3
  minReadySeconds: 10
  podManagementPolicy: Parallel # the first pod alone doesn't lead
  selector:
    matchLabels: {app.kubernetes.io/name: app}
  template:
    metadata:
      labels: {app.kubernetes.io/name: app}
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
            matchLabels: {app.kubernetes.io/name: app}
      initContainers:
        - name: ring-daemon
          image: registry.example/ring-daemon:0.13.0
          restartPolicy: Always # a native sidecar: it starts before the application, and stops after it
          lifecycle: # preStop runs as soon as the pod begins to stop, and fails a check, so that the keys move
            preStop:
              exec: {command: [sh, -c, ": >/tmp/stopping"]}
            postStart: # /tmp outlasts a restart of the container
              exec: {command: [rm, -f, /tmp/stopping]}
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
      containers:
        - name: app
          image: registry.example/app:1
          ports:
            - {name: app, containerPort: 8080}
          readinessProbe: # stops the update of a broken release: the daemon's /ready ignores its checks
            tcpSocket: {port: app}
            periodSeconds: 2
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          lifecycle: # serves on while its keys move
            preStop:
              exec: {command: [sleep, "5"]}
      volumes:
        - name: config
          configMap: {name: app}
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
