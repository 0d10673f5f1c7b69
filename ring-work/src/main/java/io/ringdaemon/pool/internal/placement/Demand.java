package io.ringdaemon.pool.internal.placement;

import java.util.Optional;

/**
 * A listed item, as the {@link Planner} sees it.
 *
 * @param weight above 0
 * @param zone where it would like to run; empty if anywhere
 * @param suspicion how far it is suspected of crashing its workers
 * @param nextWorker the worker for which it was recalled; empty if that isn't known
 * @param failure present until it has recovered
 */
public record Demand(
    String item,
    double weight,
    String zone,
    int suspicion,
    Optional<Held> grant,
    String nextWorker,
    Optional<Failure> failure) {
  /** The item's worker since {@code epoch}, and whether it was told to release the item. */
  public record Held(String worker, long epoch, boolean recalled) {}

  /** The work has failed {@code streak} times in a row, last on {@code worker}. */
  public record Failure(String worker, int streak, int restarts) {}

  /** Whether a worker has it, and hasn't been told to release it. */
  boolean runs() {
    return grant.isPresent() && !grant.get().recalled();
  }

  boolean runsOn(Taker worker) {
    return runs() && grant.orElseThrow().worker().equals(worker.id());
  }
}
