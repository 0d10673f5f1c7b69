package io.ringdaemon.daemon.local;

import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeoutException;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The threads, waits, timeouts and random numbers of all code that runs beside a daemon's loop. In
 * a simulation they follow virtual time and a seed, so that code must not use those of the JDK.
 *
 * <p><b>Threading:</b> any thread.
 */
public interface Threads {
  /**
   * One thread, which exists only while it has work, and doesn't keep the process alive. An
   * exception of a task that nobody waits for is reported as an internal error.
   */
  ScheduledExecutorService start(String name);

  /** Gives each task a thread of its own, so that one that blocks delays no other. */
  Executor each(String name);

  /** Runs a task that doesn't block after {@code delay}, unless the result is cancelled. */
  Future<?> after(Duration delay, Runnable task);

  /** Waits until the stage has completed in any way. Not on the loop. */
  void awaitEnd(CompletableFuture<?> stage) throws InterruptedException;

  /** Elapsed time, as that of the loop. */
  long nanoTime();

  /** For IDs that nobody may guess, and for jitter. */
  RandomGenerator chance();

  /**
   * Waits for the result, even if interrupted, and throws what the stage failed with. Not on the
   * loop.
   */
  default <T> T await(CompletionStage<T> stage) {
    CompletableFuture<T> result = stage.toCompletableFuture();
    try {
      awaitEnd(result);
    } catch (InterruptedException later) {
      Thread.currentThread().interrupt();
    }
    try {
      return result.join();
    } catch (CompletionException failed) {
      throw failed.getCause() instanceof RuntimeException why ? why : failed;
    }
  }

  /** Not on the loop. */
  default void sleep(Duration time) throws InterruptedException {
    awaitEnd(orDefault(new CompletableFuture<>(), true, time));
  }

  /** Fails {@code stage} with a {@link TimeoutException} after {@code limit}, and returns it. */
  default <T> CompletableFuture<T> orFail(CompletableFuture<T> stage, Duration limit) {
    return onTimeout(stage, limit, () -> stage.completeExceptionally(new TimeoutException()));
  }

  /** Completes {@code stage} with {@code value} after {@code limit}, and returns it. */
  default <T> CompletableFuture<T> orDefault(
      CompletableFuture<T> stage, @Nullable T value, Duration limit) {
    return onTimeout(stage, limit, () -> stage.complete(value));
  }

  private <T> CompletableFuture<T> onTimeout(
      CompletableFuture<T> stage, Duration limit, Runnable action) {
    if (!stage.isDone()) {
      Future<?> timer = after(limit, action);
      var _ = stage.whenComplete((result, failure) -> timer.cancel(false));
    }
    return stage;
  }

  /** A random UUID, of version 4. */
  default String uuid() {
    long high = (chance().nextLong() & ~0xf000L) | 0x4000L;
    return new UUID(high, (chance().nextLong() >>> 2) | Long.MIN_VALUE).toString();
  }
}
