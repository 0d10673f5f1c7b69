package io.ringdaemon.election;

import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Ring;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Moves the lead away from a leader that refuses changes because of its disk. It announces that,
 * the others test their disks, and it gives way once one of them has passed. So if all disks are
 * full it keeps the lead, and running work keeps its leases.
 *
 * <p>Pure: elapsed nanoseconds are passed in.
 */
final class DiskHandOver {
  /** In an instance's {@code versions}: "disk" in ASCII. */
  static final long COMPONENT = 0x6469736bL;

  private static final long FAILING = 1;
  private static final long PASSED = 2;

  /** By then a test of its own disk has failed too, which keeps the node from leading. */
  private static final Duration AFTER_FAILURE = EpochKeeper.CHECK_TIMEOUT.plusSeconds(15);

  private @Nullable Ring seen;
  private @Nullable Long failedAt;
  private boolean wantsTests; // an instance announces that its disk fails
  private boolean hasPassed; // its latest test since then

  /** This node has refused a change, because it couldn't write it. */
  void onFailure(long now) {
    failedAt = now;
  }

  private boolean isFailing(long now) {
    return failedAt != null && now - failedAt < AFTER_FAILURE.toNanos();
  }

  /** Returns whether the disk should be tested at once. */
  @SuppressWarnings("ReferenceEquality") // a ring at rest costs nothing
  boolean onRing(Ring ring) {
    if (ring == seen) {
      return false;
    }
    seen = ring;
    boolean before = wantsTests;
    wantsTests = ring.instances().stream().anyMatch(it -> says(it, FAILING));
    hasPassed &= wantsTests;
    return wantsTests && !before;
  }

  boolean wantsTests() {
    return wantsTests;
  }

  void onTest(boolean passed) {
    hasPassed = passed && wantsTests;
  }

  /** The value of {@link #COMPONENT}. */
  long announcement(long now) {
    return isFailing(now) ? FAILING : hasPassed ? PASSED : 0;
  }

  Optional<Obstacle> obstacle(Ring ring, long now) {
    return isFailing(now)
            && ring.instances().stream()
                .anyMatch(it -> says(it, PASSED) && Electorate.isCandidate(it))
        ? Optional.of(
            new Obstacle(Obstacle.Kind.EPOCH_UNWRITABLE, "changes can't be written to data_dir"))
        : Optional.empty();
  }

  private static boolean says(Instance instance, long value) {
    return instance.desc().versions().getOrDefault(COMPONENT, 0L) == value
        && !instance.health().down();
  }
}
