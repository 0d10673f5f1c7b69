package io.ringdaemon.daemon.config;

import io.ringdaemon.daemon.config.KvStoreConfig.Store;
import io.ringdaemon.web.http.Accounts;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import tools.jackson.databind.JsonNode;

/**
 * Settings that are accepted, but don't do what they seem to. Most are options that differ from
 * their default and have no effect because of another one. Each warning says what to do.
 */
final class ConfigWarnings {
  private final DaemonConfig config;
  private final List<String> warnings = new ArrayList<>();

  private ConfigWarnings(DaemonConfig config) {
    this.config = config;
  }

  static List<String> of(DaemonConfig config) {
    ConfigWarnings found = new ConfigWarnings(config);
    Section all = found.new Section("", ConfigText.differenceTree(config));
    found.node(all);
    found.accounts(all.below("server"));
    found.gossip(all.below("memberlist"));
    config.rings().forEach((name, ring) -> found.ring(all.below("rings").below(name), ring));
    config
        .partitionRings()
        .forEach((name, ring) -> found.partitions(all.below("partition_rings").below(name), ring));
    config.jobRing().ifPresent(found::jobs);
    SharedTargets.warning(config)
        .ifPresent(
            it -> all.warn("targets", String.join(" ", it.what(), it.effect(), it.action())));
    return found.warnings;
  }

  private void jobs(String ring) {
    if (Objects.requireNonNull(config.rings().get(ring)).kvstore().store() == Store.MULTI) {
      warnings.add("rings." + ring + ": this node runs no jobs while the ring has two stores");
    }
  }

  /** The options below {@code path} that differ from their defaults. */
  private final class Section {
    private final String path;
    private final JsonNode changed;

    Section(String path, JsonNode changed) {
      this.path = path;
      this.changed = changed;
    }

    Section below(String name) {
      return new Section(path + name + ".", changed.path(name));
    }

    /** Unless {@code met}, warns of the changed options whose names match a regular expression. */
    void need(boolean met, String condition, String options) {
      need(met, condition, options, "change that");
    }

    /** Hosts that use different stores each have a leader, so a store isn't simply changed. */
    void needStore(boolean met, String condition, String options) {
      need(met, condition, options, "follow docs/store-migration.md to change that");
    }

    private void need(boolean met, String condition, String options, String remedy) {
      List<String> idle =
          changed.propertyNames().stream().filter(name -> name.matches(options)).toList();
      if (!met && !idle.isEmpty()) {
        warn(
            String.join(", ", idle),
            "no effect without %s: %s, or leave %s out"
                .formatted(condition, remedy, idle.size() == 1 ? "this option" : "these options"));
      }
    }

    void warn(String option, String text) {
      warnings.add(path + option + ": " + text);
    }
  }

  private void node(Section all) {
    ServerConfig server = config.server();
    all.need(
        config.discoverRings(),
        "discover_rings: true",
        "auto_forget_discovered|discovery|discovered_rings");
    if (config.discoverRings()) {
      KvStoreConfig searched = config.discovery().kvstore();
      all.below("discovery").need(searched.usesEtcdOrConsul(), "etcd or Consul", "prefixes");
      store(all.below("discovery").below("kvstore"), searched);
    }
    all.below("server")
        .need(
            !server.credentials() || HostPort.isLoopback(server.httpListenAddress()),
            "a loopback http_listen_address, because clients with credentials may use any name",
            "http_allowed_hosts");
    all.below("ha").need(config.ha().enabled(), "ha.enabled: true", ".*");
    all.below("locks").need(config.locks().enabled(), "locks.enabled: true", "ring");
    all.below("dns").need(config.dns().enabled(), "a dns.listen_port", ".*");
    if (config.ha().enabled()) {
      store(all.below("ha").below("kvstore"), config.ha().kvstore());
    }
  }

  private void accounts(Section section) {
    Accounts accounts;
    try {
      accounts = config.server().files().readAccounts();
    } catch (IllegalArgumentException unusable) {
      return; // ConfigCheck refuses it with the cause
    }
    if (accounts.hasLimited() && accounts.anonymousMayRead()) {
      section.warn(
          "auth_file",
          "clients with a limited account can read all names and keys by leaving out their token: remove the line \"reader anonymous\"");
    }
    if (accounts.hasLimited() && config.server().httpBesideHttps()) {
      section.warn(
          "http_beside_https",
          "clients on this host can read all names and keys without a token, although some accounts are limited: leave this option out");
    }
  }

  private void gossip(Section section) {
    MemberlistConfig gossip = config.memberlist();
    if (!config.gossips()) { // advertise_addr is also the default of instance_addr
      section.needStore(
          false,
          "join_through_store: true or a ring with kvstore.store: memberlist",
          "(?!advertise_addr).*");
      return;
    }
    if (gossip.joinThroughStore()
        && HostPort.isLoopback(gossip.bindAddr())
        && config.rings().values().stream().anyMatch(ring -> isElsewhere(ring.kvstore()))) {
      section.warn(
          "join_through_store",
          "daemons on other hosts can't reach gossip on %s: set bind_addr to an address of this host, with TLS or keys"
              .formatted(gossip.bindAddr()));
    }
    section.need(speaksMemberlist(), "engine: memberlist", "transport|left_ingesters_timeout");
    section.need(gossip.tlsEnabled(), "tls_enabled: true", "tls_.*");
    section
        .below("zone_aware_routing")
        .need(gossip.zoneAwareRouting().enabled(), "zone_aware_routing.enabled: true", "role");
  }

