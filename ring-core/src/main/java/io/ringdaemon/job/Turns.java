package io.ringdaemon.job;

import io.ringdaemon.proto.Job;
import io.ringdaemon.proto.JobRequest;
import io.ringdaemon.proto.JobResult;
import io.ringdaemon.proto.JobResult.Decision;
import io.ringdaemon.proto.JobRun;
import io.ringdaemon.proto.JobSkip;
import io.ringdaemon.proto.JobSkip.Cause;
import io.ringdaemon.time.GoDuration;
import java.time.Duration;
import java.util.Optional;

/**
 * Decides when a cron job is due, and records the turns in which nobody ran it. Pure; times are
 * Unix milliseconds.
 *
 * <p>A turn lasts five sixths of the period, so that hosts may be late. A refusal is normal if
 * another host has just taken the turn. Every other refusal is recorded as a skip.
 */
final class Turns {
  private static final long MINUTE = 60_000;

  /** How long a run from a terminal keeps the schedule from running the job. */
  private static final long TRIAL = 10 * MINUTE;

  /**
   * A skip is counted at most this often. Each change of a job restarts its {@link RunTimers}, so
   * this must be longer than it takes to notice a silent run.
   */
  private static final long MIN_SKIP_INTERVAL = 10_000;

  private static final long MAX_SKIP_INTERVAL = 50_000;

  private Turns() {}

  /**
   * Whether a run has already taken the turn that the request is for. A turn that lies far in the
   * future was dated by a wrong clock, and doesn't count.
   */
  static boolean hadTurn(Job job, JobRequest request, long now) {
    boolean trial = !job.getRemoved() && job.getRuns(0).getTrial() && !request.getByHand();
    return request.getEvery() > 0
        && !request.getNow()
        && sinceTurn(job, request, now) < Math.min(length(request), trial ? TRIAL : Long.MAX_VALUE)
        && job.getTurn() - now < Math.max(request.getEvery(), 10 * MINUTE);
  }

  /** When daylight saving time begins or ends, a period may be shorter. */
  static long length(JobRequest request) {
    return (request.getEvery() - request.getShift()) * 5 / 6;
  }

  /** The time without a run after which a job is overdue. */
  static long limit(Job job) {
    return job.getOverdue() > 0 ? job.getOverdue() : latest(job.getEvery()) + MINUTE;
  }

  /**
   * The longest time between two runs of a period, if the second one is as late as a host may be.
   */
  static long latest(long every) {
    return every * 7 / 6;
  }

  private static long sinceTurn(Job job, JobRequest request, long now) {
    return now - request.getWaited() - job.getTurn();
  }

  /**
   * Adds to the refusal of a cron job that nobody runs it in this turn, if that is so. While a run
   * is {@code silent} the job isn't changed, because that would put off the run's end.
   */
  static JobResult refused(JobResult refusal, JobRequest request, long now, boolean silent) {
    Job job = refusal.getJob();
    return skip(job, request, now)
        .map(
            skip ->
                JobRules.result(
                        Decision.REFUSED,
                        silent || job.getRuns(0).getSilent() ? job : with(job, skip, request, now),
                        skip.getReason())
                    .toBuilder()
                    .setSkipped(true)
                    .build())
        .orElse(refusal);
  }

  private static Optional<JobSkip.Builder> skip(Job job, JobRequest request, long now) {
    JobRun last = job.getRuns(0);
    long since = sinceTurn(job, request, now);
    if (job.getPaused()) {
      return skip(Cause.PAUSED, "The job is paused.");
    }
    if (job.getEvery() != request.getEvery()) {
      return skip(
          Cause.CONFLICT,
          "A line with --every=%s didn't run, because %s has the same name. Give each its own name. If they do the same work, give them the same options instead."
              .formatted(
                  text(request.getEvery()),
                  job.getEvery() == 0 ? "a service" : "one with --every=" + text(job.getEvery())));
    }
    if (!hadTurn(job, request, now)) {
      return skip(Cause.STILL_RUNNING, "The last run hasn't ended on " + last.getNode() + ".");
    }
    if (job.getTurn() - now > MINUTE) {
      return skip(Cause.TOO_SOON, "The last turn is dated in the future. Check the clocks.");
    }
    boolean asksAgain =
        since >= 0
            && last.getNode().equals(request.getRun().getNode())
            && !last.getHolder().equals(request.getRun().getHolder());
    return !request.getPolling() && (asksAgain || since > Math.max(request.getEvery() / 6, MINUTE))
        ? skip(
            Cause.TOO_SOON,
            "The job has had its turn on %s %s earlier. With --every=%s, a turn lasts %s."
                .formatted(
                    last.getNode(), text(since), text(request.getEvery()), text(length(request))))
        : Optional.empty();
  }

  private static Optional<JobSkip.Builder> skip(Cause cause, String reason) {
    return Optional.of(JobSkip.newBuilder().setCause(cause).setReason(reason));
  }

  /** Records the time before a new turn, if the job was overdue and no skip explains that. */
  static Job withGap(Job job, JobRequest request, long now) {
    if (job.getRemoved() || job.getEvery() == 0 || job.getTurn() == 0) {
      return job;
    }
    long gap = now - request.getWaited() - Math.max(job.getTurn(), job.getResumed());
    long limit = limit(job) + request.getShift();
    if (gap <= limit || job.getSkipsList().stream().anyMatch(it -> now - it.getLast() <= limit)) {
      return job;
    }
    long count = Math.max(1, Math.round((double) gap / job.getEvery()) - 1);
    long first = now - request.getWaited() - gap + Math.min(gap, job.getEvery());
    return job.toBuilder()
        .addSkips(
            0,
            JobSkip.newBuilder()
                .setCause(Cause.MISSED)
                .setReason(
                    "No request reached a leader for %s. Cron didn't start the job, all hosts were drained, or nobody led."
                        .formatted(text(gap)))
                .setEvery(job.getEvery())
                .setAfter(job.getRuns(0).getEpoch())
                .setFirst(first)
                .setLast(first + (count - 1) * job.getEvery())
                .setCount(count))
        .build();
  }

  /** Skips of one kind between two runs are one entry. The hosts of one turn count once. */
  private static Job with(Job job, JobSkip.Builder skip, JobRequest request, long now) {
    skip.setNode(request.getRun().getNode())
        .setEvery(request.getEvery())
        .setAfter(job.getRuns(0).getEpoch())
        .setFirst(now)
        .setLast(now)
        .setCount(1);
    Job.Builder next = job.toBuilder();
    for (int i = 0; i < job.getSkipsCount(); i++) {
      JobSkip known = job.getSkips(i);
      if (known.getAfter() == skip.getAfter()
          && known.getCause() == skip.getCause()
          && known.getEvery() == skip.getEvery()) {
        long interval = Math.max(MIN_SKIP_INTERVAL, Math.min(length(request), MAX_SKIP_INTERVAL));
        if (Math.abs(now - known.getLast()) < interval) {
          return job;
        }
        skip.setFirst(known.getFirst()).setCount(known.getCount() + 1);
        next.removeSkips(i);
        break;
      }
    }
    return next.addSkips(0, skip).build();
  }

  private static String text(long millis) {
    return GoDuration.print(Duration.ofSeconds(millis / 1_000));
  }
}
