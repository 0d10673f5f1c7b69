package io.ringdaemon.feature.jobs;

import io.ringdaemon.internal.ComputedList;
import io.ringdaemon.job.JobRules;
import io.ringdaemon.job.JobStatus;
import io.ringdaemon.proto.JobRun;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.health.Wording;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/** The ways in which a job is in trouble, each with its own effect and remedy. */
enum JobTrouble {
  SERVICE_VACANT(ProblemCode.JOB_OVERDUE, JobStatus.OVERDUE),
  SERVICE_DEAD(ProblemCode.JOB_FAILING, JobStatus.FAILING),
  NOT_BEGUN(ProblemCode.JOB_OVERDUE, JobStatus.OVERDUE),
  HANGING(ProblemCode.JOB_OVERDUE, JobStatus.OVERDUE),
  SERVICE_RESTARTED(ProblemCode.JOB_FAILING, JobStatus.FAILING),
  RUN_FAILED(ProblemCode.JOB_FAILING, JobStatus.FAILING),
  LOST(ProblemCode.JOB_INCOMPLETE, JobStatus.LOST),
  STOPPED(ProblemCode.JOB_INCOMPLETE, JobStatus.STOPPED),
  CONFLICT(ProblemCode.JOB_INCOMPLETE, JobStatus.CONFLICT),
  UNKNOWN(ProblemCode.JOB_INCOMPLETE, JobStatus.UNKNOWN),
  OVERLAPPED(ProblemCode.JOB_INCOMPLETE, JobStatus.OVERLAPPED),
  SKIPPED(ProblemCode.JOB_INCOMPLETE, JobStatus.SKIPPED);

  /** A service that keeps failing runs again once it has outlasted its last run by so many ms. */
  private static final long MARGIN = 5_000;

  /** In milliseconds. By default, a check that never passes ends a run before that. */
  private static final long SOON = 90_000;

  private final ProblemCode code;
  private final JobStatus status;

  JobTrouble(ProblemCode code, JobStatus status) {
    this.code = code;
    this.status = status;
  }

  /** A cron job can be overdue and failing at once. */
  static List<JobTrouble> of(JobView job) {
    JobStatus status = job.status();
    List<JobTrouble> found = new ArrayList<>();
    if (job.isService()) {
      boolean hasFailed =
          status == JobStatus.FAILING && job.last().getState() == JobRun.State.FAILED;
      if (!hasFailed && (job.overdue() || job.isStranded())) {
        return List.of(SERVICE_VACANT);
      }
    } else if (job.overdue()) {
      found.add(job.running() ? HANGING : NOT_BEGUN);
    }
    if (status.warns(job.job())) {
      switch (status) {
        case FAILING ->
            found.add(
                !job.isService() ? RUN_FAILED : runsAgain(job) ? SERVICE_RESTARTED : SERVICE_DEAD);
        case LOST -> found.add(LOST);
        case STOPPED -> found.add(STOPPED);
        case CONFLICT -> found.add(CONFLICT);
        case UNKNOWN -> found.add(UNKNOWN);
        case OVERLAPPED -> found.add(OVERLAPPED);
        case SKIPPED -> found.add(SKIPPED);
        case OVERDUE, HEALTHY, PAUSED -> {}
      }
    }
    return List.copyOf(found);
  }

  /**
   * After several failures in a row, the last of them soon after its start, a start proves nothing.
   */
  private static boolean runsAgain(JobView service) {
    JobRun before = service.decisive();
    long lasted = before.getEnded() - before.getBegan();
    boolean isOnTrial =
        service.failures() > 1 && before.getState() == JobRun.State.FAILED && lasted < SOON;
    return service.running()
        && (!isOnTrial || service.now() - service.last().getBegan() >= lasted + MARGIN);
  }

  /** One finding for all these jobs, with a part for each. */
  Finding finding(List<JobView> jobs) {
    return about(jobs)
        .listing(
            new ComputedList<>(
                jobs.size(), i -> about(List.of(jobs.get(i))).withSubject(jobs.get(i).name())));
  }

