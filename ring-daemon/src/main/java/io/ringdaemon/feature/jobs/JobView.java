package io.ringdaemon.feature.jobs;

import io.ringdaemon.job.DaylightSaving;
import io.ringdaemon.job.JobRules;
import io.ringdaemon.proto.Job;
import io.ringdaemon.proto.JobRun;
import io.ringdaemon.proto.JobRun.State;
import io.ringdaemon.proto.JobSkip;
import io.ringdaemon.time.GoDuration;
import java.time.Duration;
import java.time.ZoneId;
import java.util.Locale;
import java.util.Optional;

/** A job at one moment, in the words of the page and the API. */
record JobStatus(Job job, JobRing ring, long now) {
  private static final long MINUTE = 60_000;

  String name() {
    return job.getName();
  }

  JobRun last() {
    return job.getRuns(0);
  }

  /** Empty for a service. */
  String every() {
    return job.getEvery() == 0 ? "" : GoDuration.print(Duration.ofMillis(job.getEvery()));
  }

  boolean overdue() {
    long shift = DaylightSaving.shift(ZoneId.systemDefault(), now, job.getEvery());
    return JobRules.isOverdue(job, now - shift);
  }

  int failures() {
    return job.getPaused() ? 0 : JobRules.failures(job, now);
  }

  boolean failing() {
    return failures() > 0;
  }

  /** The run that the status is about. A cron job that runs again hasn't recovered yet. */
  JobRun decisive() {
    boolean running = last().getState() == State.RUNNING;
    return running && (job.getEvery() > 0 || failing()) && job.getRunsCount() > 1
        ? job.getRuns(1)
        : last();
  }

  /** A line that was refused in its last period, because another one has its name. */
  Optional<JobSkip> conflict() {
    return job.getSkipsList().stream()
        .filter(it -> it.getCause() == JobSkip.Cause.CONFLICT && it.getEvery() != job.getEvery())
        .filter(it -> now - it.getLast() <= it.getEvery() * 7 / 6 + MINUTE)
        .findFirst();
  }

  String status() {
    if (job.getPaused()) {
      return "paused";
    }
    if (failing() || overdue()) {
      return failing() ? "failing" : "overdue";
    }
    State state = decisive().getState();
    if (state == State.LOST) {
      return "lost";
    }
    if (state == State.STOPPED || (job.getEvery() == 0 && state != State.RUNNING)) {
      return "stopped";
    }
    return conflict().isPresent() ? "conflict" : "healthy";
  }

  /** Whether somebody should look at it. A service may be on its way to another host. */
  boolean warns() {
    return switch (status()) {
      case "healthy", "paused" -> false;
      case "lost", "stopped" -> job.getEvery() > 0;
      default -> true;
    };
  }

  static String state(JobRun run) {
    return run.getState().name().toLowerCase(Locale.ROOT);
  }

  static String cause(JobSkip skip) {
    return skip.getCause().name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
