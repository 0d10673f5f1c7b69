package io.ringdaemon.daemon.console;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;

/** Stands still until the command or the test pauses, and a pause takes no real time. */
public final class ManualTicker extends PatientTicker {
  private final AtomicLong nanos = new AtomicLong();

  @Override
  public long nanoTime() {
    return nanos.get();
  }

  @Override
  public void pause(Duration time) {
    nanos.addAndGet(Math.max(0, time.toNanos()));
  }

  /** The sum of all pauses. */
  public Duration elapsed() {
    return since(0);
  }
}
