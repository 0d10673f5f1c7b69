package io.ringdaemon.gossip.sim;

import io.ringdaemon.Sample;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.stream.LongStream;

/** Runs a scenario for many seeds, as many at once as there are processors. */
public final class Seeds {
  /** For each scenario with up to {@link #SMALL} nodes. Larger clusters get fewer. */
  private static final long COUNT = Long.getLong("seeds", 200);

  private static final int SMALL = 10;

  private Seeds() {}

  /**
   * Runs seeds {@code first} to {@code last} until one fails or {@code deadline} is over.
   *
   * @param deadline of {@code System.nanoTime()}
   * @param done told of each seed that passed, by any of the threads
   * @return what failed first
   */
  public static Optional<Throwable> run(
      Scenario scenario, int nodes, long first, long last, long deadline, LongConsumer done)
      throws InterruptedException {
    AtomicLong next = new AtomicLong(first);
    AtomicReference<Throwable> failure = new AtomicReference<>();
    int threads = Runtime.getRuntime().availableProcessors();
    ExecutorService pool = Executors.newFixedThreadPool(threads);
    try {
      List<Future<?>> running = new ArrayList<>();
      for (int i = 0; i < threads; i++) {
        running.add(
            pool.submit(() -> {
              long seed = next.getAndIncrement();
              while (seed <= last && failure.get() == null && System.nanoTime() < deadline) {
                try {
                  scenario.run(seed, nodes);
                  done.accept(seed);
                } catch (Throwable broken) { // StackOverflowError and the like are finds too
                  failure.compareAndSet(null, broken);
                }
                seed = next.getAndIncrement();
              }
            }));
      }
      for (Future<?> one : running) {
        one.get();
      }
      return Optional.ofNullable(failure.get());
    } catch (ExecutionException ours) {
      throw new IllegalStateException(ours.getCause());
    } finally {
      pool.shutdownNow();
    }
  }

  /** For tests of which each runs one seed. */
  static LongStream few() {
    return LongStream.range(Sample.SEED, Sample.SEED + Math.max(1, COUNT / 4));
  }

  /** Throws what failed first. */
  static void all(Scenario scenario, int nodes) throws Throwable {
    long size = Math.max(1, nodes / SMALL);
    long last = Sample.SEED + Math.max(1, COUNT / (size * size)) - 1; // time grows with the square
    Optional<Throwable> failure =
        run(scenario, nodes, Sample.SEED, last, Long.MAX_VALUE, seed -> {});
    if (failure.isPresent()) {
      throw failure.get();
    }
  }

  /**
   * For {@link MutationTest}, which calls it in a class loader of its own: the first of seeds 0 to
   * {@code last} that fails, a space, and why, in a line; empty if none does within two minutes of
   * processor time.
   */
  public static String firstFailing(String scenario, long last) {
    Scenario story = Scenarios.named(scenario);
    LongSupplier worked = ManagementFactory.getThreadMXBean()::getCurrentThreadCpuTime;
    long deadline = worked.getAsLong() + Duration.ofMinutes(2).toNanos();
    for (long seed = 0; seed <= last && worked.getAsLong() < deadline; seed++) {
      try {
        story.run(seed, story.nodes());
      } catch (SimulationFailure caught) {
        return seed
            + " "
            + String.valueOf(caught.getCause().getMessage()).trim().lines().findFirst().orElse("");
      }
    }
    return "";
  }
}
