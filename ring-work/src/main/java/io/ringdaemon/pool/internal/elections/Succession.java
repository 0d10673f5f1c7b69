package io.ringdaemon.pool.internal.elections;

import io.ringdaemon.model.Registrant;
import io.ringdaemon.pool.internal.WorkerState;
import io.ringdaemon.proto.PoolWorker;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Decides who leads an election. The leader stays for as long as it wants to. A vacancy goes to the
 * candidate with the lowest token, but those that have lately resigned or given up the lead come
 * last. That is only a preference: safety comes from the lease. Pure.
 */
public final class Succession {
  private record Candidate(PoolWorker worker, long token) {}

  /** Of those that are paused, the one whose pause began first is preferred. */
  private static final Comparator<Candidate> PREFERENCE =
      Comparator.comparing((Candidate it) -> it.worker.getPassedOver())
          .thenComparingLong(it -> it.worker.getPaused())
          .thenComparingLong(Candidate::token);

  private Succession() {}

  /** Whether a leader keeps the lead. If not, it is told to release it. */
  public static boolean staysLeader(PoolWorker leader) {
    return WorkerState.capacity(leader) > 0;
  }

  /** The candidate that fills a vacancy; empty if none can. */
  public static Optional<PoolWorker> next(String election, Collection<PoolWorker> candidates) {
    return candidates.stream()
        .filter(it -> WorkerState.of(it).canTakeItems())
        .map(it -> new Candidate(it, lowestToken(election, it)))
        .min(PREFERENCE)
        .map(Candidate::worker);
  }

  /** Why an operator can't make the candidate with this ID the next leader; empty if they can. */
  public static Optional<String> refusalOfPromotion(
      String election, String id, Collection<PoolWorker> candidates) {
    Optional<PoolWorker> candidate =
        candidates.stream().filter(it -> it.getId().equals(id)).findFirst();
    if (candidate.isEmpty()) {
      return Optional.of(
          "The election %1$s has no candidate %2$s. \"ring-daemon elections %1$s\" lists them."
              .formatted(election, id));
    }
    var vacancy =
        new CandidateObstacle.Election(
            election, List.copyOf(candidates), Optional.empty(), Optional.empty());
    return candidate
        .filter(it -> !WorkerState.of(it).canTakeItems())
        .flatMap(it -> CandidateObstacle.of(vacancy, it))
        .map(why -> "%s can't lead: %s. Nothing has changed.".formatted(id, why.text()));
  }

  /** The name by which a candidate appears in the ring that has the election's name. */
  public static String instanceOrId(PoolWorker candidate) {
    return candidate.getInstance().isEmpty() ? candidate.getId() : candidate.getInstance();
  }

  /** As in a ring with the election's name. */
  private static long lowestToken(String election, PoolWorker candidate) {
    return Registrant.tokens(election, instanceOrId(candidate), 1).at(0);
  }
}
