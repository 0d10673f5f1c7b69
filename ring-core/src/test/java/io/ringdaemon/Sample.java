package io.ringdaemon;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/**
 * A part of a long list of cases. With {@code -Dsample=committed}, as in {@code mvn verify} and CI,
 * the number in .ci/seed chooses it. {@code -Dsample} can also be another number. If it is empty,
 * as in {@code scripts/test}, tests run all cases.
 */
public final class Sample {
  private static final int SEEDS_STEP = 4;
  private static final String CHOICE = System.getProperty("sample", "");

  private Sample() {}

  /** Whether no case is left out. */
  public static boolean isWhole() {
    return CHOICE.isEmpty();
  }

  /** The number in .ci/seed. */
  public static long committedSeed() {
    Path file = Path.of(System.getProperty("project.root", ".."), ".ci/seed");
    try {
      return Long.parseLong(Files.readString(file).strip());
    } catch (IOException unreadable) {
      throw new UncheckedIOException(unreadable);
    }
  }

  /** Every {@code step}th case, and at least one; {@code shift} chooses others in the same run. */
  public static <T> List<T> of(List<T> cases, int step, int shift) {
    if (isWhole()) {
      return cases;
    }
    long seed = CHOICE.equals("committed") ? committedSeed() : Long.parseLong(CHOICE);
    return chosenBy(seed, cases, step, shift);
  }

  /**
   * The seed is hashed, because it also chooses the group of .ci/recipes. A test of one group meets
   * only every fifth seed, and would never see four fifths of its cases.
   */
  static <T> List<T> chosenBy(long seed, List<T> cases, int step, int shift) {
    int every = Math.min(step, cases.size());
    int start = new SplittableRandom(seed).nextInt(Integer.MAX_VALUE / 2);
    return IntStream.range(0, cases.size())
        .filter(i -> (start + shift + i) % every == 0)
        .mapToObj(cases::get)
        .toList();
  }

  /** A quarter of the seeds from {@code first} to before {@code end}. */
  public static LongStream seeds(long first, long end) {
    return of(LongStream.range(first, end).boxed().toList(), SEEDS_STEP, 0).stream()
        .mapToLong(seed -> seed);
  }
}
