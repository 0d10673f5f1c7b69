package io.ringdaemon.pool.internal.elections;

import io.ringdaemon.pool.internal.WorkerState;
import io.ringdaemon.proto.PoolWorker;
import java.util.List;
import java.util.Optional;

/**
 * Why a candidate doesn't lead its election. {@link #of} is the one place that decides it, for the
 * page, the API, {@code ring-daemon leader} and the libraries. Pure.
 *
 * @param text the reason as a clause, such as "its host is drained"
 * @param isProblem whether the candidate's library reports it. It doesn't while the candidate only
 *     waits for its turn
 */
public record CandidateObstacle(Kind kind, String text, boolean isProblem) {
  /** In the order in which they are tested. */
  public enum Kind {
    EVICTED,
    SILENT,
    JOINING,
    DRAINED,
    UNWILLING,
    OTHER_LEADS,
    /** The daemons have no leader, or theirs can't store a change. */
    UNDECIDED,
    LEASE_RUNS,
    LEADER_STUCK,
    HANDOVER,
    /** {@link Succession} prefers another candidate. */
    OTHER_IS_NEXT,
    IS_NEXT
  }

  /**
   * The candidate that was granted the lead, and hasn't released it.
   *
   * @param recalled whether it has been told to release it
   * @param stuck whether its task has then outlasted its stop time
   */
  public record Term(PoolWorker holder, boolean recalled, boolean stuck) {}

  /**
   * An election, as one daemon knows it.
   *
   * @param undecided why the daemons can't change it now; empty if they can
   */
  public record Election(
      String name, List<PoolWorker> candidates, Optional<Term> term, Optional<String> undecided) {
    private Optional<PoolWorker> leader() {
      return term.filter(it -> !it.recalled && WorkerState.of(it.holder).isResponsive())
          .map(Term::holder);
    }

    private Optional<PoolWorker> next() {
      return Succession.next(name, candidates);
    }
  }

  /** Empty if the candidate leads. */
  public static Optional<CandidateObstacle> of(Election election, PoolWorker candidate) {
    if (election.leader().filter(candidate::equals).isPresent()) {
      return Optional.empty();
    }
    return Optional.of(
        switch (WorkerState.of(candidate)) {
          case EVICTED -> waits(Kind.EVICTED, "an operator has evicted it, so it must join again");
          case SILENT -> waits(Kind.SILENT, "it has stopped renewing its lease");
          case JOINING -> waits(Kind.JOINING, "it has only just joined");
          case DRAINED -> problem(Kind.DRAINED, "its host is drained");
          case UNWILLING ->
              new CandidateObstacle(
                  Kind.UNWILLING,
                  "it doesn't ask for the lead, because it isn't ready or is stopping",
                  election.leader().isEmpty() && election.next().isEmpty());
          case PAUSED, ACTIVE -> ofWilling(election, candidate);
        });
  }

  private static CandidateObstacle ofWilling(Election election, PoolWorker candidate) {
    Optional<PoolWorker> leader = election.leader();
    if (leader.isPresent()) {
      return waits(Kind.OTHER_LEADS, named(leader.get()) + " leads, until it stops or resigns");
    }
    if (election.undecided.isPresent()) {
      return problem(
          Kind.UNDECIDED, "the daemons can't elect anybody: " + election.undecided.get());
    }
    if (election.term.isPresent()) {
      return ofLastTerm(election.term.get());
    }
    PoolWorker next = election.next().orElse(candidate);
    if (next.equals(candidate)) {
      return waits(Kind.IS_NEXT, "it is next, and about to be granted the lead");
    }
    return waits(Kind.OTHER_IS_NEXT, named(next) + " is next, because " + whyLater(candidate));
  }

  private static CandidateObstacle ofLastTerm(Term term) {
    String holder = named(term.holder);
    if (!WorkerState.of(term.holder).isResponsive()) {
      return problem(
          Kind.LEASE_RUNS,
          "the last leader, %s, no longer renews its lease, which must end first"
              .formatted(holder));
    }
    return term.stuck
        ? problem(
            Kind.LEADER_STUCK,
            "the task of the last leader, %s, was told to stop, but hasn't ended".formatted(holder))
        : waits(Kind.HANDOVER, "the last leader, %s, is stopping its task".formatted(holder));
  }

  private static String whyLater(PoolWorker candidate) {
    if (candidate.getPassedOver()) {
      return "this one has resigned";
    }
    return WorkerState.of(candidate) == WorkerState.PAUSED
        ? "the task of this one has lately returned or failed"
        : "it has the lower token";
  }

  private static String named(PoolWorker candidate) {
    return candidate.getId() + " on " + candidate.getNode();
  }

  private static CandidateObstacle waits(Kind kind, String text) {
    return new CandidateObstacle(kind, text, false);
  }

  private static CandidateObstacle problem(Kind kind, String text) {
    return new CandidateObstacle(kind, text, true);
  }
}
