package io.ringdaemon.web.api;

import io.ringdaemon.time.GoDuration;
import io.ringdaemon.web.http.HttpProblem;
import java.time.Duration;

/** Numbers and durations out of an address. */
public final class Numbers {
  private static final Duration MAX_WAIT = Duration.ofMinutes(10);
  private static final Duration MAX_LOOKBACK = Duration.ofDays(3650);

  private Numbers() {}

  /** A duration such as {@code 30s} or {@code 5m}, or seconds; at most ten minutes. */
  public static Duration wait(String text) {
    Duration wait =
        GoDuration.parse(text.matches("[0-9]{1,9}") ? text + "s" : text)
            .filter(duration -> !duration.isNegative())
            .orElseThrow(() -> invalid("wait", text, "a duration such as 30s or 5m"));
    return wait.compareTo(MAX_WAIT) > 0 ? MAX_WAIT : wait;
  }

  /** A duration such as {@code 12h} or {@code 1h30m}; at most ten years. */
  static Duration lookback(String text) {
    return GoDuration.parse(text)
        .filter(duration -> duration.compareTo(Duration.ZERO) > 0)
        .filter(duration -> duration.compareTo(MAX_LOOKBACK) <= 0)
        .orElseThrow(() -> invalid("lookback", text, "a duration such as 12h or 1h30m"));
  }

  /** How many instances a shard shall have; 0: all. */
  static int size(String text) {
    if (!text.matches("[0-9]{1,9}")) {
      throw invalid("size", text, "the number of instances, or 0 for all");
    }
    return Integer.parseInt(text);
  }

  /** How many owners a lookup shall return. */
  static int count(String text) {
    if (!text.matches("[1-9][0-9]{0,2}|1000")) {
      throw invalid("count", text, "a number from 1 to 1000");
    }
    return Integer.parseInt(text);
  }

  static long index(String text) {
    if (!text.matches("[0-9]{1,18}")) {
      throw invalid("index", text, "the value of X-Ring-Index");
    }
    return Long.parseLong(text);
  }

  /** A point on the circle, as a raw 32-bit pattern. */
  static int token(String text) {
    if (!text.matches("[0-9]{1,10}") || Long.parseLong(text) > 0xFFFF_FFFFL) {
      throw invalid("token", text, "a number from 0 to 4294967295");
    }
    return (int) Long.parseLong(text);
  }

  private static HttpProblem invalid(String name, String text, String expected) {
    return HttpProblem.invalidParameter(
        name, "Invalid %s \"%s\": use %s.".formatted(name, text, expected));
  }
}
