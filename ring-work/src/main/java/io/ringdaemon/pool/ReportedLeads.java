package io.ringdaemon.pool;

import io.ringdaemon.collect.BoundedMap;
import io.ringdaemon.proto.PoolRenewal;
import io.ringdaemon.proto.PoolRequest;
import io.ringdaemon.proto.PoolResult;
import io.ringdaemon.proto.PoolResult.Decision;
import io.ringdaemon.proto.PoolWorker;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * The leader's side of {@link LocalLeads}. A candidate's own daemon reports the lead until the last
 * lease that it has passed on ends, and may never hear that the candidate has given the lead up
 * through a stand-in. So such a request waits until that lease has ended, or that daemon has
 * stopped in order. A candidate that leaves can't wait, so its request is kept and executed then.
 * If the leader changes before, its lease runs out instead.
 *
 * <p>Pure; times are elapsed milliseconds. <b>Bounds:</b> one entry for each election.
 */
final class ReportedLeads {
  private static final class Lead {
    private final long epoch;

    /** The holder's own daemon has passed on no lease that began later. */
    private long passedOn;

    /** Whether a stand-in has asked to give it up. It is then never confirmed to the own daemon. */
    private boolean givenUp;

    private Optional<PoolRequest> postponedLeave = Optional.empty();

    /** An earlier leader, or a request before the grant, may have just renewed the lease. */
    private Lead(long epoch, long now) {
      this.epoch = epoch;
      this.passedOn = now;
    }
  }

  private final Map<String, Lead> leads;
  private final Predicate<String> hasStopped;

  /** {@code hasStopped}: whether the daemon of a node has stopped in order. */
  ReportedLeads(int maxElections, Predicate<String> hasStopped) {
    this.leads = BoundedMap.lru(maxElections);
    this.hasStopped = hasStopped;
  }

  /** This node has become the leader. */
  void countAnew() {
    leads.clear();
  }

  /** Notes a request. Returns the answer if it can't be executed yet. */
  Optional<PoolResult> onRequest(PoolRequest request, Pool election, long now) {
    Grant grant = election.grants().get(PoolKind.LEAD);
    if (grant == null) {
      return Optional.empty();
    }
    PoolWorker holder = election.worker(grant.worker()).orElseThrow();
    Lead lead =
        leads.merge(
            election.name(),
            new Lead(grant.epoch(), now),
            (known, next) -> known.epoch == next.epoch ? known : next);
    if (givesUp(request, holder, grant.epoch())) {
      return request.getStandIn() ? postponed(request, lead, holder, now) : Optional.empty();
    }
    if (request.getStandIn() || !isOf(holder, request.getRenewal().getWorker())) {
      return Optional.empty();
    }
    if (lead.givenUp) {
      return Optional.of(Decisions.of(Decision.WAIT, "A later request has given up the lead."));
    }
    lead.passedOn = now;
    return Optional.empty();
  }

  private Optional<PoolResult> postponed(
      PoolRequest request, Lead lead, PoolWorker holder, long now) {
    lead.givenUp = true;
    if (!mayBeReported(lead, holder, now)) {
      return Optional.empty();
    }
    if (request.hasLeave()) {
      lead.postponedLeave = Optional.of(request);
      return Optional.of(Decisions.DONE);
    }
    return Optional.of(
        Decisions.of(
            Decision.WAIT,
            "The daemon on %s may still report that %s leads. Another candidate takes over when the lease that it has passed on ends."
                .formatted(holder.getNode(), holder.getId())));
  }

  /** The request of a leader that has left, once it can be executed. */
  Optional<PoolRequest> takeDueLeave(Pool election, long now) {
    Lead lead = leads.get(election.name());
    if (lead == null) {
      return Optional.empty();
    }
    Optional<PoolRequest> due =
        lead.postponedLeave.filter(leave ->
            election
                .incarnationOf(leave.getLeave())
                .filter(holder -> !mayBeReported(lead, holder, now))
                .isPresent());
    if (due.isPresent()) {
      lead.postponedLeave = Optional.empty();
    }
    return due;
  }

  private boolean mayBeReported(Lead lead, PoolWorker holder, long now) {
    return now - lead.passedOn <= holder.getLease() && !hasStopped.test(holder.getNode());
  }

  private static boolean givesUp(PoolRequest request, PoolWorker holder, long epoch) {
    PoolRenewal renewal = request.getRenewal();
    PoolWorker asking = renewal.getWorker();
    return isOf(holder, request.getLeave())
        || isOf(holder, asking.toBuilder().setIncarnation(renewal.getPrevious()).build())
        || (isOf(holder, asking) && renewal.getReleasedOrDefault(PoolKind.LEAD, 0) == epoch);
  }

  private static boolean isOf(PoolWorker holder, PoolWorker other) {
    return holder.getId().equals(other.getId())
        && holder.getIncarnation().equals(other.getIncarnation());
  }
}
