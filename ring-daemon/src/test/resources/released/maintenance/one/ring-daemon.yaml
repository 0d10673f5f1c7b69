# Written by "ring-daemon init". You may edit it. All options: docs/configuration.md.
node_name: "one"
data_dir: "/tmp/ring-daemon-test/one/data"
restart_grace: 30s
quick_failover: true
table_log: true

server:
  http_listen_port: 27980
  auth_file: "/tmp/ring-daemon-test/one/http.auth"

memberlist:
  bind_addr: "127.0.0.1"
  bind_port: 27946
  join_members: ["127.0.0.1:27946", "127.0.0.1:27947", "127.0.0.1:27948"]
  cluster_label: "ring-5c8266385cbef696"
  encryption_keys_file: "/tmp/ring-daemon-test/one/gossip.keys"

pools:
  workers_may_create: true

locks:
  strong: true

rings:
  default:
    num_tokens: 2048
    key_hash: mixed
    replication_factor: 3
    leader_election:
      voters: ["127.0.0.1:27946", "127.0.0.1:27947", "127.0.0.1:27948"]

on_problem:
  - command: ["true"]
