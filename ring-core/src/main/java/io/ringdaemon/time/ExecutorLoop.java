package io.ringdaemon.time;

import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A loop on the caller's executor, for programs that use ring-core without the daemon
 * (docs/examples/Elect.java). Logs the exceptions of tasks.
 *
 * <p><b>Threading:</b> see {@link Loop}.
 */
public final class ExecutorLoop implements Loop {
  private static final System.Logger LOG = System.getLogger(ExecutorLoop.class.getName());

  private final ScheduledExecutorService executor;
  private volatile @Nullable Thread running;

  /** {@code executor} has exactly one thread. */
  public ExecutorLoop(ScheduledExecutorService executor) {
    this.executor = executor;
  }

  @Override
  public boolean inside() {
    return Thread.currentThread().equals(running);
  }

  @Override
  public long nanoTime() {
    return System.nanoTime();
  }

  @Override
  public void execute(Runnable task) {
    executor.execute(() -> run(task));
  }

  @Override
  public Timer after(Duration delay, Runnable task) {
    var planned = executor.schedule(() -> run(task), delay.toNanos(), TimeUnit.NANOSECONDS);
    return () -> planned.cancel(false);
  }

  private void run(Runnable task) {
    running = Thread.currentThread();
    try {
      task.run();
    } catch (RuntimeException failed) {
      // The last tasks of a loop that was shut down can't add others, which is no fault.
      if (!(failed instanceof RejectedExecutionException && executor.isShutdown())) {
        LOG.log(Level.ERROR, "A task of the loop has failed.", failed);
      }
    } finally {
      running = null;
    }
  }
}
