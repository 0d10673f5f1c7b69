package io.ringdaemon.election;

import io.ringdaemon.election.LeaderRecord.Claim;
import io.ringdaemon.ring.Instance;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Observes the holder of the current claim: when it was last healthy, for {@code take_over_delay},
 * and whether it still has the store's lock. A free lock shows that a leader is gone long before
 * its last heartbeat is too old.
 *
 * <p>The next candidate checks the lock once a second, and each one behind it half as often as the
 * one before, so that a ring sends its store two requests a second at most. If the lock stays free,
 * each candidate has {@link #TIME_TO_ACQUIRE} to take it before the next one does. Pure, confined
 * to the loop.
 */
final class LeaderMonitor {
  private static final Duration CHECK_LOCK = Duration.ofSeconds(1);
  private static final Duration TIME_TO_ACQUIRE = Duration.ofSeconds(2);

  private final Eligibility eligibility;

  /** The fields below are about this claim, except for the time of the last lock check. */
  private Optional<Claim> held = Optional.empty();

  private long lastHealthy; // or when the claim arrived, or when the lock was found free
  private boolean seenHealthy;
  private boolean left;
  private boolean lockFree;
  private Optional<String> successor = Optional.empty(); // should take the free lock
  private long successorSince;

  private Optional<Long> lastLockCheck = Optional.empty();

  LeaderMonitor(Eligibility eligibility) {
    this.eligibility = eligibility;
  }

  /** Must be called when the view or the record has changed, and regularly. */
  void observe(ElectionView view) {
    if (!view.held().equals(held)) {
      held = view.held();
      lastHealthy = view.nanoTime();
      seenHealthy = false;
      left = false;
      lockFree = false;
      successor = Optional.empty();
    }
    if (!lockFree && held.filter(view::leads).isPresent()) {
      lastHealthy = view.nanoTime();
      seenHealthy = true;
    }
    left |= held.filter(view::leaving).isPresent();
  }

  /** Whether the holder has lost its lock, and so its lead, however healthy it looks. */
  boolean lockFree() {
    return lockFree;
  }

  void onLockFree() {
    lockFree = true;
  }

  void onLockHeld() {
    lockFree = false;
    successor = Optional.empty();
  }

  /**
   * Whether this node has never seen the holder healthy since the claim arrived. After a partition
   * heals, claims arrive seconds before their holders are seen alive again.
   */
  boolean neverSeen() {
    return !seenHealthy && !left;
  }

  /** Whether {@code take_over_delay} is over, or the holder left by itself. */
  boolean mayBeReplaced(Duration delay, ElectionView view) {
    return left || held.isEmpty() || view.nanoTime() - lastHealthy >= delay.toNanos();
  }

  /** The claim whose lock must be checked now. */
  Optional<Claim> lockToCheck(ElectionView view) {
    long elapsed = lastLockCheck.map(last -> view.nanoTime() - last).orElse(Long.MAX_VALUE);
    if (held.isEmpty() || elapsed < CHECK_LOCK.toNanos()) {
      return Optional.empty();
    }
    OptionalInt ahead = eligibility.placeBehind(held.get().instanceId(), view);
    if (ahead.isEmpty() || (!lockFree && elapsed < CHECK_LOCK.toNanos() << ahead.getAsInt())) {
      return Optional.empty();
    }
    lastLockCheck = Optional.of(view.nanoTime());
    return held;
  }

  /** The instance that should have taken the free lock by now. */
  Optional<Instance> overdueSuccessor(ElectionView view) {
    Optional<Instance> next = eligibility.chosen(view);
    Optional<String> id = next.map(Instance::id);
    if (!id.equals(successor)) {
      successor = id;
      successorSince = view.nanoTime();
    }
    return view.nanoTime() - successorSince >= TIME_TO_ACQUIRE.toNanos() ? next : Optional.empty();
  }
}
