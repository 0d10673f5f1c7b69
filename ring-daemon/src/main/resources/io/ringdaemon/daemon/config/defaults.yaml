# Every option of ring-daemon with its default. A config file needs only the options that differ.
# Durations are written like 200ms, 1m30s or 48h. "Can be reloaded" means that SIGHUP applies a changed value without a
# restart. docs/configuration.md has the same reference as a web page.

# This node's name, unique in the cluster: letters, digits, '.', '_' and '-'. Empty: the host name.
node_name: ""

# Directory for tokens, epochs, peers, jobs, pools and locks. Each daemon on a host needs its own.
data_dir: data

# Set this if an update replaces data_dir, as in a pod without a volume. The daemon then refuses new pools and jobs, and the
# restore of a snapshot.
data_dir_is_temporary: false

# How long this node's instances keep their keys while its daemon restarts, 0s to 10m. 0s: a restart is a stop and a start, and
# moves the keys twice. SIGUSR1 and "systemctl restart" announce a restart. Can be reloaded.
restart_grace: 30s

# When a process on this host crashes, move its work as soon as the daemon has verified that the work has ended. false: the work
# moves only when its lease has expired. See docs/jobs-reference.md.
quick_failover: false

# Has no effect: changes of locks, jobs and pools are always appended to logs in data_dir. See docs/data.md.
table_log: true

# The HTTP server for pages, API and commands. See docs/security.md.
server:
  # Address to listen on; 0.0.0.0 means all, IPv4 and IPv6. Any address but loopback requires auth_file, tls_client_ca_path
  # or allow_insecure.
  http_listen_address: 127.0.0.1

  # Port to listen on, 0 to 65535. 0 picks a free port.
  http_listen_port: 7980

  # More host names under which clients may reach this node when no credentials are needed, without a port. ".example.org"
  # allows every name below example.org.
  http_allowed_hosts: []

  # Allow HTTP on any address without credentials. Everyone who can reach the port can then do everything, also every user
  # of this host.
  allow_insecure: false

  # PEM file with this node's certificate, followed by any intermediate certificates. Turns on HTTPS. Can be reloaded while
  # HTTPS stays on.
  tls_cert_path: ""

  # PEM file with the certificate's private key (PKCS #8). Can be reloaded while HTTPS stays on.
  tls_key_path: ""

  # PEM files, separated by commas, of the CAs that sign client certificates. Empty: clients aren't asked for one. Can be
  # reloaded while HTTPS stays on.
  tls_client_ca_path: ""

  # With HTTPS, also serve plain HTTP on the same port. Programs on this host can then use it for everything, and read without
  # an account. Other hosts get only /live, /ready, /leader and /owner that way.
  http_beside_https: false

  # File with the accounts that may read or change the rings. Empty: the client's user on this host decides, or with
  # tls_client_ca_path, everyone with a client certificate may. Can be reloaded.
  auth_file: ""

  # In rings with voters, /ready answers 503 while this node reaches no voter, or is a voter that nobody reaches. See
  # docs/peers.md.
  ready_needs_voter: false

  # Least severe level that is logged: debug, info, warn or error. --log.level overrides it. Can be reloaded.
  log_level: info

  # Format of the log: text or json. --log.format overrides it.
  log_format: text

