package io.ringdaemon.feature.elections;

import io.ringdaemon.feature.workers.PoolRing;
import io.ringdaemon.feature.workers.PoolView;
import io.ringdaemon.feature.workers.RingProblems;
import io.ringdaemon.pool.Grant;
import io.ringdaemon.pool.Holder;
import io.ringdaemon.pool.Pool;
import io.ringdaemon.pool.PoolKind;
import io.ringdaemon.pool.internal.FailureReasons;
import io.ringdaemon.pool.internal.WorkerState;
import io.ringdaemon.pool.internal.elections.CandidateObstacle;
import io.ringdaemon.proto.PoolWorker;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.page.Address;
import java.util.List;
import java.util.Optional;

/**
 * An election as people see it: its leader, its status, and what is wrong with it.
 *
 * @param undecided why the daemons can't change it now; empty if they can
 */
record ApplicationElection(PoolView view, Optional<String> undecided) {
  enum Status {
    HEALTHY("healthy", Finding.Level.WELL),
    /** No candidate wants to lead. That is normal while an application is stopped. */
    IDLE("idle", Finding.Level.NOTICE),
    /** The last candidates have crashed. */
    DOWN("down", Finding.Level.WARNING),
    /** The lead is on its way to the next candidate. */
    ELECTING("electing", Finding.Level.NOTICE),
    /** The leader has stopped renewing its lease, and the next one must wait for its end. */
    VACANT("vacant", Finding.Level.WARNING),
    /** The leader's task has outlasted its stop time. */
    STUCK("stuck", Finding.Level.WARNING),
    /**
     * A leader's task has failed or leaders keep crashing, and none has run for long enough since.
     */
    FAILING("failing", Finding.Level.WARNING),
    /** The leaders' tasks keep returning at once, and none has run for long enough since. */
    RESTARTING("restarting", Finding.Level.WARNING);

    private final String word;
    private final Finding.Level level;

    Status(String word, Finding.Level level) {
      this.word = word;
      this.level = level;
    }

    String word() {
      return word;
    }

    Finding.Level level() {
      return level;
    }
  }

  static ApplicationElection of(PoolRing ring, PoolView view) {
    return new ApplicationElection(
        view,
        ring.hasLeader()
            ? ring.member().obstacle()
            : Optional.of("this daemon sees no leader of the ring " + ring.name()));
  }

  String name() {
    return view.name();
  }

  /** It has a query, because {@code /elections/ring} is the page of a ring. */
  Address address() {
    return new Address("/elections").with("election", name());
  }

  Optional<Holder> leader() {
    return view.pool().holder(PoolKind.LEAD);
  }

  List<PoolWorker> candidates() {
    return view.pool().workers();
  }

  PoolView.ItemView lead() {
    return view.item(PoolKind.LEAD).orElseThrow();
  }

  Status status() {
    if (view.stuckCount() > 0) {
      return Status.STUCK;
    }
    if (leader().isEmpty() && !view.hasRoom()) {
      return view.pool().isDown() ? Status.DOWN : Status.IDLE;
    }
    if (lead().status() == PoolView.Status.FAILING) {
      return Status.FAILING;
    }
    if (lead().status() == PoolView.Status.RESTARTING) {
      return Status.RESTARTING;
    }
    if (leader().isPresent()) {
      return Status.HEALTHY;
    }
    return lead().worker().filter(it -> !Pool.isResponsive(it)).isPresent()
        ? Status.VACANT
        : Status.ELECTING;
  }

  /** Also while it is down between two crashes, so that an alert's time goes on. */
  boolean isFailing() {
    return status() != Status.IDLE && lead().status() == PoolView.Status.FAILING;
  }

  String status(PoolWorker candidate) {
    if (!view.stuck(candidate).isEmpty()) {
      return "stuck";
    }
    if (leader().filter(it -> it.worker().equals(candidate)).isPresent()) {
      return "leader";
    }
    return switch (WorkerState.of(candidate)) {
      case ACTIVE -> "waiting";
      case PAUSED -> "paused";
      case UNWILLING -> "unready";
      case EVICTED, SILENT, JOINING, DRAINED -> PoolView.status(candidate);
    };
  }

  /** Why a candidate doesn't lead; empty if it does. */
  Optional<CandidateObstacle> obstacle(PoolWorker candidate) {
    boolean recalled = view.pool().grants().values().stream().anyMatch(Grant::recalled);
    Optional<CandidateObstacle.Term> term =
        lead().worker().map(it -> new CandidateObstacle.Term(it, recalled, view.stuckCount() > 0));
    return CandidateObstacle.of(
        new CandidateObstacle.Election(name(), candidates(), term, undecided), candidate);
  }

  Optional<Finding> problem() {
    String holder = lead().worker().map(it -> it.getId() + " on " + it.getNode()).orElse("");
    return switch (status()) {
      case HEALTHY, IDLE, ELECTING -> Optional.empty();
      case DOWN ->
          warning(
              ProblemCode.ELECTION_VACANT,
              "The election %s has no leader, because its candidates have crashed or are cut off."
                  .formatted(name()),
              "Work that only the leader does has stopped.",
              "Start the application. If it is no longer needed: ring-daemon elections %s --remove"
                  .formatted(name()));
      case VACANT ->
          warning(
                  ProblemCode.ELECTION_VACANT,
                  "The election %s has no leader, because %s has stopped renewing its lease."
                      .formatted(name(), holder),
                  "Work that only the leader does has stopped.",
                  "The next candidate takes over when the lease has ended.")
              .map(it -> it.about(lead().worker().map(PoolWorker::getNode).stream().toList()));
      case STUCK ->
          warning(
              ProblemCode.WORK_STUCK,
              "The leader of the election %s is stuck: %s.".formatted(name(), holder),
              "Its task was told to stop, but hasn't ended. Nobody else leads before it has.",
              "Restart that process. If you can't, and the task may run twice: ring-daemon resign %s --force"
                  .formatted(name()));
      case FAILING ->
          lead().failsBy(FailureReasons.Cause.LEADERS_CRASH)
              ? warning(
                  ProblemCode.ELECTION_FAILING,
                  "The leaders of the election %s keep crashing.".formatted(name()),
                  "Each crash cuts the task off. This ends when a term lasts well beyond the last one that crashed.",
                  "See their logs. \"ring-daemon events %s\" names the processes."
                      .formatted(name()))
              : warning(
                  ProblemCode.ELECTION_FAILING,
                  "The task of the election %s has failed on %s".formatted(name(), lead().reason()),
                  "The candidates take turns, until a task runs for well beyond the time after which that one failed.",
                  "Operators see the error on the election's page, and in the log of that process.");
      case RESTARTING ->
          warning(
              ProblemCode.ELECTION_FAILING,
              "The task of the election %s returns at once, again and again.".formatted(name()),
              "Each return ends a term. What the task leaves running, such as a scheduler, then runs in every candidate.",
              "Make the task wait until its term ends, and stop what it has started before it returns.");
    };
  }

  private Optional<Finding> warning(ProblemCode code, String what, String effect, String action) {
    boolean rests = status() == Status.FAILING && leader().isEmpty();
    return Optional.of(
        RingProblems.warning(
                code, status().word(), what, (rests ? "Nobody leads now. " : "") + effect, action)
            .ofKind(status().word())
            .stoppingWorkIf(rests || code != ProblemCode.ELECTION_FAILING)
            .withSubject(name())
            .with(new Finding.Details(address().href(), "")));
  }
}
