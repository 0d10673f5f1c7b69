package io.ringdaemon.daemon.config;

import io.ringdaemon.daemon.config.KvStoreConfig.Store;
import io.ringdaemon.gossip.mesh.peers.MeshConfig;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.time.GoDuration;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * All that can be configured, with the option names of the field: {@code nodeName} is {@code
 * node_name} in YAML. Rings keep the order in which they were named; the first one is the ring of
 * {@code /ring}.
 *
 * @param nodeName empty only in {@link Defaults}: {@link ConfigSources} puts the host name in
 * @param restartGrace how long this node's instances keep their keys after it has announced a
 *     restart
 * @param dataDirIsTemporary whether to refuse new pools and jobs, because an update would lose them
 * @param quickFailover whether to report the work of a crashed process as ended, given proof
 * @param tableLog is ignored. It is still accepted, because {@code init} has written it
 * @param onProblem hooks that are told of problems that last
 * @param discoverRings whether to observe every ring that {@code discovery} finds
 * @param autoForgetDiscovered in which of them dead instances are forgotten
 * @param autoForgetDryRun whether to report such instances in all rings instead
 */
public record DaemonConfig(
    String nodeName,
    String dataDir,
    boolean dataDirIsTemporary,
    Duration restartGrace,
    boolean quickFailover,
    boolean tableLog,
    ServerConfig server,
    MemberlistConfig memberlist,
    Map<String, RingConfig> rings,
    Map<String, PartitionRingConfig> partitionRings,
    HaConfig ha,
    List<HookConfig> onProblem,
    JobsConfig jobs,
    PoolsConfig pools,
    LocksConfig locks,
    DnsConfig dns,
    Map<String, TargetsConfig> targets,
    boolean discoverRings,
    DiscoveryConfig discovery,
    Map<String, DiscoveryConfig.Assumed> discoveredRings,
    List<String> autoForgetDiscovered,
    boolean autoForgetDryRun) {

  /** The answer to whoever would create a pool or job while {@code dataDirIsTemporary}. */
  public static final String KEEPS_NOTHING =
      "This daemon accepts no new pools or jobs, because an update would lose them (data_dir_is_temporary). On Kubernetes, install the Helm chart, which keeps them: see docs/kubernetes/README.md.";

  private static final Pattern NAME =
      Pattern.compile("[A-Za-z0-9]([A-Za-z0-9._-]{0,252}[A-Za-z0-9])?");

  /** The name of a ring. */
  public static final Pattern RING =
      Pattern.compile("[A-Za-z0-9]([A-Za-z0-9._-]{0,126}[A-Za-z0-9])?");

  private static final Pattern PATTERN = Pattern.compile("[A-Za-z0-9._*-]{1,200}");

  public DaemonConfig {
    InvalidSetting.unless(
        nodeName.isEmpty() || isNodeName(nodeName),
        "node_name",
        nodeName,
        "a name of letters, digits, '.', '_' and '-', at most 254");
    InvalidSetting.unless(!dataDir.isBlank(), "data_dir", dataDir, "a directory");
    InvalidSetting.unlessWithin(
        "restart_grace", restartGrace, "0s", GoDuration.print(InstanceDesc.Restart.MAX_GRACE));
    rings = Collections.unmodifiableMap(new LinkedHashMap<>(rings));
    partitionRings = Collections.unmodifiableMap(new LinkedHashMap<>(partitionRings));
    InvalidSetting.unless(
        !rings.isEmpty() || discoverRings, "rings", "{}", "at least one ring, or discover_rings");
    onProblem = HookConfig.limited("on_problem", onProblem);
    autoForgetDiscovered = List.copyOf(autoForgetDiscovered);
    for (String name : autoForgetDiscovered) {
      InvalidSetting.unless(
          PATTERN.matcher(name).matches(),
          "auto_forget_discovered",
          name,
          "names of rings, in which * stands for any text");
    }
    targets = Collections.unmodifiableMap(new LinkedHashMap<>(targets));
    checkNames("rings", rings.keySet());
    checkNames("partition_rings", partitionRings.keySet());
    for (Map.Entry<String, PartitionRingConfig> partitions : partitionRings.entrySet()) {
      String ring = partitions.getValue().ring();
      if (!rings.containsKey(ring)) {
        throw new InvalidSetting(
            ring, "the name of a ring", "partition_rings", partitions.getKey(), "ring");
      }
    }
    var keys = new HashMap<String, String>();
    rings.forEach((name, ring) -> claim(keys, ring.kvstore(), ring.storeKey(name), "rings", name));
    partitionRings.forEach(
        (name, ring) -> claim(keys, ring.kvstore(), ring.storeKey(name), "partition_rings", name));
  }

  public static boolean isNodeName(String text) {
    return NAME.matcher(text).matches();
  }

  /** The ring that new jobs belong to. */
  public Optional<String> jobRing() {
    return rings.containsKey("jobs") ? Optional.of("jobs") : rings.keySet().stream().findFirst();
  }

  private static void checkNames(String section, Set<String> names) {
    for (String name : names) {
      if (!RING.matcher(name).matches()) {
        throw new InvalidSetting(
            name, "a ring's name of letters, digits, '.', '_' and '-', at most 128", section, name);
      }
    }
  }

  /** Refuses a key that another ring has in the same store. */
  private static void claim(
      Map<String, String> keys, KvStoreConfig kvstore, String key, String section, String name) {
    for (String place : kvstore.places()) {
      String before = keys.putIfAbsent(place + " " + key, name);
      if (before != null) {
        String expectation =
            "a store and key of its own, but ring " + before + " is kept there too";
        throw new InvalidSetting(key, expectation, section, name, "key");
      }
    }
  }

  /** Every file with a secret that an option names. */
  public Set<Path> secretFiles() {
    var names = new LinkedHashSet<String>();
    names.add(server.authFile());
    names.add(server.tlsKeyPath());
    names.add(memberlist.encryptionKeysFile());
    names.add(memberlist.tlsKeyPath());
    names.add(ha.tlsKeyPath());
    for (KvStoreConfig store : stores()) {
      names.add(store.etcd().passwordFile());
      names.add(store.etcd().tlsKeyPath());
      names.add(store.consul().aclTokenFile());
      names.add(store.consul().tlsKeyPath());
    }
    names.remove("");
    return names.stream().map(Path::of).collect(Collectors.toCollection(LinkedHashSet::new));
  }

  /** The stores of rings, partition rings and features. */
  public List<KvStoreConfig> stores() {
    return Stream.of(
            rings.values().stream().map(RingConfig::kvstore),
            partitionRings.values().stream().map(PartitionRingConfig::kvstore),
            Stream.of(discovery.kvstore()).filter(any -> discoverRings),
            features().flatMap(feature -> feature.store().stream()))
        .flatMap(Function.identity())
        .toList();
  }

  /** Whether gossip has to run: it keeps something, or the daemons of a store are to meet. */
  public boolean gossips() {
    return memberlist.joinThroughStore()
        || stores().stream().anyMatch(store -> store.used().contains(Store.MEMBERLIST));
  }

  /**
   * How this node takes part in gossip. Fails with an {@link IllegalArgumentException}.
   *
   * @param life when the process started, in Unix milliseconds
   * @param httpAddress may be empty
   */
  public MeshConfig mesh(long life, String httpAddress) {
    return new MeshConfig(
        nodeName,
        life,
        memberlist.bindAddr(),
        memberlist.bindPort(),
        memberlist.advertiseAddr(),
        memberlist.advertisePort(),
        memberlist.followAdvertisedName(),
        memberlist.joinMembers(),
        withoutSeeds(),
        rings.values().stream().anyMatch(ring -> !ring.leaderElection().voters().isEmpty()),
        memberlist.clusterLabel(),
        Stream.concat(
                Stream.of(memberlist.zoneAwareRouting().instanceAvailabilityZone()),
                rings.values().stream().map(RingConfig::instanceZone))
            .filter(zone -> !zone.isEmpty())
            .findFirst()
            .orElse(""),
        httpAddress,
        Version.build().announced(),
        memberlist.rejoinInterval(),
        memberlist.pingInterval(),
        memberlist.security());
  }

  private MeshConfig.WithoutSeeds withoutSeeds() {
    if (memberlist.joinThroughStore()) {
      return MeshConfig.WithoutSeeds.ASKS_STORE;
    }
    return waitsForCluster() ? MeshConfig.WithoutSeeds.WAITS : MeshConfig.WithoutSeeds.BEGINS;
  }

  /** Whether {@code memberlist.wait_for_cluster} has an effect until the host has had a peer. */
  public boolean waitsForCluster() {
    return memberlist.waitForCluster()
        && !memberlist.looksForPeers()
        && stores().stream().noneMatch(KvStoreConfig::usesEtcdOrConsul);
  }

  /** The settings of a discovered ring or partition ring of this name. */
  public DiscoveryConfig.Assumed assumed(String ring) {
    return discoveredRings.getOrDefault(ring, DiscoveryConfig.Assumed.DEFAULT);
  }

  /** Whether dead instances are forgotten in a discovered ring of this name. */
  public boolean autoForgets(String ring) {
    return autoForgetDiscovered.stream()
        .anyMatch(name -> ring.matches(name.replace(".", "\\.").replace("*", ".*")));
  }

  /** The sections of the features that are enabled. */
  Stream<FeatureConfig> features() {
    return Stream.concat(Stream.<FeatureConfig>of(ha, jobs, locks, dns), targets.values().stream())
        .filter(FeatureConfig::enabled);
  }

  DaemonConfig withNodeName(String name) {
    return new DaemonConfig(
        name,
        dataDir,
        dataDirIsTemporary,
        restartGrace,
        quickFailover,
        tableLog,
        server,
        memberlist,
        rings,
        partitionRings,
        ha,
        onProblem,
        jobs,
        pools,
        locks,
        dns,
        targets,
        discoverRings,
        discovery,
        discoveredRings,
        autoForgetDiscovered,
        autoForgetDryRun);
  }
}
