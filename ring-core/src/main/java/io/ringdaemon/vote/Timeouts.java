package io.ringdaemon.vote;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;

/**
 * Counts how often this node has lately lost the lead because its votes weren't renewed in time,
 * and advises more patience. Pure. <b>Bounds:</b> one number for each lead within {@link #WINDOW}.
 */
final class Timeouts {
  private static final Duration WINDOW = Duration.ofMinutes(5);
  private static final int TOO_MANY = 3;

  private final Deque<Long> times = new ArrayDeque<>();

  void add(long now) {
    times.addLast(now);
  }

  int recent(long now) {
    times.removeIf(time -> now - time > WINDOW.toNanos());
    return times.size();
  }

  /** What to tell the operator about {@code count} recent timeouts on all nodes. */
  static Optional<String> advice(long count, int patience) {
    if (count < TOO_MANY) {
      return Optional.empty();
    }
    return Optional.of(
        "Leaders stepped down %d times in %d minutes, because hosts stalled or answered late. %s, see docs/voters-reference.md."
            .formatted(
                count,
                WINDOW.toMinutes(),
                patience < VoteTiming.MAX_PATIENCE
                    ? "Raise leader_election.patience (%d here) on all nodes".formatted(patience)
                    : "Reduce their load, since leader_election.patience is at its limit"));
  }
}
