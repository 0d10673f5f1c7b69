# ../README.md says how to use this chart.
# "helm upgrade --reuse-values" ignores this file, so the templates must also work without a value that a later release has added.

# The image with its tag, such as registry.example/ring-daemon:0.13.0. Required.
image: ""
imagePullSecrets: []

# One voter and no disruption budget, for a cluster with fewer than three nodes. It can't be changed by an upgrade.
singleNode: false

# An existing etcd in place of the voters and their volumes. An upgrade can't switch between the two, or change the prefix.
etcd:
  endpoints: [] # such as [etcd-0.example:2379, etcd-1.example:2379, etcd-2.example:2379]. Empty: voters
  prefix: "" # empty: collectors/RELEASE.NAMESPACE/
  tls: false # with the CAs that Java trusts. Each of the next three values turns TLS on, too
  serverName: "" # in etcd's certificate. Empty: the host in endpoints
  # Existing secrets in the release's namespace, and the keys in them.
  ca: {secret: "", key: ca.crt}
  client: {secret: "", cert: tls.crt, key: tls.key} # the key as PKCS #8
  user: ""
  password: {secret: "", key: password}
  # Set it in a new installation. See docs/stores.md, "Large clusters".
  healthFromMesh: false
  # jobsAsEntries: false keeps all jobs in one value. See docs/stores.md, "Jobs as entries".

# Namespaces that get the secret ring-daemon-client, with the daemon's URL and the worker's token. They must exist.
# The release's own namespace always gets it.
applicationNamespaces: []

# Namespaces that get that secret with a token of their own, which may use only names with these prefixes. They must exist.
# For example {shop: [shop-, service/shop/]}. Not with existingSecret.
limitedNamespaces: {}

# A secret in the release's namespace with gossip.keys, http.auth, operator.token and worker.token. Empty: the chart makes one.
existingSecret: ""

# More lines for http.auth, unless existingSecret is set. Without "reader anonymous", pages and /metrics need a token.
accounts:
  - reader anonymous

# For how long applications keep their keys while a daemon's pod is replaced, up to 10m.
# It is also the shortest lease of workers and candidates that can't use another node's daemon.
grace: 60s

# Options of all daemons (docs/configuration.md), merged over those of the chart. ${NAME} stands for a variable of env.
config: {}
env: []

# Check the configuration and the accounts in a pod before an upgrade changes anything.
checkUpgrades: true

commonLabels: {} # for all objects and pods
podLabels: {}
podAnnotations:
  prometheus.io/scrape: "true"
  prometheus.io/port: "7980"

# Replaces the user and the groups, by default 65532. On OpenShift the chart leaves them to the cluster.
podSecurityContext: {}

# For all pods, such as a secret with certificates.
extraVolumes: []
extraVolumeMounts: []

# An existing class, such as system-node-critical. Empty: the chart makes one, unless createPriorityClass is false.
priorityClassName: ""
createPriorityClass: true

# There is no CPU limit, because a daemon that is throttled looks dead to the others.
resources:
  requests: {cpu: 100m, memory: 160Mi}
  limits: {memory: 320Mi}

# Hooks and "helm test" are placed like the voters, also with etcd.
voters:
  storage: 1Gi
  storageClass: "" # empty: the cluster's default
  resources: {} # empty: those above
  nodeSelector: {}
  tolerations: []
  affinity: {} # merged over the rules that keep voters apart

# Applications can run only on nodes that have a daemon.
nodes:
  nodeSelector: {}
  tolerations:
    - operator: Exists
  affinity: {}
  updateStrategy: {} # empty: one pod at a time, besides those of dead nodes

# For the Prometheus Operator. The job has a name that docs/monitoring/alerts.yml expects.
podMonitor:
  enabled: false
  labels: {}
  endpoint: {} # more fields of the endpoint, such as interval, tlsConfig or authorization

# Allows gossip only between the daemons, and HTTP only from the release's namespace and applicationNamespaces.
networkPolicy:
  enabled: false
  httpFrom: [] # more peers that may use HTTP, such as the namespaceSelector of Prometheus
