package io.ringdaemon.feature.jobs;

import io.ringdaemon.job.JobTable;
import io.ringdaemon.proto.Job;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.health.Wording;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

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

  /** A warning of the jobs that can't begin here. {@code stored} finds a job's entry in a store. */
  Optional<Finding> problem(Function<String, Job> stored) {
    List<String> names =
        table.jobs().stream()
            .map(Job::getName)
            .filter(name -> isAheadOf(stored.apply(name)))
            .toList();
    return names.isEmpty()
        ? Optional.empty()
        : Optional.of(
            new Finding(
                ProblemCode.WORK_REFUSED,
                Finding.Level.WARNING,
                names.size() + " left behind",
                "Jobs were left behind in the ring %s: %s.".formatted(ring, Wording.names(names)),
                "They don't run on this host, because they could run twice.",
                remedy()));
  }

  String refusal() {
    return "The job was left behind in the gossip ring %s, so it could run twice. %s"
        .formatted(ring, remedy());
  }

  private String remedy() {
    return "Configure that ring as before, see docs/jobs-reference.md. Or, if no host uses it, delete %s and restart the daemon: its jobs then forget their last runs and pauses."
        .formatted(file);
  }
}
