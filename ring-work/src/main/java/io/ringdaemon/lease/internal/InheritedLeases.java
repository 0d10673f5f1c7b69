package io.ringdaemon.lease.internal;

import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.Set;

/**
 * The leases that a leader has found when it took over, and hasn't renewed since. It knows their
 * least age, so the time of its election counts towards their end.
 *
 * <p>Pure; times are elapsed milliseconds. <b>Bounds:</b> the leases of one takeover.
 */
public final class InheritedLeases<K> {
  /**
   * None of them ends this soon after a takeover. Holders that are alive can then report that they
   * have stopped, and aren't taken for lost.
   */
  private static final long TIME_TO_REPORT = 2_000;

  private Set<K> leases = new HashSet<>();
  private long takeover;
  private long ageAtTakeover;

  /** Replaces the leases of an earlier takeover. */
  public void onTakeover(Collection<K> found, Duration age, long now) {
    leases = new HashSet<>(found);
    takeover = now;
    ageAtTakeover = age.toMillis();
  }

  /** This leader may have confirmed the lease. */
  public void onRenewed(K lease) {
    leases.remove(lease);
  }

  /** Another leader may have confirmed any lease meanwhile. */
  public void clear() {
    leases.clear();
  }

  /** The least time since any leader has confirmed a lease; 0 if nothing is known about it. */
  public long age(K lease, long now) {
    boolean known = leases.contains(lease) && now - takeover >= TIME_TO_REPORT;
    return known ? ageAtTakeover + now - takeover : 0;
  }
}
