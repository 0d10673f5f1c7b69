package io.ringdaemon.web.http;

import java.time.Duration;
import java.util.concurrent.Executor;

/** Elapsed time for the code that answers requests. It is virtual in a simulation. Any thread. */
public interface Timers {
  long nanoTime();

  /** Runs each task {@code delay} after it was submitted. The tasks must not block. */
  Executor after(Duration delay);
}
