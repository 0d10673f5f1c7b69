package io.ringdaemon;

import io.ringdaemon.time.Loop;
import io.ringdaemon.time.World;
import io.ringdaemon.time.internal.WorkQueue;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.PriorityQueue;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A loop in virtual time for objects that also use real sockets or threads, which {@link
 * io.ringdaemon.time.VirtualTime} can't wait for. The thread of the test runs its tasks. Time
 * passes only when the next task is a timer. While there is none, an answer from another thread is
 * waited for, however long that takes.
 */
public final class SteppedLoop implements Loop, WorkQueue.Owner {
  private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");
  private static final long POLL_MILLIS = 10;
  private static final long LIMIT_NANOS = TimeUnit.SECONDS.toNanos(30);

  private record Task(
      long at, long order, Runnable work, AtomicBoolean cancelled, boolean isDeadline)
      implements Comparable<Task> {
    @Override
    public int compareTo(Task other) {
      int byTime = Long.compare(at, other.at);
      return byTime != 0 ? byTime : Long.compare(order, other.order);
    }
  }

  private final PriorityQueue<Task> tasks = new PriorityQueue<>(); // guarded by this
  private final World world =
      new World(() -> START.plusNanos(nanoTime()), this, new SplittableRandom(1));
  private final WorkQueue work = new WorkQueue(this);
  private final Duration minDeadline;
  private long now;
  private long order;
  private volatile @Nullable Thread inside;

  public SteppedLoop() {
    this(ChronoUnit.FOREVER.getDuration());
  }

  /**
   * Timers of at least {@code minDeadline} are deadlines. They don't move the time by themselves,
   * because they would always come before the answer of another thread.
   */
  public SteppedLoop(Duration minDeadline) {
    this.minDeadline = minDeadline;
  }

  public World world() {
    return world;
  }

  @Override
  public WorkQueue workQueue() {
    return work;
  }

  @Override
  public boolean inside() {
    return Thread.currentThread() == inside;
  }

  @Override
  public synchronized long nanoTime() {
    return now;
  }

  @Override
  public void execute(Runnable task) {
    after(Duration.ZERO, task);
  }

  @Override
  public synchronized Timer after(Duration delay, Runnable task) {
    AtomicBoolean cancelled = new AtomicBoolean();
    tasks.add(
        new Task(
            now + Math.max(0, delay.toNanos()),
            order++,
            task,
            cancelled,
            delay.compareTo(minDeadline) >= 0));
    notifyAll();
    return () -> cancelled.set(true);
  }

  /** Time passes without any task being run, as if the process were suspended. */
  public synchronized void standStill(Duration duration) {
    now += duration.toNanos();
  }

  /** Runs tasks for {@code duration} of virtual time. There must always be something to do. */
  public void runFor(Duration duration) {
    long end = nanoTime() + duration.toNanos();
    until("time passes", () -> nanoTime() >= end);
  }

  /** Moves the time by exactly {@code duration}, and waits for no answer from another thread. */
  public void advance(Duration duration) {
    long end = nanoTime() + duration.toNanos();
    after(duration, () -> {});
    until("time passes", () -> !hasTaskBy(end));
  }

  /** Whether a deadline is set, and hasn't been cancelled. */
  public synchronized boolean hasDeadline() {
    return tasks.stream().anyMatch(it -> it.isDeadline && !it.cancelled.get());
  }

  private synchronized boolean hasTaskBy(long time) {
    return !tasks.isEmpty() && tasks.element().at <= time;
  }

  /** Runs tasks until {@code condition} holds. Fails after half a minute of real time. */
  public void until(String what, BooleanSupplier condition) {
    long end = System.nanoTime() + LIMIT_NANOS;
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() - end > 0) {
        throw new AssertionError("not within half a minute: " + what);
      }
      Task next = next();
      if (next != null && !next.cancelled.get()) {
        inside = Thread.currentThread();
        try {
          next.work.run();
        } finally {
          inside = null;
        }
      }
    }
  }

  /** The next task; null if there is none for a moment. */
  @SuppressWarnings("WaitNotInLoop") // its caller is one
  private synchronized @Nullable Task next() {
    try {
      if (tasks.stream().allMatch(it -> it.isDeadline && it.at > now)) {
        wait(POLL_MILLIS);
        return null;
      }
    } catch (InterruptedException stopped) {
      throw new AssertionError("interrupted", stopped);
    }
    Task next = tasks.poll();
    if (next != null) {
      now = Math.max(now, next.at);
    }
    return next;
  }
}
