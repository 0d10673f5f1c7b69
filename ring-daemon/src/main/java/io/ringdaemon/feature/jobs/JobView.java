package io.ringdaemon.feature.jobs;

import io.ringdaemon.job.JobRules;
import io.ringdaemon.job.JobStatus;
import io.ringdaemon.proto.Job;
import io.ringdaemon.proto.JobRun;
import io.ringdaemon.proto.JobSkip;
import io.ringdaemon.text.Printable;
import io.ringdaemon.time.GoDuration;
import io.ringdaemon.web.health.When;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * A job as this node sees it at one moment, for the page, the API and hooks.
 *
 * @param now Unix milliseconds by the clock that dated the job
 * @param unconfirmed see {@link JobMember#isUnconfirmed}
 */
record JobView(Job job, JobRing ring, long now, boolean unconfirmed) {

  /** A standby takes a lost service within so many milliseconds. */
  private static final long TAKEOVER = 3_000;

  /** When a job was paused, and by whom. 0 and empty if that wasn't stored. */
  record Pause(long at, String by) {
    /** Completes "The job was paused". */
    String text(Instant now) {
      return (at == 0 ? "" : " at " + When.at(Instant.ofEpochMilli(at), now))
          + (by.isEmpty() ? "" : " by " + Printable.text(by));
    }
  }

  /** Empty unless it is paused. */
  Optional<Pause> pause() {
    if (!job.getPaused()) {
      return Optional.empty();
    }
    return Optional.of(
        job.getPausedAt() < job.getResumed()
            ? new Pause(0, "")
            : new Pause(job.getPausedAt(), job.getPausedBy()));
  }

  String name() {
    return job.getName();
  }

  JobRun last() {
    return job.getRuns(0);
  }

  boolean isService() {
    return JobRules.isService(job);
  }

  /** Empty for a service. */
  String every() {
    return isService() ? "" : GoDuration.print(Duration.ofMillis(job.getEvery()));
  }

  boolean running() {
    return JobRules.isRunning(job) && !unconfirmed;
  }

  boolean overdue() {
    return JobStatus.isOverdue(job, now, ZoneId.systemDefault());
  }

  /** Whether it is a lost service that no standby has taken, unless it may rest for longer. */
  boolean isStranded() {
    return isService()
        && !job.getPaused()
        && job.getOverdue() == 0
        && last().getState() == JobRun.State.LOST
        && now - Math.max(last().getEnded(), job.getResumed()) > TAKEOVER;
  }

  int failures() {
    return job.getPaused() ? 0 : JobRules.failures(job, now);
  }

  boolean failing() {
    return failures() > 0;
  }

  JobRun decisive() {
    return JobStatus.decisiveRun(job, now);
  }

  List<JobSkip> skips() {
    return JobStatus.skips(job, now);
  }

  OptionalLong nextDue() {
    return JobStatus.nextDue(job);
  }

  /** Whether the due time of its last run didn't fit the cluster's clock. */
  boolean hasWrongClock() {
    return last().getWrongClock() && !job.getPaused();
  }

  JobStatus status() {
    return JobStatus.of(job, now, ZoneId.systemDefault(), unconfirmed);
  }

  boolean warns() {
    return status().warns(job);
  }

  /** The state of one of its runs, as in the API. */
  String state(JobRun run) {
    return unconfirmed && run.getState() == JobRun.State.RUNNING
        ? JobStatus.UNKNOWN.word()
        : word(run.getState());
  }

  /** A state or the cause of a skip, as in the API. */
  static String word(Enum<?> value) {
    return value.name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