  /** Whether the store is on another host, so that other daemons probably are too. */
  private static boolean isElsewhere(KvStoreConfig kvstore) {
    List<String> addresses = new ArrayList<>();
    if (kvstore.used().contains(Store.ETCD)) {
      addresses.addAll(kvstore.etcd().endpoints());
    }
    if (kvstore.used().contains(Store.CONSUL)) {
      addresses.add(kvstore.consul().host());
    }
    return addresses.stream()
        .flatMap(address -> HostPort.parse(address.replaceFirst("^https?://", "")).stream())
        .anyMatch(address -> !HostPort.isLoopback(address.host()));
  }

  private boolean speaksMemberlist() {
    return config.memberlist().engine() == MemberlistConfig.Engine.MEMBERLIST;
  }

  private void ring(Section section, RingConfig ring) {
    store(section.below("kvstore"), ring.kvstore());
    section.need(
        ring.register(),
        "register: true",
        "num_tokens|tokens_observe_period|instance_addr|instance_port|unregister_on_shutdown|tokens_file_path|checks");
    // A short heartbeat_timeout is only accepted with a shorter period.
    boolean forTimeout = ring.heartbeatTimeout().compareTo(Defaults.RING.heartbeatPeriod()) <= 0;
    section.needStore(
        forTimeout || speaksMemberlist() || ring.kvstore().store() != Store.MEMBERLIST,
        "etcd, Consul or memberlist.engine: memberlist",
        "heartbeat_period");
    section.need(
        config.memberlist().joinThroughStore()
            && List.of(Store.ETCD, Store.CONSUL).contains(ring.kvstore().store()),
        "memberlist.join_through_store: true, and kvstore.store: etcd or consul",
        "health_from_mesh|jobs_as_entries");
    if (ring.healthFromMesh()
        && ring.heartbeatTimeout().compareTo(ring.heartbeatPeriod().multipliedBy(3)) < 0) {
      section.warn(
          "health_from_mesh",
          "hosts can't wait for the leader's heartbeat, and write their own: set heartbeat_timeout to three times heartbeat_period or more");
    }
    Section election = section.below("leader_election");
    if (ring.leaderElection().enabled()) {
      election.need(ring.register(), "register: true", "take_over_delay|min_visible|on_leader_.*");
    } else {
      election.need(false, "leader_election.enabled: true", "(?!enabled).*");
    }
    autoForget(section, ring);
    if (ring.register()) {
      instance(section, ring);
    }
  }

  /** Only a leader forgets the instances of daemons; any node forgets those of other programs. */
  private static void autoForget(Section section, RingConfig ring) {
    RingConfig.AutoForget forget = ring.autoForget();
    Section options = section.below("auto_forget");
    if (!forget.enabled()) {
      options.need(false, "auto_forget.enabled: true", "after|foreign");
    } else if (!ring.register()) {
      options.need(forget.foreign(), "register: true or auto_forget.foreign: true", "after");
    } else if (!ring.leaderElection().enabled() && !forget.foreign()) {
      section.warn(
          "auto_forget",
          "no effect without leader_election.enabled: true, because the leader forgets dead instances: change that, or set auto_forget.enabled: false and use \"ring-daemon forget\"");
    }
  }

  private void instance(Section section, RingConfig ring) {
    if (ring.replicas() > 1 && ring.zoneAwarenessEnabled() == ring.instanceZone().isEmpty()) {
      section.warn(
          "instance_zone",
          ring.zoneAwarenessEnabled()
              ? "zone_awareness_enabled can't keep replicas apart if an instance has no zone: name it"
              : "all replicas of a key may be in one zone: set zone_awareness_enabled: true on all nodes to keep them apart");
    }
    String address = ring.instanceAddr();
    boolean otherHosts = config.gossips() && !HostPort.isLoopback(config.memberlist().bindAddr());
    if (address.matches("0\\.0\\.0\\.0|[0:]+")
        || (otherHosts && !address.isEmpty() && HostPort.isLoopback(address))) {
      section.warn(
          "instance_addr",
          "other hosts can't reach the application at %s: name an address of this host, or leave this option out"
              .formatted(address));
    }
  }

  private void partitions(Section section, PartitionRingConfig ring) {
    store(section.below("kvstore"), ring.kvstore());
    section.need(
        ring.register(),
        "register: true",
        "partitions|min_partition_.*|delete_inactive_partition_after");
    if (ring.register() && ring.keyHash() != KeyHash.MIXED) {
      section.warn(
          "key_hash",
          "with fnv1a, keys that differ only at the end, such as tenant-001 to tenant-100, nearly all go to one partition: set it to mixed on all owners, which moves most keys once");
    }
  }

  /** A partition ring may use the options of a store that its ring only passes on. */
  private void store(Section section, KvStoreConfig kvstore) {
    boolean etcd = isUsed(Store.ETCD, other -> other.etcd().equals(kvstore.etcd()));
    boolean consul = isUsed(Store.CONSUL, other -> other.consul().equals(kvstore.consul()));
    section.needStore(etcd, "store: etcd", "etcd");
    section.needStore(consul, "store: consul", "consul");
    section.needStore(kvstore.store() == Store.MULTI, "store: multi", "multi");
    section.below("etcd").need(!etcd || kvstore.etcd().tlsEnabled(), "tls_enabled: true", "tls_.*");
    section
        .below("consul")
        .need(!consul || kvstore.consul().tlsEnabled(), "tls_enabled: true", "tls_.*");
  }

  private boolean isUsed(Store store, Predicate<KvStoreConfig> sameOptions) {
    return config.stores().stream().filter(one -> one.used().contains(store)).anyMatch(sameOptions);
  }
}
