package io.ringdaemon.web;

import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The kinds of problems. Their words are in the API, in metrics and in events of hooks, so they
 * never change. Each has a section of that name in docs/runbooks.md, which says what it means.
 */
public enum ProblemCode {
  HOST_DOWN(Scope.RING),
  HOST_SUSPECT(Scope.RING),
  HOST_STALLING(Scope.RING),
  HOST_DRAINED(Scope.RING),
  MAINTENANCE_OVERDUE(Scope.RING),
  INSTANCE_FAILING(Scope.RING),
  CLOCK_WRONG(Scope.RING),
  NO_LEADER(Scope.RING),
  LEADER_FLAPPING(Scope.RING),
  LEAD_MISSING(Scope.RING),
  VOTER_MISSING(Scope.RING),
  TOO_FEW_REPLICAS(Scope.RING),
  PARTITION_UNSERVED(Scope.RING),
  SETTINGS_DIFFER(Scope.RING),
  NO_GOSSIP(Scope.RING),
  ROTATION_UNFINISHED(Scope.RING),
  STORE_RESTORED(Scope.RING),
  STORE_EDITED(Scope.RING),
  STORE_FILLING(Scope.RING),
  HOST_WITHOUT_STORE(Scope.RING),
  TABLE_FULL(Scope.RING),
  WORK_WAITING(Scope.RING),
  LEASE_TOO_SHORT(Scope.RING),
  JOB_OVERDUE(Scope.RING),
  JOB_FAILING(Scope.RING),
  JOB_INCOMPLETE(Scope.RING),
  POOL_UNASSIGNED(Scope.RING),
  POOL_FAILING(Scope.RING),
  WORK_STUCK(Scope.RING),
  ELECTION_VACANT(Scope.RING),
  ELECTION_FAILING(Scope.RING),

  NOT_READY(Scope.NODE),
  CANNOT_LEAD(Scope.NODE),
  OLDER_RELEASE(Scope.NODE),
  GOSSIP_FAILING(Scope.NODE),
  GOSSIP_SLOW(Scope.NODE),
  STORE_UNAVAILABLE(Scope.NODE),
  STORE_FOREIGN(Scope.NODE),
  TWO_LEADERS(Scope.NODE),
  DISK_FAILING(Scope.NODE),
  DATA_SET_ASIDE(Scope.NODE),
  CONFIG_NOT_APPLIED(Scope.NODE),
  CREDENTIALS_AT_RISK(Scope.NODE),
  NAME_CONFLICT(Scope.NODE),
  RINGS_MISSING(Scope.NODE),
  WORK_REFUSED(Scope.NODE),
  HOOK_FAILED(Scope.NODE),
  SAMPLES_UNDELIVERED(Scope.NODE),
  LABEL_COLLISION(Scope.NODE),
  PAIR_SHARES_TARGETS(Scope.NODE),
  TARGETS_UNSCRAPED(Scope.NODE),
  INTERNAL_ERROR(Scope.NODE),
  DAEMON_CRASHING(Scope.NODE),
  DRAIN_FAILED(Scope.NODE),

  // These are only ever notices.
  UNEVEN_LAYOUT(Scope.RING),
  JAVA_REPLACED(Scope.NODE),
  NO_VOTERS(Scope.RING),
  PAUSED(Scope.RING),
  MAINTENANCE(Scope.RING),
  INFO(Scope.RING);

  /** Who tells the hook {@code on_problem}. */
  public enum Scope {
    /** All daemons see the problem, so only one reports it. */
    RING,
    /** Only the daemon that has the problem knows of it. */
    NODE
  }

  private final Scope scope;

  ProblemCode(Scope scope) {
    this.scope = scope;
  }

  public Scope scope() {
    return scope;
  }

  /** The code with this {@link #word}. */
  public static Optional<ProblemCode> named(String word) {
    return Stream.of(values()).filter(it -> it.word().equals(word)).findFirst();
  }

  /**
   * Whether the cause lies on the host that reports it. Otherwise the reports of all daemons are
   * one alert.
   */
  public boolean isOfOneHost() {
    return switch (this) {
      case STORE_UNAVAILABLE,
          STORE_FOREIGN,
          TWO_LEADERS,
          SAMPLES_UNDELIVERED,
          LABEL_COLLISION,
          PAIR_SHARES_TARGETS,
          TARGETS_UNSCRAPED ->
          false;
      default -> scope == Scope.NODE;
    };
  }

  /** Whether it is never more than a notice. */
  public boolean isNotice() {
    return compareTo(UNEVEN_LAYOUT) >= 0;
  }

  /** Whether its subject is a job, a pool or an election. */
  public boolean isOfWork() {
    return switch (this) {
      case JOB_OVERDUE,
          JOB_FAILING,
          JOB_INCOMPLETE,
          POOL_UNASSIGNED,
          POOL_FAILING,
          WORK_STUCK,
          ELECTION_VACANT,
          ELECTION_FAILING ->
          true;
      default -> false;
    };
  }

  /** As in {@code host_down}. */
  public String word() {
    return name().toLowerCase(Locale.ROOT);
  }

  /** The path at which every daemon serves its runbook. */
  public String runbook() {
    return "/docs/runbooks.md#" + word();
  }
}
