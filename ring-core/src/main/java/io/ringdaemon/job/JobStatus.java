package io.ringdaemon.job;

import io.ringdaemon.proto.Job;
import io.ringdaemon.proto.JobRun;
import io.ringdaemon.proto.JobRun.State;
import io.ringdaemon.proto.JobSkip;
import java.time.ZoneId;
import java.util.Locale;
import java.util.Optional;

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
  UNKNOWN;

  private static final long MINUTE = 60_000;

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
    State state = decisiveRun(job, now).getState();
    if (state == State.LOST) {
      return LOST;
    }
    if (state == State.STOPPED || (job.getEvery() == 0 && state != State.RUNNING)) {
      return STOPPED;
    }
    return conflict(job, now).isPresent() ? CONFLICT : HEALTHY;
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
        JobRules.isRunning(job) && (job.getEvery() > 0 || JobRules.failures(job, now) > 0);
    return job.getRunsList().stream()
        .filter(run -> undecided && run.getEpoch() <= last.getEpoch())
        .skip(1)
        .findFirst()
        .orElse(last);
  }

  /** A line that was refused in its last period, because another one has its name. */
  public static Optional<JobSkip> conflict(Job job, long now) {
    return job.getSkipsList().stream()
        .filter(it -> it.getCause() == JobSkip.Cause.CONFLICT && it.getEvery() != job.getEvery())
        .filter(it -> now - it.getLast() <= Turns.latest(it.getEvery()) + MINUTE)
        .findFirst();
  }

  /** Whether somebody should look at the job. A service may be on its way to another host. */
  public boolean warns(Job job) {
    return switch (this) {
      case HEALTHY, PAUSED -> false;
      case LOST, STOPPED -> job.getEvery() > 0;
      case FAILING, OVERDUE, CONFLICT, UNKNOWN -> true;
    };
  }

  /** As in the API. */
  public String word() {
    return name().toLowerCase(Locale.ROOT);
  }
}
