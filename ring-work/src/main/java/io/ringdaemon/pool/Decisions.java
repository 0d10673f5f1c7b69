package io.ringdaemon.pool;

import io.ringdaemon.proto.PoolResult;
import io.ringdaemon.proto.PoolResult.Decision;

/** The leader's decisions that several rules make. */
final class Decisions {
  static final PoolResult DONE = of(Decision.DONE, "");

  static final PoolResult ENDED =
      of(
          Decision.ENDED,
          "The lease of this incarnation has ended. Stop all items, and join as a new one.");

  private Decisions() {}

  static PoolResult of(Decision decision, String reason) {
    return PoolResult.newBuilder().setDecision(decision).setReason(reason).build();
  }

  /** The request has had no effect, or may be repeated. */
  static PoolResult undecided(String why) {
    return of(
        Decision.WAIT, "The leader hasn't decided: %s. See \"ring-daemon status\".".formatted(why));
  }

  static PoolResult noPool(String name) {
    return of(
        Decision.NO_POOL,
        "There is no pool %s. Create it with \"ring-daemon pool %s --items=FILE\"."
            .formatted(name, name));
  }
}
