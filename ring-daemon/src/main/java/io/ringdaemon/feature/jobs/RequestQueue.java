package io.ringdaemon.feature.jobs;

import io.ringdaemon.time.Loop;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;

/**
 * Runs clients' requests on the loop in their order, and lets its other work in between. Hundreds
 * of cron jobs can be due in the same second. In the loop's own queue, a leader's ticks and votes
 * would wait behind all of them.
 *
 * <p><b>Threading:</b> {@link #execute} may be called from any thread. <b>Bounds:</b> the requests
 * that the HTTP server has accepted.
 */
final class RequestQueue implements Executor {
  private static final long MAX_SLICE = Duration.ofMillis(20).toNanos();

  private final Loop loop;
  private final Queue<Runnable> waiting = new ArrayDeque<>(); // if it has any, a slice is planned

  RequestQueue(Loop loop) {
    this.loop = loop;
  }

  @Override
  public void execute(Runnable request) {
    loop.execute(
        () -> {
          waiting.add(request);
          if (waiting.size() == 1) {
            loop.execute(this::runSlice);
          }
        });
  }

  private void runSlice() {
    long began = loop.nanoTime();
    try {
      do {
        waiting.remove().run();
      } while (!waiting.isEmpty() && loop.nanoTime() - began < MAX_SLICE);
    } finally {
      if (!waiting.isEmpty()) {
        loop.after(Duration.ZERO, this::runSlice); // unlike a task, it follows due timers
      }
    }
  }
}
