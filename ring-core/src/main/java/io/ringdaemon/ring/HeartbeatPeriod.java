package io.ringdaemon.ring;

import java.time.Duration;
import java.util.Arrays;

/**
 * Learns how often an instance of another program sends heartbeats, from those that arrive, because
 * its entry doesn't say so (docs/dev/reference/rings.md, "Heartbeats").
 *
 * <p><b>Threading:</b> confined to the loop. <b>Bounds:</b> {@value #GAPS} gaps.
 */
final class HeartbeatPeriod {
  private static final int GAPS = 4;

  /** An instance may miss so many heartbeats. Mimir's defaults have the same ratio. */
  private static final int MAX_MISSED = 4;

  /** While the period isn't known. */
  private static final long LONG_TIMEOUT = Duration.ofMinutes(10).toNanos();

  private final long[] gaps = new long[GAPS]; // the last ones, in any order
  private int count; // of gaps since the start
  private boolean started;
  private long last; // when the last heartbeat arrived

  /** A heartbeat has arrived. Gaps that began before {@code missedUntil} don't count. */
  void heartbeat(long nanos, long missedUntil) {
    if (started && last - missedUntil >= 0) {
      gaps[count++ % GAPS] = nanos - last;
    }
    started = true;
    last = nanos;
  }

  /** The instance may have restarted with another period. */
  void startAgain() {
    started = false;
    count = 0;
  }

  /** How old a heartbeat may be, at least {@code shortest}. */
  long timeout(long shortest) {
    return count < GAPS
        ? Math.max(shortest, LONG_TIMEOUT)
        : Math.max(shortest, MAX_MISSED * Arrays.stream(gaps).max().orElseThrow());
  }
}
