# For /etc/ring-daemon/conf.d on both hosts.
rings:
  default:
    leader_election:
      policy: sticky-lowest-token
      on_leader_start:
        - {command: [/usr/local/sbin/floating-address, start, 10.0.0.9, eth0]}
      on_leader_stop:
        - {command: [/usr/local/sbin/floating-address, stop, 10.0.0.9, eth0]}
