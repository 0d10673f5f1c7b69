package io.ringdaemon.kv;

import java.time.Duration;
import java.time.temporal.ChronoUnit;

/**
 * The room that a kind of value has in gossip. Each quota is counted by itself, so values that any
 * worker can create never crowd out those of the cluster.
 */
public enum Quota {
  /** Rings of daemons, leaders, locks, jobs and the like. */
  CLUSTER(4, ChronoUnit.FOREVER.getDuration()),

  /** Rings of applications. Their instances come and go often, so tombstones are dropped sooner. */
  APPLICATIONS(8, Duration.ofHours(1));

  public static final int MAX_KEYS = 1_000;

  private final int heapDivisor;
  private final Duration maxTombstoneAge;

  Quota(int heapDivisor, Duration maxTombstoneAge) {
    this.heapDivisor = heapDivisor;
    this.maxTombstoneAge = maxTombstoneAge;
  }

  /** How much memory all values of this quota may take together. */
  public long maxBytes() {
    return Runtime.getRuntime().maxMemory() / heapDivisor;
  }

  /** How long tombstones are kept if the configuration says {@code retention}. */
  public Duration tombstoneAge(Duration retention) {
    return retention.compareTo(maxTombstoneAge) < 0 ? retention : maxTombstoneAge;
  }
}
