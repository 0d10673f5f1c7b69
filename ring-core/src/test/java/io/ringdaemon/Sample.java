package io.ringdaemon;

import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/**
 * A part of a long list of cases, as {@code mvn verify} and CI run it. With {@code -Dsample=false},
 * as in {@code scripts/test}, tests run all cases.
 */
public final class Sample {
  /**
   * Chooses the part, and the first seed of each random test. It is always 0 in CI, so that a test
   * fails only after a change. scripts/thorough draws others.
   */
  public static final long SEED = Long.getLong("seeds.first", 0);

  private static final int SEEDS_STEP = 4;

  private Sample() {}

  /** Whether no case is left out. */
  public static boolean isWhole() {
    return !Boolean.getBoolean("sample");
  }

  /** Every {@code step}th case, and at least one; {@code shift} chooses others in the same run. */
  public static <T> List<T> of(List<T> cases, int step, int shift) {
    return isWhole() ? cases : chosenBy(SEED, cases, step, shift);
  }

  static <T> List<T> chosenBy(long seed, List<T> cases, int step, int shift) {
    int every = Math.min(step, cases.size());
    return IntStream.range(0, cases.size())
        .filter(i -> Math.floorMod(i + shift - seed, every) == 0)
        .mapToObj(cases::get)
        .toList();
  }

  /** A quarter of the seeds from {@code first} to before {@code end}. */
  public static LongStream seeds(long first, long end) {
    return of(LongStream.range(first, end).boxed().toList(), SEEDS_STEP, 0).stream()
        .mapToLong(seed -> seed);
  }
}
