package io.ringdaemon.job;

import io.ringdaemon.proto.Job;
import io.ringdaemon.proto.JobRequest;
import io.ringdaemon.proto.JobRequest.Verb;
import io.ringdaemon.proto.JobResult;
import io.ringdaemon.proto.JobResult.Decision;
import io.ringdaemon.proto.JobRun;
import io.ringdaemon.proto.JobRun.State;

/**
 * Notices that a run of a cron job has gone on beside a later one. Nothing stops a run that is
 * given up as lost, so this shows when its holder renews it or reports its end after all. Pure;
 * times are Unix milliseconds.
 */
final class Overlaps {
  static final String OVERLAPPED =
      "The run wasn't renewed in time, and a later run began beside it.";
  static final String UNRENEWED =
      "The run wasn't renewed in time and counted as lost, so another one could have begun beside it.";

  /**
   * An overlap that continues is stored again only at this interval, because each change of a job
   * counts as a renewal of its latest run.
   */
  private static final long REFRESH = 60_000;

  private Overlaps() {}

  /** Adds to the answer to a renewal or an end what became of the run while it wasn't renewed. */
  static JobResult checked(Job before, JobRequest request, JobResult result, long now) {
    JobRun told = request.getRun();
    if (JobRules.isService(before) || told.getState() == State.LOST || told.getUnstarted()) {
      return result;
    }
    int index = JobRules.indexOf(before, told);
    if (index < 0) {
      return ofForgottenRun(before, request, result, now);
    }
    JobRun known = before.getRuns(index);
    Job.Builder next = result.getJob().toBuilder();
    JobRun.Builder run = next.getRunsBuilder(index);
    if (JobRules.isGivenUp(known)) {
      run.setUnrenewed(true);
      if (known.getOverlapped() || hasSuccessor(before, known, request, now)) {
        run.setOverlapped(true);
        if (JobRules.isGivenUp(run.build()) || run.getReason().isEmpty()) {
          run.setReason(OVERLAPPED);
        }
        if (!known.getOverlapped() || mustStore(before, request, now)) {
          next.setOverlap(overlap(known, now));
        }
      }
    }
    return result.toBuilder()
        .setJob(next)
        .setWarning(run.getOverlapped() ? OVERLAPPED : run.getUnrenewed() ? UNRENEWED : "")
        .build();
  }

  /** Later runs have pushed the run out of the history, so only its holder knows its epoch. */
  private static JobResult ofForgottenRun(Job job, JobRequest request, JobResult result, long now) {
    JobRun told = request.getRun();
    if (told.getEpoch() == 0
        || job.getRunsList().stream().anyMatch(it -> it.getEpoch() == told.getEpoch())
        || !hasSuccessor(job, told, request, now)) {
      return result;
    }
    JobResult.Builder next = result.toBuilder().setWarning(OVERLAPPED);
    if (mustStore(job, request, now)) {
      next.getJobBuilder().setOverlap(overlap(told, now));
    }
    return request.getVerb() == Verb.END
        ? next.setDecision(Decision.GRANTED).clearReason().build()
        : next.build();
  }

  /** Whether a later run began before the holder sent the request for the first time. */
  private static boolean hasSuccessor(Job job, JobRun run, JobRequest request, long now) {
    return job.getRunsList().stream()
        .filter(it -> it.getEpoch() > run.getEpoch() && hasStarted(it))
        // A begin in the future was dated by another leader's clock, so it proves no pause.
        .anyMatch(it -> it.getBegan() <= now - request.getWaited() || it.getBegan() > now);
  }

  /** A command that couldn't be started is recorded as an extra run that ends as it begins. */
  private static boolean hasStarted(JobRun run) {
    return !run.getUnstarted() && !(run.getExtra() && run.getBegan() == run.getEnded());
  }

  private static boolean mustStore(Job job, JobRequest request, long now) {
    return request.getVerb() == Verb.END || Math.abs(now - job.getOverlap().getEnded()) >= REFRESH;
  }

  private static JobRun overlap(JobRun run, long now) {
    return JobRun.newBuilder()
        .setEpoch(run.getEpoch())
        .setNode(run.getNode())
        .setEnded(now)
        .build();
  }
}
