# Configuration of ring-daemon. All options: ring-daemon config print --defaults, or docs/configuration.md.
# Check a change with: ring-daemon config check /etc/ring-daemon/ring-daemon.yaml

# "ring-daemon init" replaces this file with that of a cluster. To form one by hand, set the address that other nodes reach this
# host at, and one or more nodes to join. Gossip beyond loopback needs keys, the same on all hosts: see docs/security.md.
memberlist:
  # bind_addr: 10.0.0.5
  # join_members: [10.0.0.5:7946, 10.0.0.6:7946, 10.0.0.7:7946]
  # encryption_keys_file: /etc/ring-daemon/gossip.keys
  # Whether this host waits for its cluster before it leads or grants work. Alone, it would repeat the jobs of the other hosts.
  wait_for_cluster: true

# This host keeps its keys for so long while its daemon restarts or is upgraded.
restart_grace: 30s
# After a crash, work moves as soon as its processes have ended.
quick_failover: true

rings:
  default: {}
