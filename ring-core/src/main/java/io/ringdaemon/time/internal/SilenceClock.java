package io.ringdaemon.time.internal;

import java.time.Duration;
import java.util.function.BooleanSupplier;

/**
 * The clock on which a leader measures the silence of holders: of sessions, leases and runs. It
 * stands still while nobody can renew anything here, which is during a lapse of the lead and while
 * the process is paused. It never runs faster than elapsed time, so no holder is replaced early.
 *
 * <p>Everything that limits how long somebody may go on working must use elapsed time instead.
 *
 * <p>Pure; times are milliseconds.
 */
public final class SilenceClock {
  /** A tick that is later than this has met a pause of the process. */
  public static final Duration TOLERANCE = Duration.ofMillis(100);

  private final BooleanSupplier isLapsed;
  private long time;
  private long readAt;
  private long runsUntil; // without another tick, the process counts as paused from then on

  public SilenceClock(BooleanSupplier isLapsed, long now) {
    this.isLapsed = isLapsed;
    this.time = now;
    this.readAt = now;
    this.runsUntil = now;
  }

  /** The process runs now, and its next tick is {@code due}. */
  public void onTick(long now, long due) {
    var _ = at(now);
    runsUntil = Math.max(runsUntil, due + TOLERANCE.toMillis());
  }

  /** What this clock shows at the current elapsed time. */
  public long at(long now) {
    if (now > readAt) {
      time += isLapsed.getAsBoolean() ? 0 : Math.max(0, Math.min(now, runsUntil) - readAt);
      readAt = now;
    }
    return time;
  }
}
