# If "ring-daemon init" has written /etc/ring-daemon/ring-daemon.yaml, add only the lines below leader_election to it.
# Otherwise this is the whole file on the host 10.0.0.5. On the other host bind_addr is 10.0.0.6, and the rest is the same.
memberlist:
  bind_addr: 10.0.0.5
  join_members: [10.0.0.5:7946, 10.0.0.6:7946]
  encryption_keys_file: /etc/ring-daemon/gossip.keys
rings:
  default:
    leader_election:
      policy: sticky-lowest-token
      on_leader_start:
        - {command: [/usr/local/sbin/floating-address, start, 10.0.0.9, eth0]}
      on_leader_stop:
        - {command: [/usr/local/sbin/floating-address, stop, 10.0.0.9, eth0]}
