package io.ringdaemon.job;

import io.ringdaemon.proto.Job;
import io.ringdaemon.proto.JobPeriods;
import io.ringdaemon.proto.JobRequest;
import io.ringdaemon.proto.JobResult;
import io.ringdaemon.proto.JobRun;

/**
 * Tells a deploy that changes a job's period from two programs that share its name. In both cases,
 * processes of one application ask with different periods. That counts as a deploy until it has
 * gone on for two of the longer periods.
 *
 * <p>Pure; times are Unix milliseconds.
 */
final class PeriodChanges {
  private PeriodChanges() {}

  static boolean isDeploy(Job job, JobRequest request, long now) {
    JobPeriods periods = including(job, request, now);
    return differs(job, request) && now - periods.getSince() < 2 * periods.getLongest();
  }

  /**
   * Whether another process of the same application has taken the last turn, with another period.
   */
  static boolean differs(Job job, JobRequest request) {
    JobRun asking = request.getRun();
    return JobRules.isCronJob(job)
        && JobRules.isCronJob(request)
        && job.getEvery() != request.getEvery()
        && !asking.getApplication().isEmpty()
        && DueTimes.lastTurn(job)
            .filter(last ->
                last.getApplication().equals(asking.getApplication())
                    && !Turns.asksAgain(last, asking))
            .isPresent();
  }

  /** Notes the request in the result's job. {@code before} is the job that it was decided on. */
  static JobResult noted(JobResult result, Job before, JobRequest request, long now) {
    if (!differs(before, request)
        || request.getNow()
        || result.getDecision() == JobResult.Decision.WAIT
        || before.getRuns(0).getSilent()) {
      return result;
    }
    JobPeriods next = including(before, request, now);
    long news = Math.abs(next.getUntil() - before.getPeriods().getUntil());
    return news < Math.max(next.getLongest() / 4, minPause(before))
        ? result
        : result.toBuilder().setJob(result.getJob().toBuilder().setPeriods(next)).build();
  }

  /** The noted time, extended by this request; or a new one if that has ended. */
  private static JobPeriods including(Job job, JobRequest request, long now) {
    JobPeriods known = job.getPeriods();
    if (now < known.getSince() || now > known.getUntil() + minPause(job)) {
      known = JobPeriods.newBuilder().setSince(now).build();
    }
    long longest = Math.max(known.getLongest(), Math.max(job.getEvery(), request.getEvery()));
    long pause = Math.max(longest, request.getRun().getNext() - request.getRun().getDue());
    return known.toBuilder()
        .setLongest(longest)
        .setUntil(Math.max(known.getUntil(), now + pause + longest / 2))
        .build();
  }

  /** Between two changes of the job, each of which counts as a renewal of its run. */
  private static long minPause(Job job) {
    return JobRules.isRunning(job) ? Skips.MIN_SKIP_INTERVAL : 0;
  }
}
