package io.ringdaemon.feature.jobs;

import io.ringdaemon.job.JobTable;
import io.ringdaemon.proto.Job;
import java.nio.file.Path;

/**
 * Saved jobs of a ring that this node no longer keeps in gossip. Other hosts may still run them
 * there, so none may begin here until a store has it.
 */
record LeftJobs(String ring, Path file, JobTable table) {
  /** Whether the file knows more of a job than {@code stored}, its entry in a store. */
  boolean isAheadOf(Job stored) {
    Job saved = table.job(stored.getName());
    return !saved.getRemoved() && saved.getIndex() > stored.getIndex();
  }

  boolean isCoveredBy(JobTable stored) {
    return table.jobs().stream().noneMatch(job -> isAheadOf(stored.job(job.getName())));
  }

  String refusal() {
    return ("The job was left behind in the gossip ring %s, so it could run twice. Configure that ring as before,"
            + " see docs/jobs.md. Or, if no host uses it, delete %s and restart the daemon: its jobs then forget their last runs and pauses.")
        .formatted(ring, file);
  }
}
