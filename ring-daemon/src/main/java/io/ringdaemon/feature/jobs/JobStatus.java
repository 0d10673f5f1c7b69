package io.ringdaemon.feature.jobs;

import io.ringdaemon.job.JobRules;
import io.ringdaemon.proto.Job;
import io.ringdaemon.proto.JobRun;
import io.ringdaemon.time.GoDuration;
import java.time.Duration;
import java.util.Locale;

/** A job at one moment, in the words of the page and the API. */
record JobStatus(Job job, JobRing ring, long now) {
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
    return JobRules.isOverdue(job, now);
  }

  int failures() {
    return job.getPaused() ? 0 : JobRules.failures(job, now);
  }

  boolean failing() {
    return failures() >= 2;
  }

  String status() {
    if (job.getPaused()) {
      return "paused";
    }
    return failing() ? "failing" : overdue() ? "overdue" : "healthy";
  }

  static String state(JobRun run) {
    return run.getState().name().toLowerCase(Locale.ROOT);
  }
}
