package io.ringdaemon.fuzz;

import io.ringdaemon.Sample;
import java.time.Duration;
import java.util.stream.LongStream;

/** The seeds from which a test makes damaged input, one for each input. */
public final class FuzzSeeds {
  /** Values of {@link Sample#SEED} that follow each other share no input. */
  private static final long SPACING = 1_000_000;

  private FuzzSeeds() {}

  /**
   * So many seeds, which are the same on every machine. With {@code -Dfuzz.seconds}, new seeds for
   * that time instead. {@code -Dfuzz.seed} sets the first one.
   */
  public static Iterable<Long> of(int count) {
    Long seconds = Long.getLong("fuzz.seconds");
    if (seconds == null) {
      long first = Long.getLong("fuzz.seed", Sample.SEED * SPACING);
      return () -> LongStream.range(first, first + count).iterator();
    }
    long first = Long.getLong("fuzz.seed", System.nanoTime());
    long end = System.nanoTime() + Duration.ofSeconds(seconds).toNanos();
    return () ->
        LongStream.iterate(first, any -> System.nanoTime() - end < 0, it -> it + 1).iterator();
  }
}
