package io.ringdaemon.job;

import io.ringdaemon.proto.Job;
import io.ringdaemon.proto.JobRun;
import io.ringdaemon.proto.JobRun.State;
import java.util.List;
import java.util.stream.Stream;

/**
 * What a snapshot keeps of a job, and how that joins a job that exists. Pure; times are Unix
 * milliseconds.
 */
final class SavedJobs {
  private SavedJobs() {}

  /** The job with its pause, its last turn and its latest run. None of its runs can be renewed. */
  static Job of(Job job, long now) {
    return withPauseOf(job, Job.newBuilder())
        .setName(job.getName())
        .setEvery(job.getEvery())
        .setOverdue(job.getOverdue())
        .setTurn(job.getTurn())
        .setFailures(job.getFailures())
        .addAllRuns(
            Stream.concat(Stream.of(job.getRuns(0)), DueTimes.lastTurn(job).stream())
                .distinct()
                .map(run -> withoutGrant(job, run, now))
                .toList())
        .build();
  }

  private static JobRun withoutGrant(Job job, JobRun run, long now) {
    JobRun.Builder kept = run.toBuilder().clearHolder().clearProcess().clearClock().clearSilent();
    if (run.getState() != State.RUNNING) {
      return kept.build();
    }
    kept.setReason("It was running when a snapshot was saved.");
    return (JobRules.isService(job)
            ? kept.setState(State.STOPPED).setEnded(now)
            : kept.setState(State.BEGUN))
        .build();
  }

  /**
   * The job with the saved pause, and the saved turn if that is later. Equal to {@code job} if
   * neither differs.
   */
  static Job restored(Job job, Job saved) {
    if (job.getRemoved()) {
      return saved.toBuilder().addAllEdits(job.getEditsList()).build();
    }
    Job.Builder next = job.toBuilder();
    if (job.getPaused() != saved.getPaused()) {
      withPauseOf(saved, next);
    }
    if (JobRules.isCronJob(job) && JobRules.isCronJob(saved) && saved.getTurn() > job.getTurn()) {
      // A live run stays the latest, so that it can be renewed. But the last turn is no longer its
      // own.
      List<JobRun> live =
          JobRules.isRunning(job)
              ? List.of(
                  job.getRuns(0).toBuilder()
                      .setExtra(true)
                      .setTrial(saved.getRuns(0).getTrial())
                      .build())
              : List.of();
      next.setTurn(saved.getTurn())
          .setEvery(saved.getEvery())
          .setOverdue(saved.getOverdue())
          .setFailures(saved.getFailures())
          .clearRefusal()
          .clearRuns()
          .addAllRuns(live)
          .addAllRuns(saved.getRunsList())
          .addAllRuns(job.getRunsList().subList(live.size(), job.getRunsCount()));
    }
    return next.build();
  }

  static Job.Builder withPauseOf(Job source, Job.Builder job) {
    return job.setPaused(source.getPaused())
        .setPausedAt(source.getPausedAt())
        .setPausedBy(source.getPausedBy())
        .setResumed(source.getResumed());
  }

  static String summary(Job job) {
    String kind = JobRules.isService(job) ? "service" : "every " + Turns.text(job.getEvery());
    return "%s, last run %s%s"
        .formatted(
            kind,
            DueTimes.text(job.getRuns(0).getBegan() / 1_000 * 1_000),
            job.getPaused() ? ", paused" : "");
  }
}