# How the daemons talk to each other by gossip. A daemon whose rings are all in etcd or Consul gossips only with join_through_store.
memberlist:
  # Gossip protocol: scalecube, or memberlist, the protocol of hashicorp/memberlist. All nodes of a cluster must agree.
  engine: scalecube

  # How engine: memberlist sends packets: tcp, as in Mimir, Loki and Tempo, or udp, as in Serf. All nodes must agree. TLS needs
  # tcp.
  transport: tcp

  # Address to listen on; 0.0.0.0 means all, IPv4 and IPv6. Any address but loopback requires TLS, encryption_keys_file or
  # allow_insecure.
  bind_addr: 127.0.0.1

  # Port to listen on, 0 to 65535. 0 picks a free port.
  bind_port: 7946

  # Address at which other nodes reach this one. Set it behind NAT or in a container. Empty: bind_addr, or, if that means all
  # interfaces, an address found by route. See docs/peers.md.
  advertise_addr: ""

  # Port at which other nodes reach this one, 0 to 65535. 0 means bind_port.
  advertise_port: 0

  # If advertise_addr is a DNS name and its address changes, the daemon restarts itself with the new address. false: it only
  # reports the change. See docs/peers.md.
  follow_advertised_name: false

  # Allow gossip on any address without TLS or keys. Everyone who can reach the port can then join the rings, also every
  # user of this host.
  allow_insecure: false

  # Nodes to join at start, for example [10.0.0.6:7946, dns+ring.example:7946, dnssrv+_ring._tcp.example].
  # The default port is bind_port. See docs/peers.md. Can be reloaded.
  join_members: []

  # Gossip with the other daemons of the rings in etcd or Consul, and find their addresses in that store. A cluster with such a
  # store needs this option for registrations, pools and elections. The daemon then listens on bind_port. See docs/peers.md.
  join_through_store: false

  # Don't lead, and grant no work, until this host is in a cluster. It has no effect once there are seeds, saved peers, or a ring
  # in etcd or Consul. The package's file sets it, so that a new host waits for "ring-daemon init". See docs/peers.md.
  wait_for_cluster: false

  # Name of the cluster, at most 255 characters. Nodes with different labels don't talk to each other, which keeps clusters in
  # one network apart. See docs/security.md. Can be reloaded.
  cluster_label: ring-daemon

  # How often to try seeds and lost peers again, 1s to 24h. A node without peers tries every few seconds.
  rejoin_interval: 1m

  # How often a node checks that a peer is alive, 50ms to 10s. With a shorter interval, failures are found sooner, but a host
  # that pauses for longer than half of it can be taken for dead. All nodes should have the same.
  ping_interval: 500ms

  # How often changes are sent to other nodes, 10ms to 1m. Shorter spreads them faster and costs more traffic.
  gossip_interval: 200ms

  # How many nodes each change is sent to per interval, 1 to 100.
  gossip_nodes: 3

  # How often to compare everything with a random node, 1s to 1h. This repairs what gossip missed.
  pull_push_interval: 30s

  # For how long the daemon keeps telling Mimir, Loki and Tempo that an instance was removed, 1s to 8760h. Only used with engine:
  # memberlist.
  left_ingesters_timeout: 5m

  # How long a removed instance is remembered, 1m to 8760h. A node that was away for longer can bring back what was removed
  # meanwhile.
  tombstone_retention: 48h

  # Accept nodes with any label. Only for changing cluster_label in a running cluster, see docs/security.md. Can be reloaded.
  cluster_label_verification_disabled: false

  # Use TLS between the nodes, with the options below. All nodes of a cluster must agree. See docs/security.md.
  tls_enabled: false

  # PEM file with this node's certificate, followed by any intermediate certificates. Can be reloaded while TLS stays on.
  tls_cert_path: ""

  # PEM file with the certificate's private key (PKCS #8). Can be reloaded while TLS stays on.
  tls_key_path: ""

  # PEM files, separated by commas, of the CAs that sign the nodes' certificates. Empty: the CAs that Java trusts. Can be
  # reloaded while TLS stays on.
  tls_ca_path: ""

  # Name that the certificates of other nodes must contain. Empty: the address dialed. Can be reloaded while TLS stays on.
  tls_server_name: ""

  # Accept any certificate from the nodes dialed. Only for tests. Can be reloaded while TLS stays on.
  tls_insecure_skip_verify: false

  # Whether nodes that connect need a certificate: require, want (checked if there is one) or none. Can be reloaded while TLS
  # stays on.
  tls_client_auth: require

  # File with the keys that encrypt gossip, an alternative to TLS; "ring-daemon keygen" makes one. See docs/security.md. Can
  # be reloaded while encryption with keys stays on.
  encryption_keys_file: ""

  # These options reduce the traffic between zones. Nodes then gossip within their own zone, and only a few also with other zones.
  zone_aware_routing:
    # Whether nodes prefer their own zone.
    enabled: false

    # This node's zone, at most 255 characters. Empty: the instance_zone of the first ring that has one.
    instance_availability_zone: ""

    # bridge: this node always gossips with other zones. member: it does so only if its name sorts first or second in its zone.
    role: member

