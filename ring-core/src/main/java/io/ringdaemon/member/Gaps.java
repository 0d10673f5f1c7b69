package io.ringdaemon.member;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.function.LongPredicate;

/**
 * The times about which a {@link History} knows nothing. This is no stable API.
 *
 * @param bounds ascending Unix milliseconds, at which a gap begins and ends in turn. If their
 *     number is odd, the last gap has no end
 */
public record Gaps(List<Long> bounds) {
  public static final Gaps NONE = new Gaps(List.of());
  public static final Gaps ALWAYS = new Gaps(List.of(0L));

  public Gaps {
    bounds = List.copyOf(bounds);
    for (int i = 0; i < bounds.size(); i++) {
      if (bounds.get(i) <= (i == 0 ? -1 : bounds.get(i - 1))) {
        throw new IllegalArgumentException("the bounds of gaps must ascend from 0");
      }
    }
  }

  static Gaps since(Instant start) {
    return new Gaps(List.of(Math.max(0, start.toEpochMilli())));
  }

  Gaps and(Gaps other) {
    return where(other, at -> contains(at) && other.contains(at));
  }

  Gaps or(Gaps other) {
    return where(other, at -> contains(at) || other.contains(at));
  }

  Gaps without(Gaps other) {
    return where(other, at -> contains(at) && !other.contains(at));
  }

  private Gaps where(Gaps other, LongPredicate isGap) {
    TreeSet<Long> all = new TreeSet<>(bounds);
    all.addAll(other.bounds);
    List<Long> result = new ArrayList<>();
    for (long at : all) {
      if (isGap.test(at) != (result.size() % 2 == 1)) {
        result.add(at);
      }
    }
    return new Gaps(result);
  }

  private boolean contains(long millis) {
    return countUpTo(millis) % 2 == 1;
  }

  /** Whether {@code time} lies in a gap, or within {@code margin} of one. */
  boolean isNear(Instant time, Duration margin) {
    long from = time.minus(margin).toEpochMilli();
    return contains(from) || countUpTo(from) < countUpTo(time.plus(margin).toEpochMilli());
  }

  private int countUpTo(long millis) {
    int count = 0;
    while (count < bounds.size() && bounds.get(count) <= millis) {
      count++;
    }
    return count;
  }

  /** Joins the oldest gaps until at most {@code max} are left. */
  Gaps atMost(int max) {
    List<Long> fewer = new ArrayList<>(bounds);
    while (fewer.size() > 2 * max) {
      fewer.subList(1, 3).clear();
    }
    return new Gaps(fewer);
  }
}
