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
  join_through_store: true
  cluster_label: "ring-ce2ac44b8582c727"
  encryption_keys_file: "/tmp/ring-daemon-test/one/gossip.keys"

pools:
  workers_may_create: true

locks:
  enabled: true
  strong: true

rings:
  default:
    num_tokens: 128
    key_hash: mixed
    replication_factor: 3
    heartbeat_period: 20s
    heartbeat_timeout: 1m
    health_from_mesh: true
    jobs_as_entries: true
    kvstore:
      store: etcd
      prefix: "collectors/"
      etcd:
        endpoints: ["127.0.0.1:27990"]