rings:
  # The options of one ring. Its name can have letters, digits, '.', '_' and '-'. If you configure no ring, the daemon has one named "default".
  default:
    # Where the ring is stored. Two rings can't use the same key in the same store. See docs/stores.md.
    kvstore:
      # memberlist (gossip), etcd, consul, inmemory (this process only, for tests) or multi (two of them, to move a ring).
      store: memberlist

      # Prefix of the ring's key in the store, at most 512 characters. Mimir, Loki and Tempo use collectors/, too.
      prefix: collectors/

      # Connection to etcd, if the ring is stored there.
      etcd:
        # Servers, for example [10.0.0.1:2379, 10.0.0.2:2379]. A name stands for all its addresses.
        endpoints: []

        # How long connecting may take, 100ms to 1m.
        dial_timeout: 10s

        # How often a change is tried if another client changed the ring at the same time or etcd doesn't answer, 1 to 100.
        max_retries: 10

        # Use TLS, with the options below.
        tls_enabled: false

        # PEM file with a client certificate, if etcd wants one.
        tls_cert_path: ""

        # PEM file with its private key (PKCS #8).
        tls_key_path: ""

        # PEM file with the CAs that sign etcd's certificate. Empty: the CAs that Java trusts.
        tls_ca_path: ""

        # Name that etcd's certificate must contain. Empty: the host in endpoints.
        tls_server_name: ""

        # Accept any certificate. Only for tests.
        tls_insecure_skip_verify: false

        # Cipher suites to allow, separated by commas. Empty: those of Java.
        tls_cipher_suites: ""

        # Lowest TLS version to allow: VersionTLS12 or VersionTLS13. Empty: VersionTLS12.
        tls_min_version: ""

        # User name, if etcd wants one.
        username: ""

        # The user's password. Never shown. Better use password_file, or an environment variable with --config.expand-env.
        password: ""

        # File with the password, instead of password.
        password_file: ""

        # How long a request may take, 100ms to 1m.
        request_timeout: 2s

      # Connection to Consul, if the ring is stored there.
      consul:
        # HOST:PORT of a Consul agent, best the one on this host.
        host: localhost:8500

        # ACL token. Never shown. Better use acl_token_file, or an environment variable with --config.expand-env.
        acl_token: ""

        # File with the ACL token, instead of acl_token.
        acl_token_file: ""

        # How long a request that waits for changes may take, 2s to 10m.
        http_client_timeout: 20s

        # Have a quorum of Consul's servers confirm each read. Slower, never stale.
        consistent_reads: false

        # How many times per second to read a ring that keeps changing, 0 to 1000. 0 means no limit.
        watch_rate_limit: 1.0

        # How many reads in a row may exceed watch_rate_limit, 1 to 1000.
        watch_burst_size: 2

        # Longest pause before a change is tried again, 10ms to 1m.
        cas_retry_delay: 1s

        # How long any other request may take, 100ms to 1m.
        request_timeout: 2s

        # Use TLS, with the options below.
        tls_enabled: false

        # PEM file with a client certificate, if Consul wants one.
        tls_cert_path: ""

        # PEM file with its private key (PKCS #8).
        tls_key_path: ""

        # PEM file with the CAs that sign Consul's certificate. Empty: the CAs that Java trusts.
        tls_ca_path: ""

        # Name to accept in Consul's certificate instead of the one in host.
        tls_server_name: ""

        # Accept any certificate. Only for tests.
        tls_insecure_skip_verify: false

      # Keeps the ring in two stores at once, so that you can move it while lookups go on. See docs/store-migration.md.
      multi:
        # Store that is read and written: memberlist, etcd, consul or inmemory. Can be reloaded.
        primary: ""

        # The other store. Can be reloaded together with primary.
        secondary: ""

        # Copy every change to the secondary store. Can be reloaded.
        mirror_enabled: false

        # How long a copy may take, 100ms to 1m. Can be reloaded.
        mirror_timeout: 2s

    # Key of the ring in the store, after the prefix, at most 512 characters. Empty: the ring's name.
    key: ""

    # Register an instance for this node. false: only observe the ring, for example one of Mimir.
    register: true

    # Tokens of this node's instance, 1 to 16384. An instance with twice as many gets twice as many keys.
    num_tokens: 128

    # How keys are hashed: fnv1a, or mixed, which also spreads similar keys such as user-1 and user-2 evenly. auto: a new host
    # takes the hash of the other daemons and keeps it, and otherwise fnv1a. All nodes must agree; with register: false, the hash of
    # the instances is used. A change moves nearly all keys. See docs/rings.md.
    key_hash: auto

    # How long a new instance waits for conflicting claims to its tokens before it becomes ACTIVE, 0s to 1h.
    tokens_observe_period: 5s

    # How often the instance writes a heartbeat, 100ms to 1h. Only used in etcd and Consul, and with engine: memberlist. The
    # default engine finds failed nodes by pings instead.
    heartbeat_period: 5s

    # Age at which an instance's heartbeat makes it unhealthy, 1s to 24h; longer than heartbeat_period. In a ring in gossip, it is
    # the time for which an instance counts as healthy although this daemon has never met that instance's daemon. Rings that
    # discover_rings finds have longer timeouts if their instances send heartbeats less often.
    heartbeat_timeout: 1m

    # For a ring in etcd or Consul: find failed hosts by gossip, and let the leader write the heartbeats of all hosts at once.
    # Takes effect when all daemons of the ring have it. Needs memberlist.join_through_store, and a heartbeat_timeout of three
    # periods or more. See docs/stores.md.
    health_from_mesh: false

    # For a ring in etcd or Consul whose daemons have memberlist.join_through_store: store each job in its own key, which only the
    # leader writes, instead of all jobs in one. Takes effect when all daemons of the ring have it, and lasts until "ring-daemon
    # jobs --fold". See docs/stores.md.
    jobs_as_entries: true

    # How many instances own each key, 0 to 100. 0: a new host takes the number of the other daemons and keeps it, and otherwise 3.
    replication_factor: 0

    # Choose the owners of a key from different zones: true or false. auto: a new host takes the value of the other hosts, and
    # otherwise false.
    zone_awareness_enabled: auto

    # The instance's name in the ring, at most 255 characters. Empty: node_name.
    instance_id: ""

    # Address of the application that this daemon represents. Empty: the host that the daemon advertises to other nodes,
    # or without gossip the address of its HTTP server.
    instance_addr: ""

    # Port of the application, 0 to 65535. 0 means the daemon's HTTP port.
    instance_port: 0

    # The instance's zone, for example a rack or an availability zone, at most 255 characters.
    instance_zone: ""

    # The leader removes instances from the ring that have been unhealthy for a long time. See docs/rings.md.
    auto_forget:
      # Whether unhealthy instances are removed.
      enabled: true

      # How long an instance must be unhealthy, 1s to 8760h.
      after: 10m

      # Also remove instances of other programs, such as Mimir or Loki.
      foreign: false

    # Remove the instance from the ring when the daemon stops. false: it stays as LEAVING and is listed as down. Its keys go to
    # other instances either way; restart_grace keeps them during a restart.
    unregister_on_shutdown: true

    # File for the instance's tokens. Empty: a file in data_dir.
    tokens_file_path: ""

    # How the daemons of this ring elect their leader. See docs/elections.md.
    leader_election:
      # Whether the ring has a leader.
      enabled: true

      # Who should lead: lowest-token, sticky-lowest-token (like lowest-token, but a healthy leader stays) or oldest.
      policy: lowest-token

      # How long to wait after the leader fell silent before another takes over, 0s to 1h. Set it if work of the old leader may
      # continue for a while.
      take_over_delay: 0s

      # How many instances a node must see to lead, itself included, 0 to 10000. 0 means any number. With more than half of all
      # instances, the smaller side of a network partition has no leader.
      min_visible: 0

      # Gossip addresses of three or five nodes, as HOST or HOST:PORT; the same list on all nodes. A majority must confirm the
      # leader, so there are never two. Without a port: that of this node. A reload passes an edit of the list to
      # the leader, but doesn't turn voters on or off. auto: the voters that this host has saved, or those of the other hosts;
      # otherwise none. []: no voters. See docs/voters.md.
      voters: auto

      # For how many seconds a host may stall without costing the leader its lead, 1 to 5. Needs voters. After a crash, the next
      # leader takes twice this time. It can be changed host by host. See docs/voters-reference.md.
      patience: 1

      # Hooks to run in order when this node's instance becomes the leader, at most 16. Each is a command or a webhook.
      #   name: ""         # Shown in logs and events, at most 64 characters. Empty: the program, or the host of the webhook.
      #   command: []      # Program and arguments, for example [touch, /var/lib/ring-daemon/leader].
      #   webhook: ""      # URL that is sent a JSON object by POST.
      #   format: auto     # Format of the webhook's body: json, slack, discord, teams or google_chat. auto recognizes these services by their URLs.
      #   timeout: 10s     # How long one attempt may take, 100ms to 10m.
      #   retries: 3       # How often a failed webhook is tried again, 0 to 10.
      on_leader_start: []

      # Hooks to run in order when it stops being the leader, with the same options.
      on_leader_stop: []

    # Health checks of the application, at most 16. While one fails, the instance is unhealthy and can't lead. Each check has
    # exactly one of http, tcp and exec. See docs/operations.md.
    #   name: ""           # Shown on pages, in metrics and in the ring, at most 64 characters. Empty: made from the check.
    #   http: ""           # URL that must answer with a 2xx status.
    #   tcp: ""            # HOST:PORT that must accept a connection.
    #   exec: []           # Program and arguments that must exit with code 0.
    #   interval: 5s       # Pause between two checks, 100ms to 1h.
    #   timeout: 2s        # How long an answer may take, 10ms to 5m.
    #   threshold: 3       # Failures in a row that make the instance unhealthy, 1 to 100.
    #   successes: 1       # Successes in a row that make it healthy again, 1 to 100.
    checks: []

