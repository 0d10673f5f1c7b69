package io.ringdaemon.job;

import io.ringdaemon.proto.Job;
import io.ringdaemon.proto.JobRun;
import io.ringdaemon.proto.JobRun.State;
import io.ringdaemon.proto.JobSkip;
import java.time.ZoneId;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;

/** The status of a job, as pages, the API and hooks name it. */
public enum JobStatus {
  HEALTHY,
  PAUSED,
  FAILING,
  OVERDUE,
  LOST,
  STOPPED,
  CONFLICT,
  /** The table says that the service runs, but no leader has confirmed that for too long. */
  UNKNOWN,
  /** A run has recently gone on beside a later one. */
  OVERLAPPED,
  /** A period or a due time has recently passed without a run, and no caller was told. */
  SKIPPED;

  /** How long a turn that was given back may wait for another process. */
  private static final long TIME_TO_TAKE_OVER = 60_000;

  /** How long a request may be on its way to a grant, before its period counts as passed. */
  private static final long TIME_TO_GRANT = 10_000;

  /**
   * The status of a job.
   *
   * @param now Unix milliseconds by the clock that dated the job
   * @param unconfirmed see {@link JobMember#isUnconfirmed}
   */
  public static JobStatus of(Job job, long now, ZoneId zone, boolean unconfirmed) {
    if (job.getPaused()) {
      return PAUSED;
    }
    if (unconfirmed) {
      return UNKNOWN;
    }
    if (JobRules.failures(job, now) > 0) {
      return FAILING;
    }
    if (isOverdue(job, now, zone)) {
      return OVERDUE;
    }
    if (job.hasOverlap() && isRecent(job.getOverlap().getEnded(), job.getEvery(), now)) {
      return OVERLAPPED;
    }
    JobRun run = decisiveRun(job, now);
    State state = run.getState();
    if (state == State.LOST) {
      return LOST;
    }
    boolean mayBeTakenOver = run.getUnstarted() && now - run.getEnded() < TIME_TO_TAKE_OVER;
    if ((state == State.STOPPED && !mayBeTakenOver)
        || (JobRules.isService(job) && state != State.RUNNING)) {
      return STOPPED;
    }
    if (conflict(job, now).isPresent()) {
      return CONFLICT;
    }
    return unserved(job, now).isPresent() ? SKIPPED : HEALTHY;
  }

  /** Whether the job should have begun by now, with an allowance for daylight saving. */
  public static boolean isOverdue(Job job, long now, ZoneId zone) {
    return JobRules.isOverdue(job, now - DaylightSaving.shift(zone, now, job.getEvery()));
  }

  /**
   * The run that the status is about. While a cron job or a failing service runs again, that is the
   * run before, because it hasn't recovered yet.
   */
  public static JobRun decisiveRun(Job job, long now) {
    JobRun last = job.getRuns(0);
    boolean undecided =
        JobRules.isRunning(job) && (JobRules.isCronJob(job) || JobRules.failures(job, now) > 0);
    return job.getRunsList().stream()
        .filter(run -> undecided && run.getEpoch() <= last.getEpoch())
        .skip(1)
        .filter(run -> !run.getUnstarted())
        .findFirst()
        .orElse(last);
  }

  /**
   * A line or an application that was refused in its last period, because another one has its name.
   */
  public static Optional<JobSkip> conflict(Job job, long now) {
    return job.getSkipsList().stream()
        .filter(it -> it.getCause() == JobSkip.Cause.CONFLICT)
        .filter(it -> it.getEvery() != job.getEvery() || !it.getApplication().isEmpty())
        .filter(it ->
            isRecent(it.getLast(), it.getEvery(), now)
                || now <= it.getNext() + Turns.grace(it.getEvery()))
        .findFirst();
  }

  private static Optional<JobSkip> unserved(Job job, long now) {
    return skips(job, now).stream()
        .filter(it -> it.getUnserved() && isRecent(it.getLast(), it.getEvery(), now))
        .findFirst();
  }

  /** Whether the job hasn't yet had a whole period in which the same could happen again. */
  private static boolean isRecent(long time, long every, long now) {
    return Math.abs(now - time) <= every + Turns.grace(every);
  }

  /** The job's skips, the latest first. That may be one that only its next run will store. */
  public static List<JobSkip> skips(Job job, long now) {
    return Stream.concat(
            Skips.unserved(job, now - TIME_TO_GRANT).stream(), job.getSkipsList().stream())
        .toList();
  }

  /**
   * The accounts that have asked for the job in about its last period. An empty name isn't known.
   */
  public static List<String> accounts(Job job, long now) {
    return JobAccounts.recent(job, now);
  }

  /** When the job is due next, in Unix milliseconds; empty if its callers don't say. */
  public static OptionalLong nextDue(Job job) {
    return DueTimes.next(job);
  }

  /** What has happened to a job with this status, if its last run doesn't tell. */
  public Optional<String> reason(Job job, long now) {
    return switch (this) {
      case CONFLICT -> conflict(job, now).map(JobSkip::getReason);
      case SKIPPED -> unserved(job, now).map(JobSkip::getReason);
      case OVERLAPPED ->
          Optional.of(
              "The run with the epoch %d on %s wasn't renewed in time, and went on beside a later run."
                  .formatted(job.getOverlap().getEpoch(), job.getOverlap().getNode()));
      default -> Optional.empty();
    };
  }

  /** Whether somebody should look at the job. A service may be on its way to another host. */
  public boolean warns(Job job) {
    return switch (this) {
      case HEALTHY, PAUSED -> false;
      case LOST, STOPPED -> JobRules.isCronJob(job);
      case FAILING, OVERDUE, CONFLICT, UNKNOWN, OVERLAPPED, SKIPPED -> true;
    };
  }

  /** As in the API. */
  public String word() {
    return name().toLowerCase(Locale.ROOT);
  }
}
