# ../README.md says how to use this chart.

# The image with its tag, such as registry.example/ring-daemon:0.1.0. Required.
image: ""
imagePullSecrets: []

# One voter and no disruption budget, for a cluster with fewer than three nodes. It can't be changed by an upgrade.
singleNode: false

# Namespaces that get the secret ring-daemon-client, with the daemon's URL and the worker's token. They must exist.
# The release's own namespace always gets it.
applicationNamespaces: []

# A secret in the release's namespace with gossip.keys, http.auth, operator.token and worker.token. Empty: the chart makes one.
existingSecret: ""

# More lines for http.auth, unless existingSecret is set. Without "reader anonymous", pages and /metrics need a token.
accounts:
  - reader anonymous

# For how long applications keep their keys, items and leader while a daemon's pod is replaced, up to 10m.
# The items and the lead of an application that has crashed move only after this time, too.
grace: 60s

# Options of all daemons (docs/configuration.md), merged over those of the chart. ${NAME} stands for a variable of env.
config: {}
env: []

podAnnotations:
  prometheus.io/scrape: "true"
  prometheus.io/port: "7980"

# There is no CPU limit, because a daemon that is throttled looks dead to the others.
resources:
  requests: {cpu: 100m, memory: 160Mi}
  limits: {memory: 320Mi}

voters:
  storage: 1Gi
  storageClass: "" # empty: the cluster's default
  nodeSelector: {}
  tolerations: []

# Applications can run only on nodes that have a daemon.
nodes:
  nodeSelector: {}
  tolerations:
    - operator: Exists