# Partition rings, by name: which partitions of a log (Kafka, for example) exist, and which instances own them. See
# docs/partition-rings.md.
#   ring: ""                              # The ring of the instances that own partitions. Empty: the first ring.
#   kvstore: {}                           # Where the partition ring is stored, with the options of a ring's kvstore, such as store: memberlist, etcd, consul, inmemory or multi. Those that are left out are the same as for the instances' ring.
#   key: ""                               # Key in the store, after the prefix, at most 512 characters. Empty: the partition ring's name.
#   register: true                        # Make this node's instance an owner. false: only observe the partition ring, for example one of Mimir.
#   partitions: []                        # Numbers of the partitions that this node owns, for example [3, 4]; up to 1000 numbers from 0 to 4095. Empty: the number at the end of its instance's name, such as 3 for store-3.
#   key_hash: auto                        # How keys are hashed: fnv1a, which puts similar keys into the same partition, or mixed. auto: a new owner takes the hash of the others and keeps it, and otherwise fnv1a. All owners must agree; with register: false, their hash is used.
#   min_partition_owners_count: 1         # How many owners a new partition needs to become active, 0 to 100.
#   min_partition_owners_duration: 10s    # How long a new partition must have had those owners to become active, 0s to 24h.
#   delete_inactive_partition_after: 13h  # When an inactive partition without owners is deleted, 0s to 8760h. 0s means never.
partition_rings: {}

