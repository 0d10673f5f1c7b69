package io.ringdaemon.ring;

import io.ringdaemon.token.HashFunction;
import java.time.Duration;

/**
 * The settings of a ring that lookups depend on.
 *
 * @param zoneAware whether each zone has one replica of a key
 * @param heartbeatTimeout an instance with an older heartbeat is unhealthy
 * @param learnsTimeouts whether instances of other programs have longer timeouts if they send
 *     heartbeats less often
 * @param keyHash maps text keys to the circle
 */
public record RingOptions(
    String name,
    int replicationFactor,
    boolean zoneAware,
    Duration heartbeatTimeout,
    boolean learnsTimeouts,
    HashFunction keyHash) {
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
        name, replicationFactor, zoneAware, heartbeatTimeout, learnsTimeouts, hash);
  }

  /** How many instances must be able to serve a key, if {@code found} are responsible for it. */
  int quorum(int found) {
    return Math.max(replicationFactor, found) / 2 + 1;
  }
}
