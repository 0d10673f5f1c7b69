# Only for hosts that "ring-daemon init" hasn't set up. This is the main file on the host 10.0.0.5.
# On the other host bind_addr is 10.0.0.6, and the rest is the same.
memberlist:
  bind_addr: 10.0.0.5
  join_members: [10.0.0.5:7946, 10.0.0.6:7946]
  encryption_keys_file: /etc/ring-daemon/gossip.keys