# A remote write proxy for two Prometheus servers with the same targets. It forwards the samples of only one. See docs/prometheus-ha.md.
ha:
  # Whether the proxy runs.
  enabled: false

  # HOST:PORT to listen on for remote write. Any address but loopback requires allow_insecure.
  listen_address: 127.0.0.1:9201

  # Allow remote write on any address. The proxy has no credentials of its own; it passes those of Prometheus on to the
  # receiver.
  allow_insecure: false

  # Remote write URLs of the receiver, for example [http://10.0.0.9:9090/api/v1/write]. Of several, one that can be reached is
  # used.
  forward_to: []

  # Label that names the pair, at most 128 characters.
  cluster_label: cluster

  # Label that names the replica in the pair, at most 128 characters. It is removed.
  replica_label: __replica__

  # Header that names the tenant. It is passed on. Each tenant has its own clusters.
  tenant_header: X-Scope-OrgID

  # How long the elected replica must be silent before another is elected, 1s to 1h.
  failover_timeout: 30s

  # Measure failover_timeout by the timestamps of samples, not by their arrival. This avoids overlaps if samples arrive late, but
  # the clocks of the Prometheus servers must agree.
  use_sample_time: false

  # How many clusters a tenant can have, 0 to 1000000. 0 means no limit.
  max_clusters: 100

  # How long the receiver may take to answer, 1s to 5m.
  request_timeout: 30s

  # PEM file with the CAs that sign the certificate of an https receiver. Empty: the CAs that Java trusts.
  tls_ca_path: ""

  # PEM file with a client certificate, for a receiver that requires one.
  tls_cert_path: ""

  # PEM file with its private key (PKCS #8).
  tls_key_path: ""

  # Where elections are stored, with the options of a ring's kvstore; store can be memberlist, etcd or consul. The default
  # prefix is ha-tracker/, as in Mimir.
  kvstore: {}

