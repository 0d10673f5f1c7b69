package io.ringdaemon;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.time.Duration;
import java.util.NavigableMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.locks.LockSupport;

/**
 * Measures whether the machine has stalled, which is the only reason to repeat a failed attempt.
 *
 * <p>A thread sleeps and computes in turns, each for a fixed time, and notes how much longer that
 * takes. So it notices pauses of the machine or of this JVM, and queues for the processors. A
 * program that is slow by itself is no stall.
 */
public final class Stalls implements AutoCloseable {
  public static final int MAX_ATTEMPTS = 5;

  /** The probe loses this in a second when work takes more than twice its usual time. */
  private static final Duration STALL = Duration.ofMillis(100);

  private static final long SLEEP = Duration.ofMillis(50).toNanos();
  private static final long WORK = Duration.ofMillis(5).toNanos();
  private static final long SECOND = Duration.ofSeconds(1).toNanos();

  private final ThreadMXBean threads = ManagementFactory.getThreadMXBean();

  /** The nanoseconds that were lost since the start, by the time at which each turn has ended. */
  private final NavigableMap<Long, Long> lost = new ConcurrentSkipListMap<>();

  private final Thread probe = new Thread(this::measure, "stalls");

  /** Makes assertions. */
  public interface Attempt {
    void run() throws Exception;
  }

  /** Measures until it is closed. */
  public Stalls() {
    lost.put(System.nanoTime(), 0L);
    probe.setDaemon(true);
    probe.start();
  }

  /** Repeats an attempt whose assertion has failed while the machine stalled, a few times. */
  public static void repeatIfStalled(Attempt attempt) {
    var unused =
        callAgainIfStalled(
            () -> {
              attempt.run();
              return true;
            });
  }

  /** The same for an attempt with a result. */
  public static <T> T callAgainIfStalled(Callable<T> attempt) {
    return callAgainAfter(STALL, attempt);
  }

  static <T> T callAgainAfter(Duration minStall, Callable<T> attempt) {
    try (Stalls stalls = new Stalls()) {
      for (int number = 1; ; number++) {
        long began = System.nanoTime();
        try {
          return attempt.call();
        } catch (AssertionError failure) {
          Duration stall = stalls.longestSince(began);
          String report =
              "Attempt %d failed. Longest stall: %d ms. %s"
                  .formatted(number, stall.toMillis(), failure.getMessage());
          if (stall.compareTo(minStall) < 0 || number == MAX_ATTEMPTS) {
            throw new AssertionError(report, failure);
          }
          System.out.println(report);
        } catch (RuntimeException failure) {
          throw failure;
        } catch (Exception failure) {
          throw new IllegalStateException(failure);
        }
      }
    }
  }

  /** The time that was lost in the worst second since {@code nanoTime}. */
  public Duration longestSince(long nanoTime) {
    long now = System.nanoTime();
    while (lost.lastKey() < now && probe.isAlive()) { // it may not have noted this stall yet
      LockSupport.parkNanos(WORK);
    }
    long longest = 0;
    for (var end : lost.tailMap(nanoTime).entrySet()) {
      var start = lost.floorEntry(Math.max(nanoTime, end.getKey() - SECOND));
      longest = Math.max(longest, end.getValue() - (start == null ? 0 : start.getValue()));
    }
    return Duration.ofNanos(longest);
  }

  private void measure() {
    while (!probe.isInterrupted()) {
      var last = lost.lastEntry();
      LockSupport.parkNanos(SLEEP);
      long done = threads.getCurrentThreadCpuTime() + WORK;
      while (threads.getCurrentThreadCpuTime() < done) {
        Thread.onSpinWait();
      }
      long now = System.nanoTime();
      lost.put(now, last.getValue() + Math.max(0, now - last.getKey() - SLEEP - WORK));
    }
  }

  @Override
  public void close() {
    probe.interrupt();
  }
}
