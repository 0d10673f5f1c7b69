package io.ringdaemon.client;

import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Looks through the exceptions in which frameworks wrap a failure. */
final class Causes {
  /** A chain of causes can be a circle. */
  private static final int MAX_DEPTH = 32;

  private Causes() {}

  /** Whether {@code failure} or one of its causes meets the condition. */
  static boolean any(Throwable failure, Predicate<Throwable> condition) {
    return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
        .limit(MAX_DEPTH)
        .anyMatch(condition);
  }
}
