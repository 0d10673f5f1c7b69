package io.ringdaemon.client;

import java.util.function.LongSupplier;

/**
 * Elapsed time that includes the time for which the host was suspended. {@link System#nanoTime}
 * stands still then, but the wall clock doesn't. So a jump of the wall clock counts as time that
 * has passed. At worst that ends a lease early. Any thread.
 */
final class LeaseClock {
  /** Smaller differences between two readings are noise. */
  private static final long MIN_JUMP = 500;

  private final LongSupplier nanos;
  private final LongSupplier wallMillis;
  private final long start;
  private long offset; // of the wall clock, at the last reading
  private long jumped;

  LeaseClock(LongSupplier nanos, LongSupplier wallMillis) {
    this.nanos = nanos;
    this.wallMillis = wallMillis;
    this.start = nanos.getAsLong();
    this.offset = wallMillis.getAsLong();
  }

  /** Starts at 0. */
  synchronized long millis() {
    long wall = wallMillis.getAsLong();
    long elapsed = (nanos.getAsLong() - start) / 1_000_000;
    long jump = wall - elapsed - offset;
    jumped += jump >= MIN_JUMP ? jump : 0;
    offset += jump;
    return elapsed + jumped;
  }
}
