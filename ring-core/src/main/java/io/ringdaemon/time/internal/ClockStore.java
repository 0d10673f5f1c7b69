package io.ringdaemon.time.internal;

import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Keeps the time of a {@link TrustedClock} across restarts and suspensions.
 *
 * @param writer must not block; a write that fails is made up for by the next one
 * @param suspendedNanos for how long the host has been suspended since this node's start, as far as
 *     it can tell. Any thread calls it
 */
public record ClockStore(
    Optional<Saved> atStart, Consumer<Saved> writer, LongSupplier suspendedNanos) {
  public static final ClockStore NONE = new ClockStore(Optional.empty(), saved -> {});

  /** For a host that can't tell when it was suspended. */
  public ClockStore(Optional<Saved> atStart, Consumer<Saved> writer) {
    this(atStart, writer, () -> 0);
  }

  /** A Unix second, and by how many seconds a wrong clock was ahead of it. */
  public record Saved(long time, long error) {}
}
