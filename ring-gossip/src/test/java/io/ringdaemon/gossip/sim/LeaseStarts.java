package io.ringdaemon.gossip.sim;

import io.ringdaemon.election.Majority;
import java.time.Duration;

/** <b>Invariant:</b> no leader has let a lease count from later than a later leader assumes. */
final class LeaseStarts {
  /** Clocks that differ by 1 % are allowed for until then. Afterwards they shorten any lease. */
  private static final Duration MAX_CHECKED_AGE = Duration.ofSeconds(15);

  private long epoch;
  private long latest = Long.MIN_VALUE; // start of a lease, by the true time
  private long earlier = Long.MIN_VALUE; // the same before this epoch

  /** A node holds these votes, and would confirm a lease with this cut. */
  void onLeading(Majority votes, Duration cut, long now) {
    if (votes.epoch() != epoch) {
      epoch = votes.epoch();
      earlier = latest;
    }
    Duration age = votes.inheritedLeaseAge(epoch);
    if (now - age.toNanos() < earlier && age.compareTo(MAX_CHECKED_AGE) < 0) {
      throw new AssertionError(
          "the leader takes leases for %s old, but one is only %s old"
              .formatted(age, Duration.ofNanos(now - earlier)));
    }
    latest = Math.max(latest, now - cut.toNanos());
  }
}
