package io.ringdaemon.time.internal;

import java.util.Optional;
import java.util.function.Consumer;

/**
 * Keeps the time of a {@link TrustedClock} across restarts.
 *
 * @param writer must not block; a write that fails is made up for by the next one
 */
public record ClockStore(Optional<Saved> atStart, Consumer<Saved> writer) {
  public static final ClockStore NONE = new ClockStore(Optional.empty(), saved -> {});

  /** A Unix second, and by how many seconds a wrong clock was ahead of it. */
  public record Saved(long time, long error) {}
}
