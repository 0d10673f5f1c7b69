package io.ringdaemon;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.time.Duration;
import java.util.NavigableMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.LongStream;

/**
 * Measures whether the machine has stood still, which is the only excuse for a failed assertion.
 *
 * <p>A thread sleeps and computes in turns, each for a fixed time, and notes how late each turn
 * ends. So it notices pauses of the machine or of this JVM. A stall is the delay of one turn: the
 * many short delays of a machine that is merely busy don't add up to one.
 */
public final class Stalls implements AutoCloseable {
  public static final int MAX_ATTEMPTS = 3;

  private static final long SLEEP = Duration.ofMillis(50).toNanos();
  private static final long WORK = Duration.ofMillis(5).toNanos();

  private final ThreadMXBean threads = ManagementFactory.getThreadMXBean();

  /** The delay of each turn in nanoseconds, by the time at which it has ended. */
  private final NavigableMap<Long, Long> delays = new ConcurrentSkipListMap<>();

  private final Thread probe = new Thread(this::measure, "stalls");

  /** Makes assertions. */
  public interface Attempt {
    void run() throws Exception;
  }

  /** Measures until it is closed. */
  public Stalls() {
    if (System.getProperty("excluded.tags", "").contains("slow")) {
      throw new IllegalStateException(
          "No test of \"mvn verify\" may depend on the real clock. Give this one a clock that it controls, or tag it \"slow\".");
    }
    delays.put(System.nanoTime(), 0L);
    probe.setDaemon(true);
    probe.start();
  }

  /**
   * Repeats an attempt whose assertion has failed during a stall, and reports that to {@link
   * Repeats}. It never repeats after an exception or a failed {@link Safety#check}.
   *
   * @param minStall the shortest stall that can explain the failure: the time that the tested code
   *     has to spare
   */
  public static void repeatIfStalled(Duration minStall, Attempt attempt) {
    var _ =
        callAgainIfStalled(
            minStall,
            () -> {
              attempt.run();
              return true;
            });
  }

  /** The same for an attempt with a result. */
  public static <T> T callAgainIfStalled(Duration minStall, Callable<T> attempt) {
    try (Stalls stalls = new Stalls()) {
      for (int number = 1; ; number++) {
        long began = System.nanoTime();
        try {
          return attempt.call();
        } catch (AssertionError failure) {
          for (Throwable atClose : failure.getSuppressed()) {
            if (atClose instanceof Safety.Violation violation) {
              throw violation;
            }
          }
          Duration stall = stalls.longestSince(began);
          String report =
              "attempt %d failed with a stall of %d ms (%d ms excuse it): %s"
                  .formatted(number, stall.toMillis(), minStall.toMillis(), failure.getMessage());
          if (stall.compareTo(minStall) < 0 || number == MAX_ATTEMPTS) {
            throw new AssertionError(report, failure);
          }
          Repeats.report(report);
        } catch (RuntimeException failure) {
          throw failure;
        } catch (Exception failure) {
          throw new IllegalStateException(failure);
        }
      }
    }
  }

  /** The longest stall since {@code nanoTime}. */
  public Duration longestSince(long nanoTime) {
    return Duration.ofNanos(delaysSince(nanoTime).max().orElse(0));
  }

  /** The sum of all delays since {@code nanoTime}, by which a deadline may have been missed. */
  public Duration lostSince(long nanoTime) {
    return Duration.ofNanos(delaysSince(nanoTime).sum());
  }

  private LongStream delaysSince(long nanoTime) {
    long now = System.nanoTime();
    while (delays.lastKey() < now && probe.isAlive()) { // it may not have noted this stall yet
      LockSupport.parkNanos(WORK);
    }
    return delays.tailMap(nanoTime).entrySet().stream()
        .mapToLong(turn -> Math.min(turn.getValue(), turn.getKey() - nanoTime));
  }

  private void measure() {
    while (!probe.isInterrupted()) {
      long began = delays.lastKey();
      LockSupport.parkNanos(SLEEP);
      long done = threads.getCurrentThreadCpuTime() + WORK;
      while (threads.getCurrentThreadCpuTime() < done) {
        Thread.onSpinWait();
      }
      long now = System.nanoTime();
      delays.put(now, Math.max(0, now - began - SLEEP - WORK));
    }
  }

  @Override
  public void close() {
    probe.interrupt();
  }
}
