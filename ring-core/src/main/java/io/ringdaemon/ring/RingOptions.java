package io.ringdaemon.ring;

import io.ringdaemon.model.Spread;
import io.ringdaemon.token.HashFunction;
import java.time.Duration;
import java.util.Optional;

/**
 * The settings of a ring that lookups depend on.
 *
 * @param zoneAware whether each zone has one replica of a key
 * @param heartbeatTimeout an instance with an older heartbeat is unhealthy
 * @param learnsTimeouts whether instances of other programs have longer timeouts if they send
 *     heartbeats less often
 * @param keyHash maps text keys to the circle
 * @param spread present in a ring of applications. With {@link Spread#HOSTS}, the zone of each
 *     instance is its host
 */
public record RingOptions(
    String name,
    int replicationFactor,
    boolean zoneAware,
    Duration heartbeatTimeout,
    boolean learnsTimeouts,
    HashFunction keyHash,
    Optional<Spread> spread) {
  /** Of a ring of daemons in which nobody has chosen one. */
  public static final int DEFAULT_REPLICATION_FACTOR = 3;

  /** How long a registration counts as healthy if this node has never met its host. */
  private static final Duration UNMET_HOST_TIMEOUT = Duration.ofMinutes(1);

  public RingOptions {
    if (replicationFactor < 1) {
      throw new IllegalArgumentException(
          "replication_factor must be 1 or more, not " + replicationFactor);
    }
    if (heartbeatTimeout.isZero() || heartbeatTimeout.isNegative()) {
      throw new IllegalArgumentException(
          "heartbeat_timeout must be positive, not " + heartbeatTimeout);
    }
  }

  /** Of a ring of daemons. */
  public RingOptions(
      String name,
      int replicationFactor,
      boolean zoneAware,
      Duration heartbeatTimeout,
      boolean learnsTimeouts,
      HashFunction keyHash) {
    this(
        name,
        replicationFactor,
        zoneAware,
        heartbeatTimeout,
        learnsTimeouts,
        keyHash,
        Optional.empty());
  }

  /** Of a ring of applications. */
  public static RingOptions ofApplications(String name, int replicas, Spread spread) {
    return new RingOptions(
        name,
        replicas,
        spread != Spread.ANYWHERE,
        UNMET_HOST_TIMEOUT,
        false,
        HashFunction.MIXED,
        Optional.of(spread));
  }

  /** With the default hash of keys. */
  public RingOptions(
      String name,
      int replicationFactor,
      boolean zoneAware,
      Duration heartbeatTimeout,
      boolean learnsTimeouts) {
    this(name, replicationFactor, zoneAware, heartbeatTimeout, learnsTimeouts, HashFunction.FNV1A);
  }

  /** With the same timeout for all instances. */
  public RingOptions(
      String name, int replicationFactor, boolean zoneAware, Duration heartbeatTimeout) {
    this(name, replicationFactor, zoneAware, heartbeatTimeout, false);
  }

  public RingOptions withKeyHash(HashFunction hash) {
    return new RingOptions(
        name, replicationFactor, zoneAware, heartbeatTimeout, learnsTimeouts, hash, spread);
  }

  public RingOptions withZoneAwareness(boolean enabled) {
    return new RingOptions(
        name, replicationFactor, enabled, heartbeatTimeout, learnsTimeouts, keyHash, spread);
  }

  public RingOptions withReplicationFactor(int replicas) {
    return new RingOptions(
        name, replicas, zoneAware, heartbeatTimeout, learnsTimeouts, keyHash, spread);
  }

  /** Whether processes register in this ring, and not daemons. */
  public boolean isOfApplications() {
    return spread.isPresent();
  }

  /** Whether instances have their host in place of a zone. */
  public boolean hostsAreZones() {
    return spread.equals(Optional.of(Spread.HOSTS));
  }

  /** How many instances must be able to serve a key, if {@code found} are responsible for it. */
  int quorum(int found) {
    return Math.max(replicationFactor, found) / 2 + 1;
  }
}
