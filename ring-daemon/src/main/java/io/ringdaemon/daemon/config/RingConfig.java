package io.ringdaemon.daemon.config;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.ringdaemon.internal.StoreOption;
import io.ringdaemon.ring.RingOptions;
import io.ringdaemon.time.GoDuration;
import java.time.Duration;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * One ring.
 *
 * @param key empty: the ring's name; see {@link #storeKey}
 * @param register false: only look, never become a member of this ring
 * @param replicationFactor 0: a new host takes that of the others; see {@link #replicas}
 * @param instanceId empty: the node's name; see {@link #instanceIdOr}
 * @param instanceAddr the application this daemon speaks for; empty: advertise host and HTTP port
 * @param tokensFilePath empty: a file in the data directory
 * @param checks of the application; while one fails the instance is unhealthy and doesn't lead
 */
public record RingConfig(
    KvStoreConfig kvstore,
    String key,
    boolean register,
    int numTokens,
    KeyHash keyHash,
    Duration tokensObservePeriod,
    Duration heartbeatPeriod,
    Duration heartbeatTimeout,
    boolean healthFromMesh,
    boolean jobsAsEntries,
    int replicationFactor,
    ZoneAwareness zoneAwarenessEnabledOption,
    String instanceId,
    String instanceAddr,
    int instancePort,
    String instanceZone,
    AutoForget autoForget,
    boolean unregisterOnShutdown,
    String tokensFilePath,
    LeaderElection leaderElection,
    List<CheckConfig> checks) {

  /** The maximum length of a ring's key in the store. */
  public static final int MAX_KEY = 512;

  private static final int MAX_CHECKS = 16;

  /** The interface after a link-local address, as in {@code fe80::1%eth0}. */
  private static final Pattern ZONE_ID = Pattern.compile("%[\\w.-]+$");

  public RingConfig {
    InvalidSetting.unless(
        key.length() <= MAX_KEY, "key", key, "at most %d characters".formatted(MAX_KEY));
    InvalidSetting.unlessWithin("num_tokens", numTokens, 1, 16384);
    InvalidSetting.unlessWithin("tokens_observe_period", tokensObservePeriod, "0s", "1h");
    InvalidSetting.unlessWithin("heartbeat_period", heartbeatPeriod, "100ms", "1h");
    InvalidSetting.unlessWithin("heartbeat_timeout", heartbeatTimeout, "1s", "24h");
    InvalidSetting.unless(
        heartbeatTimeout.compareTo(heartbeatPeriod) > 0,
        "heartbeat_timeout",
        GoDuration.print(heartbeatTimeout),
        "more than heartbeat_period, which is " + GoDuration.print(heartbeatPeriod));
    InvalidSetting.unlessWithin("replication_factor", replicationFactor, 0, 100);
    InvalidSetting.unlessWithin("instance_port", instancePort, 0, 65535);
    instanceAddr = HostPort.host(instanceAddr);
    Optional<HostPort> both = HostPort.parse(HostPort.address(instanceAddr));
    if (both.isPresent() && (instancePort == 0 || instancePort == both.get().port())) {
      instanceAddr = both.get().host();
      instancePort = both.get().port();
    }
    InvalidSetting.unless(
        instanceAddr.isEmpty() || HostPort.isHost(ZONE_ID.matcher(instanceAddr).replaceAll("")),
        "instance_addr",
        instanceAddr,
        "an address or a host name; its port is instance_port");
    InvalidSetting.unless(
        instanceId.length() <= 255, "instance_id", instanceId, "at most 255 characters");
    InvalidSetting.unless(
        instanceZone.length() <= 255, "instance_zone", instanceZone, "at most 255 characters");
    if (!leaderElection.voters().isEmpty() && kvstore.store() != KvStoreConfig.Store.MEMBERLIST) {
      throw new InvalidSetting(
          leaderElection.voters(),
          "none, because only rings in gossip have voters; in etcd and Consul the leader holds a lock",
          "leader_election",
          "voters");
    }
    checks = List.copyOf(checks);
    InvalidSetting.unless(
        checks.size() <= MAX_CHECKS, "checks", checks.size(), "at most " + MAX_CHECKS);
  }

  /** The key under which the value of the ring called {@code name} is stored. */
  public String storeKey(String name) {
    return kvstore.prefix() + (key.isEmpty() ? name : key);
  }

  /**
   * Those that are set. They need a ring in etcd or Consul, and {@code
   * memberlist.join_through_store}.
   */
  public Set<StoreOption> storeOptions() {
    Set<StoreOption> set = EnumSet.noneOf(StoreOption.class);
    if (healthFromMesh) {
      set.add(StoreOption.HEALTH_FROM_MESH);
    }
    if (jobsAsEntries) {
      set.add(StoreOption.JOBS_AS_ENTRIES);
    }
    return set;
  }

  /** The replication factor that a host uses unless it has taken another. */
  public int replicas() {
    return replicationFactor == 0 ? RingOptions.DEFAULT_REPLICATION_FACTOR : replicationFactor;
  }

  /** False if the option is left out. */
  public boolean zoneAwarenessEnabled() {
    return zoneAwarenessEnabledOption == ZoneAwareness.ON;
  }

  /** Whether {@code zone_awareness_enabled} is left out or {@code auto}. */
  public boolean leavesOutZoneAwareness() {
    return zoneAwarenessEnabledOption == ZoneAwareness.AUTO;
  }

  /** The id under which this node registers. */
  public String instanceIdOr(String nodeName) {
    return instanceId.isEmpty() ? nodeName : instanceId;
  }

  /**
   * Forgetting instances that have been unhealthy for long.
   *
   * @param foreign also those that no ring-daemon registered
   */
  public record AutoForget(boolean enabled, Duration after, boolean foreign) {
    public AutoForget {
      InvalidSetting.unlessWithin("after", after, "1s", "8760h");
    }
  }

  /**
   * Whether this ring has a leader and who should be it (docs/elections.md).
   *
   * @param takeOverDelay how long after a leader fell silent another may claim
   * @param minVisible fewest instances, its own among them, a node must see to lead; 0: any
   * @param votersOption see {@link #voters} and {@link #leavesOutVoters}
   * @param patience factor on the times of a vote, for hosts that stall
   * @param onLeaderStart done in order when this node's instance begins to lead
   * @param onLeaderStop done in order when it ceases to
   */
  public record LeaderElection(
      boolean enabled,
      Policy policy,
      Duration takeOverDelay,
      int minVisible,
      VotersOption votersOption,
      int patience,
      List<HookConfig> onLeaderStart,
      List<HookConfig> onLeaderStop) {
    private static final int MAX_HOOKS = 16;
    private static final int MAX_VOTERS = 5;

    public LeaderElection {
      InvalidSetting.unlessWithin("take_over_delay", takeOverDelay, "0s", "1h");
      InvalidSetting.unlessWithin("min_visible", minVisible, 0, 10_000);
      List<String> voters =
          votersOption.addresses().stream()
              .map(voter -> HostPort.address(HostPort.host(voter)).toLowerCase(Locale.ROOT))
              .toList();
      votersOption = new VotersOption(votersOption.isAuto(), voters);
      for (String voter : voters) {
        InvalidSetting.unless(
            HostPort.isHost(voter) || HostPort.parse(voter).filter(it -> it.port() > 0).isPresent(),
            "voters",
            voter,
            "gossip addresses, as HOST or HOST:PORT");
        InvalidSetting.unless(
            Collections.frequency(voters, voter) == 1, "voters", voter, "each address only once");
      }
      InvalidSetting.unless(
          voters.size() <= MAX_VOTERS,
          "voters",
          voters.size(),
          "three or five addresses, or fewer during a change");
      InvalidSetting.unless(
          voters.isEmpty() || minVisible == 0,
          "min_visible",
          minVisible,
          "0, because voters replace it");
      InvalidSetting.unlessWithin("patience", patience, 1, 5);
      InvalidSetting.unless(
          !voters.isEmpty() || patience == 1,
          "patience",
          patience,
          "1 without voters, because only they keep a stalled leader from being replaced");
      InvalidSetting.unless(voters.isEmpty() || enabled, "enabled", enabled, "true, or no voters");
      onLeaderStart = List.copyOf(onLeaderStart);
      onLeaderStop = List.copyOf(onLeaderStop);
      InvalidSetting.unless(
          onLeaderStart.size() <= MAX_HOOKS,
          "on_leader_start",
          onLeaderStart.size(),
          "at most " + MAX_HOOKS);
      InvalidSetting.unless(
          onLeaderStop.size() <= MAX_HOOKS,
          "on_leader_stop",
          onLeaderStop.size(),
          "at most " + MAX_HOOKS);
    }

    /**
     * {@code HOST} or {@code HOST:PORT} of the nodes of which most must confirm the leader. Empty
     * if the option is left out.
     */
    public List<String> voters() {
      return votersOption.addresses();
    }

    /** Whether {@code voters} is left out or {@code auto}. An empty list isn't left out. */
    public boolean leavesOutVoters() {
      return votersOption.isAuto();
    }
  }

  /** Who should lead. */
  public enum Policy {
    @JsonProperty("lowest-token")
    LOWEST_TOKEN,
    @JsonProperty("sticky-lowest-token")
    STICKY_LOWEST_TOKEN,
    @JsonProperty("oldest")
    OLDEST
  }
}
