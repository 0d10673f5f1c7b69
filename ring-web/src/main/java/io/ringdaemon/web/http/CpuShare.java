package io.ringdaemon.web.http;

import java.time.Duration;

/**
 * Limits one kind of work for readers to a share of a core, after two seconds at full speed.
 * Otherwise many readers would take all cores, and the pauses of the garbage collector would grow
 * until votes are late. It counts elapsed time, so readers get less on a busy host. Any thread.
 */
public final class CpuShare {
  private static final long MAX_BURST = Duration.ofSeconds(2).toNanos();

  /** A step that takes longer has met a pause of the whole process. */
  private static final long MAX_STEP = Duration.ofMillis(250).toNanos();

  private final int divisor;
  private long credit; // in nanoseconds of elapsed time
  private long countedAt;

  /** With a {@code divisor} of 3, the work gets a third of a core. */
  public CpuShare(int divisor) {
    this.divisor = divisor;
    this.credit = divisor * MAX_BURST;
  }

  /**
   * A step of the work ran between these times. Returns the nanoseconds until the next may begin.
   */
  public synchronized long pauseAfter(long began, long now) {
    credit =
        Math.min(divisor * MAX_BURST, credit + Math.max(0, now - countedAt))
            - divisor * Math.min(MAX_STEP, now - began);
    countedAt = now;
    return Math.max(0, -credit);
  }
}
