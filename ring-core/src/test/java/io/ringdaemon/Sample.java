package io.ringdaemon;

import java.util.List;
import java.util.stream.IntStream;

/**
 * A part of a long list of cases. CI sets {@code -Dsample} to a number made from the commit, so
 * that other commits try other cases. Without it, tests run all of them.
 */
public final class Sample {
  private Sample() {}

  /** Every {@code step}th case; {@code shift} chooses others in the same run. */
  public static <T> List<T> of(List<T> cases, int step, int shift) {
    Long sample = Long.getLong("sample");
    return IntStream.range(0, cases.size())
        .filter(i -> sample == null || (sample + shift + i) % step == 0)
        .mapToObj(cases::get)
        .toList();
  }
}
