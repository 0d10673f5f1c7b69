package io.ringdaemon.time.internal;

import io.ringdaemon.time.Loop;
import java.time.Duration;

/** Sets timers, and tells from their lateness whether the host is busy. Confined to the loop. */
public final class BusyWatch {
  private static final long MAX_LATENESS = Duration.ofMillis(20).toNanos();
  private static final long BUSY_TIME = Duration.ofMinutes(1).toNanos();

  private final Loop loop;
  private long busyUntil;

  public BusyWatch(Loop loop) {
    this.loop = loop;
    this.busyUntil = loop.nanoTime();
  }

  /** As {@link Loop#after}. */
  public Loop.Timer after(Duration delay, Runnable task) {
    long due = loop.nanoTime() + delay.toNanos();
    return loop.after(
        delay,
        () -> {
          if (loop.nanoTime() - due > MAX_LATENESS) {
            busyUntil = loop.nanoTime() + BUSY_TIME;
          }
          task.run();
        });
  }

  /** Whether one of these timers was late within the last minute. */
  public boolean isBusy() {
    return busyUntil - loop.nanoTime() > 0;
  }
}
