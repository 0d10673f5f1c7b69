package io.ringdaemon.gossip.wire;

import io.ringdaemon.kv.DateLimit;
import io.ringdaemon.kv.MalformedValueException;
import java.util.List;

/** What a message may hold at most (docs/dev/formats.md). */
final class Limits {
  private static final int MAX = 10_000;
  private static final int MAX_NAME = 1_024;

  private Limits() {}

  static <T> List<T> limited(List<T> some) {
    return limited(some, MAX);
  }

  static <T> List<T> limited(List<T> some, int most) {
    if (some.size() > most) {
      throw new MalformedValueException(
          "a message names %d of at most %d".formatted(some.size(), most));
    }
    return List.copyOf(some);
  }

  static String name(String name) {
    if (name.isEmpty() || name.length() > MAX_NAME) {
      throw new MalformedValueException("a name of %d characters".formatted(name.length()));
    }
    return name;
  }

  /** A moment or a distance between two, in whatever unit. */
  static long time(long time) {
    if (!DateLimit.isTime(time)) {
      throw new MalformedValueException("a time of " + time);
    }
    return time;
  }
}
