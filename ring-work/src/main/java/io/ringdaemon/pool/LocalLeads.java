package io.ringdaemon.pool;

import io.ringdaemon.collect.BoundedMap;
import io.ringdaemon.proto.PoolRenewal;
import io.ringdaemon.proto.PoolRequest;
import io.ringdaemon.proto.PoolResult;
import io.ringdaemon.proto.PoolWorker;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Knows which elections a candidate of this daemon leads, from the requests and answers that the
 * daemon passes on. Its copy of the table can't tell that, because it stays as it is on a host that
 * is cut off.
 *
 * <p><b>Guarantees:</b> a lead counts only while its lease runs by this node's clock, and no longer
 * once this node has got a request that gives it up. So with voters, no two daemons name a leader
 * of their own at once.
 *
 * <p><b>Threading:</b> confined to the loop, except for {@link #of}. Times are elapsed
 * milliseconds. <b>Bounds:</b> one lead for each election, and {@link #MAX_RELEASES}.
 */
final class LocalLeads {
  /** Many more than can be made while an answer is under way. */
  private static final int MAX_RELEASES = 4_096;

  private record Incarnation(String election, String id, String name) {
    static Incarnation of(PoolRequest request, PoolWorker worker) {
      return new Incarnation(request.getPool(), worker.getId(), worker.getIncarnation());
    }
  }

  private record Lead(Incarnation holder, PoolWorker worker, long epoch, long until) {}

  private final Map<String, Lead> leads = new ConcurrentHashMap<>();

  /** The highest epoch that each has given up. An answer that was under way must not restore it. */
  private final Map<Incarnation, Long> released = BoundedMap.lru(MAX_RELEASES);

  /** Must be called before a request is passed on. */
  void onRequest(PoolRequest request) {
    if (request.hasLeave()) {
      release(Incarnation.of(request, request.getLeave()), Long.MAX_VALUE);
    }
    PoolRenewal renewal = request.getRenewal();
    Incarnation asking = Incarnation.of(request, renewal.getWorker());
    if (!renewal.getPrevious().isEmpty()) {
      release(new Incarnation(asking.election, asking.id, renewal.getPrevious()), Long.MAX_VALUE);
    }
    if (renewal.containsReleased(PoolKind.LEAD)) {
      release(asking, renewal.getReleasedOrThrow(PoolKind.LEAD));
    }
  }

  private void release(Incarnation holder, long epoch) {
    released.merge(holder, epoch, Math::max);
    leads.computeIfPresent(
        holder.election,
        (election, lead) -> lead.holder.equals(holder) && lead.epoch <= epoch ? null : lead);
  }

  /** {@code arrived}: when the renewal reached this node. The answer's lease counts from then. */
  void onAnswer(PoolRequest request, PoolResult answer, long arrived) {
    PoolWorker worker = request.getRenewal().getWorker();
    Incarnation holder = Incarnation.of(request, worker);
    if (answer.getDecision() == PoolResult.Decision.ENDED) {
      release(holder, Long.MAX_VALUE);
    } else if (answer.containsRelease(PoolKind.LEAD)) {
      release(holder, answer.getReleaseOrThrow(PoolKind.LEAD));
    } else if (answer.getHoldOrDefault(PoolKind.LEAD, 0) > released.getOrDefault(holder, 0L)) {
      leads.values().removeIf(lead -> lead.until < arrived);
      leads.merge(
          holder.election,
          new Lead(
              holder, worker, answer.getHoldOrThrow(PoolKind.LEAD), arrived + answer.getLease()),
          (old, next) ->
              old.holder.equals(holder) && old.until > next.until && old.epoch >= next.epoch
                  ? old
                  : next);
    }
  }

  /**
   * The leader of an election, if it is a candidate of this daemon. Any thread.
   *
   * @param election this node's copy, which may already show that the lead has ended
   */
  Optional<Holder> of(Pool election, long now) {
    return Optional.ofNullable(leads.get(election.name()))
        .filter(lead -> now < lead.until)
        .filter(lead ->
            election.version() < lead.epoch
                || new Grant(lead.worker.getId(), lead.epoch, false)
                    .equals(election.grants().get(PoolKind.LEAD)))
        .map(lead -> new Holder(lead.worker, lead.epoch));
  }
}
