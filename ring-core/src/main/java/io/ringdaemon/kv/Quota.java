package io.ringdaemon.kv;

import io.ringdaemon.internal.Heap;
import java.time.Duration;
import java.time.temporal.ChronoUnit;

/**
 * The room that a kind of value has in gossip. Each quota is counted by itself, so values that any
 * worker can create never crowd out those of the cluster.
 */
public enum Quota {
  /** Rings of daemons, leaders, locks and the like. */
  CLUSTER(4, ChronoUnit.FOREVER.getDuration(), Integer.MAX_VALUE),

  /** Rings of applications. Their instances come and go often, so tombstones are dropped sooner. */
  APPLICATIONS(8, Duration.ofHours(1), 10_000),

  /**
   * Jobs, pools and elections, which their leader limits. At those limits they would leave no room
   * for a new host in {@link #CLUSTER}.
   */
  TABLES(2, ChronoUnit.FOREVER.getDuration(), Integer.MAX_VALUE);

  public static final int MAX_KEYS = 1_000;

  private final int heapDivisor;
  private final Duration maxTombstoneAge;
  private final int maxTombstones;

  Quota(int heapDivisor, Duration maxTombstoneAge, int maxTombstones) {
    this.heapDivisor = heapDivisor;
    this.maxTombstoneAge = maxTombstoneAge;
    this.maxTombstones = maxTombstones;
  }

  /** How much memory all values of this quota may take together. */
  public long maxBytes() {
    return Heap.FOR_LIMITS / heapDivisor;
  }

  /**
   * Up to how much memory gossip accepts new entries. Registrations are accepted until their
   * instances alone take {@link #maxBytes}, so gossip needs further room for their tombstones.
   */
  public long maxBytesWithTombstones() {
    return this == APPLICATIONS ? maxBytes() + maxBytes() / 2 : maxBytes();
  }

  /** How many tombstones all values of this quota keep together. The oldest are dropped. */
  public int maxTombstones() {
    return maxTombstones;
  }

  /** How long tombstones are kept if the configuration says {@code retention}. */
  public Duration tombstoneAge(Duration retention) {
    return retention.compareTo(maxTombstoneAge) < 0 ? retention : maxTombstoneAge;
  }
}
