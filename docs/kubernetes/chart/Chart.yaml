apiVersion: v2
name: ring-daemon
description: Hash rings, leaders and pools for applications. Three voters, and a daemon on each node.
version: 0.13.0
appVersion: 0.13.0
kubeVersion: ">=1.26.0-0" # for internalTrafficPolicy
