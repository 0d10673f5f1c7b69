# Written by "ring-daemon init". You may edit it. All options: docs/configuration.md.
node_name: "two"
data_dir: "/tmp/ring-daemon-test/two/data"
quick_failover: true

server:
  http_listen_port: 27981
  auth_file: "/tmp/ring-daemon-test/two/http.auth"

memberlist:
  bind_addr: "127.0.0.1"
  bind_port: 27947
  join_members: ["127.0.0.1:27946", "127.0.0.1:27947", "127.0.0.1:27948"]
  cluster_label: "ring-956fbeb9828fe8f3"
  encryption_keys_file: "/tmp/ring-daemon-test/two/gossip.keys"

pools:
  workers_may_create: true

rings:
  default:
    num_tokens: 2048
    key_hash: mixed
    leader_election:
      voters: ["127.0.0.1:27946", "127.0.0.1:27947", "127.0.0.1:27948"]
