# Written by "ring-daemon init". You may edit it. All options: docs/configuration.md.
node_name: "two"
data_dir: "/tmp/ring-daemon-test/two/data"
restart_grace: 30s
quick_failover: true
table_log: false

server:
  http_listen_port: 27981
  auth_file: "/tmp/ring-daemon-test/two/http.auth"

memberlist:
  bind_addr: "127.0.0.1"
  bind_port: 27947
  join_members: ["127.0.0.1:27946", "127.0.0.1:27947", "127.0.0.1:27948"]
  cluster_label: "ring-b0d99a3ce124e1c2"
  encryption_keys_file: "/tmp/ring-daemon-test/two/gossip.keys"

pools:
  workers_may_create: true

locks:
  enabled: true
  strong: true

rings:
  default:
    num_tokens: 2048
    key_hash: mixed
    replication_factor: 3
    leader_election:
      voters: ["127.0.0.1:27946", "127.0.0.1:27947", "127.0.0.1:27948"]
