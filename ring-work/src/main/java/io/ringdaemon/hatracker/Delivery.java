package io.ringdaemon.hatracker;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * How the latest request with a cluster's samples for the receiver has ended. Times are elapsed
 * nanoseconds.
 *
 * @param failingFor from the first of the failures since the last success to this one; zero after a
 *     success
 * @param validUntil after this time it says nothing about the present
 * @param isOwn whether this node has sent the request, rather than heard of it
 */
record Delivery(long endedAt, boolean failed, Duration failingFor, long validUntil, boolean isOwn) {
  /** Outlasts the longest pause of a sender between two attempts. */
  private static final long VALID = Duration.ofMinutes(5).toNanos();

  /** Each report of the same request arrives with another delay, and so with another time. */
  private static final long MAX_DELAY = Duration.ofSeconds(1).toNanos();

  /** A request of this node has ended. */
  static Delivery own(@Nullable Delivery before, boolean failed, long nanos) {
    Duration failingFor =
        failed && before != null && before.failed && before.isValid(nanos)
            ? before.failingFor.plusNanos(Math.max(0, nanos - before.endedAt))
            : Duration.ZERO;
    return new Delivery(nanos, failed, failingFor, nanos + VALID, true);
  }

  /**
   * Another node's report, or {@code before} if that is later.
   *
   * @param validUntil when the next report is overdue
   */
  static Delivery heard(
      @Nullable Delivery before, long endedAt, Duration failingFor, long validUntil) {
    return before != null && before.endedAt - endedAt > (before.isOwn ? 0 : MAX_DELAY)
        ? before
        : new Delivery(endedAt, failingFor.isPositive(), failingFor, validUntil, false);
  }

  boolean isValid(long nanos) {
    return validUntil - nanos > 0;
  }
}