  private Finding about(List<JobView> jobs) {
    String adjective = JobProblems.adjective(status);
    boolean isServiceDown = this == SERVICE_VACANT || this == SERVICE_DEAD;
    return new Finding(
            code,
            isServiceDown ? Finding.Level.ALARM : Finding.Level.WARNING,
            jobs.size() + " " + adjective,
            "%s: %s.".formatted(heading(adjective), names(jobs, JobView::name)),
            effect(jobs),
            action("ring-daemon jobs " + jobs.getFirst().name()))
        .about(jobs.stream().map(this::causeOn).toList())
        .ofKind(adjective)
        .stoppingWorkIf(isServiceDown || code == ProblemCode.JOB_OVERDUE);
  }

  private String heading(String adjective) {
    return switch (this) {
      case SERVICE_VACANT -> "Services that run nowhere";
      case SERVICE_DEAD -> "Services that fail and run nowhere";
      case SERVICE_RESTARTED -> "Services that run again after a failure";
      default -> "Jobs that are " + adjective;
    };
  }

  private String effect(List<JobView> jobs) {
    String lastHosts = names(jobs, it -> it.last().getNode());
    return switch (this) {
      case SERVICE_VACANT ->
          "Their work has stopped. They last ran on %s, and no host has taken over."
              .formatted(lastHosts);
      case SERVICE_DEAD ->
          "Their work has stopped. They last failed on %s. The hosts keep trying, with growing pauses."
              .formatted(names(jobs, it -> it.decisive().getNode()));
      case NOT_BEGUN -> "No host has begun them in time, so their work isn't done.";
      case HANGING ->
          "Their last run still runs on %s, and no new run begins until it has ended."
              .formatted(lastHosts);
      case SERVICE_RESTARTED ->
          "They were last started on %s. This warning ends when they have run for %d minutes."
              .formatted(lastHosts, JobRules.RECOVERED.toMinutes());
      case RUN_FAILED ->
          "Their last run failed, on %s. The next one begins as usual."
              .formatted(names(jobs, it -> it.decisive().getNode()));
      case LOST, STOPPED -> "Their last run may not have finished its work.";
      case CONFLICT ->
          "A job didn't run, because another application, a line or program with another period, or a service has its name.";
      case UNKNOWN ->
          "This node has heard no leader for longer than their leases. Unless one leads out of its reach, they have stopped.";
      case OVERLAPPED -> "A run that wasn't renewed in time went on beside a later one.";
      case SKIPPED -> "A period or a due time has passed without a run.";
    };
  }

  private String action(String command) {
    String look = "See where and why: " + command;
    String remove = "If a job is no longer needed: " + command + " --remove";
    return switch (this) {
      case SERVICE_VACANT -> "Start their \"ring-daemon job\" on a host. " + remove;
      case NOT_BEGUN -> "Check cron and the units on the hosts. " + remove;
      case HANGING -> "If it hangs, end its process there. See since when: " + command;
      case SERVICE_DEAD, SERVICE_RESTARTED, RUN_FAILED, LOST, STOPPED -> look;
      case CONFLICT ->
          "If they do different work, give each its own name; if not, the same options. See which: "
              + command;
      case UNKNOWN -> "Check the ring's leader and its voters, and this host's network.";
      case OVERLAPPED -> "Check their work, and what kept the process from renewing. " + look;
      case SKIPPED -> "See when and why: " + command;
    };
  }

  private static String names(List<JobView> jobs, Function<JobView, String> name) {
    return Wording.names(jobs.stream().map(name).distinct().toList());
  }

  /**
   * The host whose absence would explain or outdate this trouble; empty if there is none. A lost
   * service should have moved by now. One that was started again doesn't run on a host that is
   * down.
   */
  private String causeOn(JobView job) {
    boolean isLostTurn =
        !job.isService() && !job.overdue() && job.last().getState() == JobRun.State.LOST;
    return isLostTurn || this == SERVICE_RESTARTED ? job.last().getNode() : "";
  }
}
