package io.ringdaemon.client;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Lets the threads of one client wait for each other. Whoever changes what a condition reads calls
 * {@link #wakeAll}. Conditions read only volatile fields, and take no locks.
 */
final class Signal {
  /** Longer than any process runs, but short enough to count in nanoseconds. */
  static final Duration FOREVER = Duration.ofDays(100 * 365);

  synchronized void wakeAll() {
    notifyAll();
  }

  /** Waits until {@code condition} holds, but at most {@code limit}; returns whether it holds. */
  synchronized boolean await(BooleanSupplier condition, Duration limit)
      throws InterruptedException {
    long began = System.nanoTime();
    long nanos = Math.max(0, TimeUnit.NANOSECONDS.convert(limit));
    while (!condition.getAsBoolean()) {
      long left = nanos - (System.nanoTime() - began);
      if (left <= 0) {
        return false;
      }
      TimeUnit.NANOSECONDS.timedWait(this, left);
    }
    return true;
  }
}
