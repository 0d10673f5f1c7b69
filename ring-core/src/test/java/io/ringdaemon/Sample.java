package io.ringdaemon;

import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/**
 * A part of a long list of cases, chosen by the number in {@code -Dsample}. CI makes it from the
 * commit, so that other commits try other cases. Without a number, as in {@code scripts/test},
 * tests run all of them.
 */
public final class Sample {
  private static final int SEEDS_STEP = 4;

  private Sample() {}

  /** Every {@code step}th case, and at least one; {@code shift} chooses others in the same run. */
  public static <T> List<T> of(List<T> cases, int step, int shift) {
    Long sample = Long.getLong("sample");
    int every = Math.min(step, cases.size());
    return IntStream.range(0, cases.size())
        .filter(i -> sample == null || (sample + shift + i) % every == 0)
        .mapToObj(cases::get)
        .toList();
  }

  /** A quarter of the seeds from {@code first} to before {@code end}. */
  public static LongStream seeds(long first, long end) {
    return of(LongStream.range(first, end).boxed().toList(), SEEDS_STEP, 0).stream()
        .mapToLong(seed -> seed);
  }
}
