# Written by "ring-daemon init". You may edit it. All options: docs/configuration.md.
node_name: "one"
data_dir: "/tmp/ring-daemon-test/one/data"
quick_failover: true

server:
  http_listen_port: 27980
  auth_file: "/tmp/ring-daemon-test/one/http.auth"

memberlist:
  bind_addr: "127.0.0.1"
  bind_port: 27946
  join_through_store: true
  cluster_label: "ring-ed49a59a40f0962f"
  encryption_keys_file: "/tmp/ring-daemon-test/one/gossip.keys"

pools:
  workers_may_create: true

rings:
  default:
    num_tokens: 128
    key_hash: mixed
    heartbeat_period: 20s
    heartbeat_timeout: 1m
    health_from_mesh: true
    jobs_as_entries: true
    kvstore:
      store: etcd
      prefix: "collectors/"
      etcd:
        endpoints: ["127.0.0.1:27990"]
