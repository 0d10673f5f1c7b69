package io.ringdaemon.time.internal;

import io.ringdaemon.time.Loop;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;

/**
 * Runs tasks in their order, and after each 30 ms of them lets the loop do its other work. It is
 * for tasks that come in hundreds: in the loop's own queue, a leader's ticks and votes would wait
 * behind all of them.
 *
 * <p><b>Threading:</b> confined to the loop. <b>Bounds:</b> {@code maxWaiting} tasks. Beyond that,
 * the oldest runs even during a break.
 */
public final class SlicedWork {
  private static final long SLICE = Duration.ofMillis(30).toNanos();

  private final Loop loop;
  private final int maxWaiting;
  private final Queue<Runnable> waiting = new ArrayDeque<>();
  private long spent; // nanoseconds since the last break
  private boolean isRunning;
  private boolean isOnBreak;

  /** For tasks whose number the caller bounds. */
  public SlicedWork(Loop loop) {
    this(loop, Integer.MAX_VALUE);
  }

  public SlicedWork(Loop loop, int maxWaiting) {
    this.loop = loop;
    this.maxWaiting = maxWaiting;
  }

  /** The task may have run when this returns. */
  public void run(Runnable task) {
    waiting.add(task);
    if (!isRunning) {
      runSlice();
    }
  }

  public boolean isEmpty() {
    return waiting.isEmpty();
  }

  private void runSlice() {
    isRunning = true;
    try {
      while (waiting.size() > (spent < SLICE ? 0 : maxWaiting)) {
        long began = loop.nanoTime();
        waiting.remove().run();
        spent += loop.nanoTime() - began;
      }
    } finally {
      isRunning = false;
      if (!waiting.isEmpty() && !isOnBreak) {
        isOnBreak = true;
        loop.after(Duration.ZERO, this::endBreak); // unlike a task, it follows due timers
      }
    }
  }

  private void endBreak() {
    isOnBreak = false;
    spent = 0;
    runSlice();
  }
}