# Hooks to run when a warning or worse has lasted 30 seconds, and again when it has ended. At most 16, with the options of
# on_leader_start. Give all nodes the same. See docs/problems.md. Can be reloaded.
on_problem: []

# Hooks that report the state of jobs. Whichever daemon leads runs them, so configure them on all nodes. See docs/job-alerts.md.
jobs:
  # Hooks to run in order when a job begins to fail, at most 16, with the options of on_leader_start.
  on_failure: []

  # Hooks to run when a job becomes overdue.
  on_overdue: []

  # Hooks to run when a failing or overdue job is healthy again.
  on_recovery: []

# Options for pools, which give each item of a list to one worker. See docs/pools.md.
pools:
  # Whether a program with a worker's token may create a pool that doesn't exist. Only operators can change a list.
  workers_may_create: false

  # Shortest lease of the workers and candidates that use this daemon, 0s to 10m. A shorter lease is raised to this value. Their
  # work then outlasts a slow restart of the daemon, but moves that much later after a crash.
  min_lease: 0s

  # Other ways to this same cluster, such as the URL of another daemon or of a load balancer; at most 8. Workers and candidates
  # renew their leases there while their own daemon is away. They send their token there, too.
  fallback_urls: []

  # Whether workers and candidates that can use fallback_urls may keep a lease that is shorter than min_lease. Their work then
  # moves sooner after a crash, but stops if the cluster has no leader for longer than their own lease.
  fallback_skips_min_lease: false

# Sessions and locks with Consul's HTTP API, so that Consul clients can elect a leader. See docs/locks.md.
locks:
  # Whether this node serves Consul's lock API below /v1/ on its HTTP port. All nodes of the ring must agree.
  enabled: false

  # The ring whose leader grants the locks. They are kept where the ring is stored. Empty: the ring that has locks, or else the first.
  ring: ""

  # With voters, a change of locks counts only once a majority of them has it on disk, so that no lock is granted twice. That
  # takes effect when all daemons that can lead have it, also those that don't serve locks. In etcd or Consul, this daemon asks
  # the store before it answers a read, unless the request has ?stale. Without voters or a store it has no effect.
  strong: true

# A DNS server that names the leader and the members of each ring, in the domain ring.internal. See docs/dns.md.
dns:
  # Address to listen on. Any address but loopback requires allow_insecure.
  listen_address: 127.0.0.1

  # Port for UDP and TCP, 0 to 65535, for example 7953. 0 turns DNS off.
  listen_port: 0

  # Allow DNS on any address. Everyone who can reach the port can then list the addresses of instances.
  allow_insecure: false

# Lists of scrape targets, by name, that the instances of a ring share. See docs/scrape-targets.md.
#   ring: ""        # The ring of the servers that scrape. Empty: the first ring.
#   files: []       # Files as in file_sd_configs, JSON or YAML, for example [/etc/prometheus/targets/node-*.json].
#   urls: []        # Servers that answer in the format of http_sd_configs.
#   key: address    # Targets with the same key have the same owner: address, host or label:NAME.
targets: {}

# Show every ring and partition ring that is found in gossip or in discovery.kvstore, also without configuration. This node
# only observes them. If no ring is configured, it then has none of its own.
discover_rings: false

# Where a daemon with discover_rings looks for rings that aren't in its configuration. See docs/grafana.md.
discovery:
  # The options of a ring's kvstore, without prefix; store can be memberlist, etcd or consul.
  kvstore: {}

  # In etcd and Consul, the keys that begin with one of these are searched.
  prefixes: [collectors/, rulers/, alertmanagers/]

# Settings that the daemon can't read from a discovered ring. List each ring under the name that the pages show.
#
#   replication_factor: 1           # The value that the ring's own program uses.
#   zone_awareness_enabled: false   # The value that the ring's own program uses.
#   ring: ""                        # For a partition ring: the ring of its owners. Empty: found by its name, or by its owners.
discovered_rings: {}

# Discovered rings in which dead instances are forgotten automatically, after 10 minutes. * stands for any text, for example
# [distributor, loki-*].
auto_forget_discovered: []

# Remove no instances automatically, in any ring. Log which ones would be removed, and why.
auto_forget_dry_run: false
