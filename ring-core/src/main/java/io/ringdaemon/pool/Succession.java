package io.ringdaemon.pool;

import io.ringdaemon.model.Registrant;
import io.ringdaemon.proto.PoolWorker;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Decides who leads an election. The leader stays for as long as it is a candidate. A vacancy goes
 * to the candidate with the lowest token, but those that have lately given way come last. That is
 * only a preference: safety comes from the lease. Pure.
 */
final class Succession {
  private record Candidate(PoolWorker worker, long token) {}

  /** Of those that are paused, the one whose pause began first is preferred. */
  private static final Comparator<Candidate> PREFERENCE =
      Comparator.comparing((Candidate it) -> it.worker.getPassedOver())
          .thenComparingLong(it -> it.worker.getPaused())
          .thenComparingLong(Candidate::token);

  private Succession() {}

  /** {@code lead} is null while there is a vacancy. */
  static Balancer.Moves plan(
      String election, Collection<PoolWorker> workers, @Nullable Grant lead) {
    if (lead != null) {
      boolean stays =
          workers.stream()
              .anyMatch(it -> it.getId().equals(lead.worker()) && Pool.capacity(it) > 0);
      return new Balancer.Moves(Map.of(), stays ? List.of() : List.of(PoolKind.LEAD));
    }
    Optional<Candidate> next =
        workers.stream()
            .filter(Pool::canTakeItems)
            .map(it -> new Candidate(it, lowestToken(election, it)))
            .min(PREFERENCE);
    return new Balancer.Moves(
        next.map(it -> Map.of(PoolKind.LEAD, it.worker.getId())).orElse(Map.of()), List.of());
  }

  /** As in a ring with the election's name. */
  private static long lowestToken(String election, PoolWorker worker) {
    return Registrant.tokens(election, Pool.instanceOrId(worker), 1).at(0);
  }
}
