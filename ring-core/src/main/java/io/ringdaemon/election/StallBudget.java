package io.ringdaemon.election;

import io.ringdaemon.time.internal.SilenceClock;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Measures how long this process has stood still within the last {@link #WINDOW}, from the lateness
 * of the election's ticks. The longest stall is left out, so a single stall has no effect.
 *
 * <p>A stall that all hosts share must not move the lead, although they measure it a little
 * differently, and hear of each other late. Three rules see to that:
 *
 * <ul>
 *   <li>A leader hands over only to a STEADY daemon, which has used well under half of the budget.
 *   <li>It first runs for {@link #TIME_TO_ANNOUNCE}, in which the others announce their levels.
 *   <li>A daemon is STEADY again only {@link #RECOVERY} after it has stopped using that much. By
 *       then the leader is within its budget too.
 * </ul>
 *
 * <p>Patience multiplies the limits. Load often comes in bursts, so a daemon that has lost the lead
 * to its stalls <i>holds back</i>: it counts as over its budget until it has been steady for {@link
 * #HOLD_BACK}. Neither changes when operators are warned.
 *
 * <p>Pure: elapsed nanoseconds are passed in. <b>Bounds:</b> one entry for each late tick in the
 * window.
 */
final class StallBudget {
  static final Duration WINDOW = Duration.ofSeconds(30);
  static final Duration BUDGET = Duration.ofSeconds(4);

  static final Duration HOLD_BACK = Duration.ofMinutes(10);

  /** A stall can have cost a lead that ends this soon after it. */
  private static final Duration AFTER_STALL = Duration.ofSeconds(3);

  private static final Duration MAX_STEADY = Duration.ofMillis(1_500);
  private static final Duration TIME_TO_ANNOUNCE = Duration.ofMillis(1_500);
  private static final Duration RECOVERY = Duration.ofSeconds(5);

  /** A process that has just started is slow while it loads its code. */
  private static final Duration START = Duration.ofSeconds(5);

  private static final int MAX_NAMES = 5;

  /**
   * A <i>pause</i> is a stall that can cost the lead by itself. So many deserve a warning even
   * within the budget, if each follows the one before within the window.
   */
  private static final int MANY_PAUSES = 5;

  private record Stall(long endedAt, long length, boolean isPause) {}

  /** The level that follows from the stalls, with limits that are multiplied by a factor. */
  private static final class Scale {
    private final int factor;
    private StallLevel level = StallLevel.STEADY; // it falls only to STEADY
    private long unsteadyAt; // when it last was above MAX_STEADY

    Scale(int factor) {
      this.factor = factor;
    }

    boolean isOver(long used) {
      return used > BUDGET.toNanos() * factor;
    }

    void update(long used, long now) {
      if (used > MAX_STEADY.toNanos() * factor) {
        unsteadyAt = now;
        level =
            isOver(used) || level == StallLevel.OVER_BUDGET
                ? StallLevel.OVER_BUDGET
                : StallLevel.UNSTEADY;
      } else if (now - unsteadyAt >= RECOVERY.toNanos()) {
        level = StallLevel.STEADY;
      }
    }
  }

  private final Deque<Stall> stalls = new ArrayDeque<>();
  private final long startedAt;
  private final Scale forLead;
  private final Scale forWarning = new Scale(1);
  private long lastTick;
  private long lastPause;
  private int pauses; // in a row, up to MANY_PAUSES
  private long ranOverBudget; // without the stalls; 0 while it is within the budget
  private @Nullable Stall lastStall; // null once a lead has ended after it
  private @Nullable Long lostLeadAt; // to a stall, within its budget
  private @Nullable Long holdsBackSince;

  StallBudget(int patience, long now) {
    this.forLead = new Scale(patience);
    this.startedAt = now;
    this.lastTick = now;
  }

  /** Records a tick that should have come at {@code due}. Returns whether it has met a stall. */
  boolean onTick(long due, long now) {
    long late = now - due;
    boolean hasStalled =
        late > SilenceClock.TOLERANCE.toNanos() && due - startedAt > START.toNanos();
    boolean isPause = hasStalled && now - lastTick > DisruptionDetector.MAX_PAUSE.toNanos();
    if (hasStalled) {
      lastStall = new Stall(now, late, isPause);
      stalls.addLast(lastStall);
    }
    if (now - lastPause > WINDOW.toNanos()) {
      pauses = 0;
    }
    if (isPause) {
      pauses = Math.min(pauses + 1, MANY_PAUSES);
      lastPause = now;
    }
    while (!stalls.isEmpty() && now - stalls.getFirst().endedAt > WINDOW.toNanos()) {
      stalls.removeFirst();
    }
    update(Math.min(now, due) - lastTick, now);
    lastTick = now;
    return hasStalled;
  }

  private void update(long ran, long now) {
    long sum = 0;
    long longest = 0;
    for (Stall stall : stalls) {
      sum += stall.length;
      longest = Math.max(longest, stall.length);
    }
    long used = sum - longest;
    ranOverBudget = forLead.isOver(used) ? ranOverBudget + ran : 0;
    forLead.update(used, now);
    forWarning.update(used, now);
    if (holdsBackSince != null && forLead.level != StallLevel.STEADY) {
      holdsBackSince = now;
    } else if (holdsBackSince != null && now - holdsBackSince >= HOLD_BACK.toNanos()) {
      holdsBackSince = null;
    }
  }

  /**
   * This daemon has stepped down. A recent stall has cost it the lead if that was a pause, or if it
   * was replaced meanwhile. A hand-over or a resignation just after a short stall is no such loss.
   *
   * @param bySuspicion whether others replace a leader that they suspect, so that even a short
   *     stall can cost the lead. The second such loss within {@link #HOLD_BACK} counts.
   * @param isReplaced whether another daemon has claimed the lead
   */
  void onLeadEnded(boolean bySuspicion, boolean isReplaced, long now) {
    boolean isLostToStall =
        bySuspicion
            && lastStall != null
            && now - lastStall.endedAt < AFTER_STALL.toNanos()
            && (isReplaced || lastStall.isPause);
    lastStall = null;
    boolean isRepeated =
        isLostToStall && lostLeadAt != null && now - lostLeadAt < HOLD_BACK.toNanos();
    if (endsLead() || isRepeated) {
      holdsBackSince = now;
    }
    if (isLostToStall) {
      lostLeadAt = now;
    }
  }

  boolean holdsBack() {
    return holdsBackSince != null;
  }

  /** By the stalls of the last {@link #WINDOW}, whether or not this daemon holds back. */
  StallLevel level() {
    return forLead.level;
  }

  /** Whether operators should hear of this daemon's stalls. */
  boolean deservesWarning() {
    return forWarning.level == StallLevel.OVER_BUDGET || pauses == MANY_PAUSES;
  }

  /** Whether this daemon, if it leads, should hand over to a STEADY one. */
  boolean endsLead() {
    return ranOverBudget >= TIME_TO_ANNOUNCE.toNanos();
  }

  /** What to tell the operator about the instances that are over their budget. */
  static String alert(List<String> ids) {
    String names = String.join(", ", ids.subList(0, Math.min(ids.size(), MAX_NAMES)));
    return "Hosts that keep stalling: %s%s. They stood still for more than %d s within %d s, or again and again for a second, so a steadier host may get the lead. Look for swapping, a CPU limit or overload there. This ends after about %d s without stalls."
        .formatted(
            names,
            ids.size() > MAX_NAMES ? " and %d more".formatted(ids.size() - MAX_NAMES) : "",
            BUDGET.toSeconds(),
            WINDOW.toSeconds(),
            WINDOW.plus(RECOVERY).toSeconds());
  }
}
