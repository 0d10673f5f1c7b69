package io.ringdaemon.daemon.local;

import java.security.SecureRandom;
import java.time.Duration;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;

/** The threads of this process. */
public final class RealThreads implements Threads {
  public static final Threads INSTANCE = new RealThreads();

  private static final long IDLE_SECONDS = 10;

  /** Loaded on first use, because most commands needn't pay for it. */
  private static final class Chance {
    private static final SecureRandom RANDOM = new SecureRandom();
  }

  private final ScheduledExecutorService timers = start("timers");

  private RealThreads() {}

  @Override
  public ScheduledExecutorService start(String name) {
    var thread =
        new ScheduledThreadPoolExecutor(1, task -> Background.thread(name, task)) {
          @Override
          public void execute(Runnable task) {
            super.execute(guarded(name, task));
          }
        };
    thread.setRemoveOnCancelPolicy(true);
    thread.setKeepAliveTime(IDLE_SECONDS, TimeUnit.SECONDS);
    thread.allowCoreThreadTimeOut(true);
    return thread;
  }

  @Override
  public Executor each(String name) {
    return task -> Background.thread(name, guarded(name, task)).start();
  }

  private static Runnable guarded(String thread, Runnable task) {
    return TaskFailures.OFF_THE_LOOP.guarded("a task of the thread " + thread, task);
  }

  @Override
  public Future<?> after(Duration delay, Runnable task) {
    return timers.schedule(guarded("timers", task), delay.toNanos(), TimeUnit.NANOSECONDS);
  }

  @Override
  public void awaitEnd(CompletableFuture<?> stage) throws InterruptedException {
    try {
      stage.get();
    } catch (ExecutionException | CancellationException ended) {
      // the caller looks at the stage
    }
  }

  @Override
  public long nanoTime() {
    return System.nanoTime();
  }

  @Override
  public RandomGenerator chance() {
    return Chance.RANDOM;
  }
}
