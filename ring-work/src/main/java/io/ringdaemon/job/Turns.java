package io.ringdaemon.job;

import io.ringdaemon.proto.Job;
import io.ringdaemon.proto.JobRequest;
import io.ringdaemon.proto.JobRun;
import io.ringdaemon.time.GoDuration;
import java.time.Duration;
import java.util.Optional;

/**
 * Decides when a cron job is due. Pure; times are Unix milliseconds.
 *
 * <p>A turn lasts five sixths of the period, so that hosts may be late. It is measured between
 * {@link DueTimes} if there are any, and otherwise between starts. {@link Skips} records the turns
 * that have no run.
 */
final class Turns {
  private static final long MINUTE = 60_000;

  /** How long a run from a terminal keeps the schedule from running the job. */
  private static final long TRIAL = 10 * MINUTE;

  private Turns() {}

  /** Whether a run has already taken the turn that the request is for. */
  static boolean hadTurn(Job job, JobRequest asked, long now) {
    JobRequest request = withShorterPeriod(job, asked);
    return JobRules.isCronJob(request)
        && !request.getNow()
        && DueTimes.measuredFrom(job, request, now)
            .map(last -> DueTimes.hadTurn(last, request))
            .orElseGet(() -> startedWithinTurn(job, request, now));
  }

  /** When a job gets a longer period, its last run has taken only a turn of the old one. */
  static JobRequest withShorterPeriod(Job job, JobRequest request) {
    return JobRules.isCronJob(job)
            && job.getEvery() < request.getEvery()
            && otherApplication(job, request).isEmpty()
        ? request.toBuilder().setEvery(job.getEvery()).clearShift().build()
        : request;
  }

  /** The application that took the last turn, if the request is known to come from another. */
  static Optional<String> otherApplication(Job job, JobRequest request) {
    String asking = request.getRun().getApplication();
    return DueTimes.lastTurn(job)
        .map(JobRun::getApplication)
        .filter(other -> !asking.isEmpty() && !other.isEmpty() && !other.equals(asking));
  }

  /** A turn that lies far in the future was dated by a wrong clock, and doesn't count. */
  private static boolean startedWithinTurn(Job job, JobRequest request, long now) {
    boolean trial = !job.getRemoved() && job.getRuns(0).getTrial() && !request.getByHand();
    return sinceTurn(job, request, now) < Math.min(length(request), trial ? TRIAL : Long.MAX_VALUE)
        && job.getTurn() - now < Math.max(request.getEvery(), 10 * MINUTE);
  }

  /** When daylight saving time begins or ends, a period may be shorter. */
  static long length(JobRequest request) {
    return length(request.getEvery() - request.getShift());
  }

  static long length(long period) {
    return period * 5 / 6;
  }

  /** The time without a run after which a job is overdue. */
  static long limit(Job job) {
    return job.getOverdue() > 0 ? job.getOverdue() : job.getEvery() + grace(job.getEvery());
  }

  /** How long after its time a run may begin before anybody is warned. */
  static long grace(long every) {
    return latest(every) - every + MINUTE;
  }

  /**
   * The longest time between two runs of a period, if the second one is as late as a host may be.
   */
  static long latest(long every) {
    return every * 7 / 6;
  }

  static long sinceTurn(Job job, JobRequest request, long now) {
    return now - request.getWaited() - job.getTurn();
  }

  /** Whether the process that has started {@code run} makes another call. */
  static boolean asksAgain(JobRun run, JobRun asking) {
    return asking.getProcess() != 0
        && asking.getProcess() == run.getProcess()
        && !asking.getHolder().equals(run.getHolder())
        && !run.getUnstarted();
  }

  static String text(long millis) {
    return GoDuration.print(Duration.ofSeconds(millis / 1_000));
  }
}
