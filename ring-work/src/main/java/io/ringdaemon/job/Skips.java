package io.ringdaemon.job;

import io.ringdaemon.proto.Job;
import io.ringdaemon.proto.JobRefusal;
import io.ringdaemon.proto.JobRequest;
import io.ringdaemon.proto.JobResult;
import io.ringdaemon.proto.JobRun;
import io.ringdaemon.proto.JobSkip;
import io.ringdaemon.proto.JobSkip.Cause;
import java.util.Optional;

/**
 * Records the turns in which nobody ran a cron job. Pure; times are Unix milliseconds.
 *
 * <p>A refusal is normal if another host has just taken the turn. A caller that polls is refused
 * all the time, so its refusal is only noted, and becomes a skip if no run follows in time. Every
 * other refusal is a skip at once.
 */
final class Skips {
  private static final long MINUTE = 60_000;

  /**
   * A skip is counted at most this often. Each change of a job restarts its {@link RunTimers}, so
   * this must be longer than it takes to notice a silent run.
   */
  static final long MIN_SKIP_INTERVAL = 10_000;

  private static final long MAX_SKIP_INTERVAL = 50_000;

  /** By how much a caller that polls may miss the end of a period. */
  private static final long POLL_MARGIN = 1_000;

  private Skips() {}

  /**
   * Adds to the refusal of a cron job that nobody runs it in this turn, if that is so. While a run
   * is {@code silent} the job isn't changed, because that would put off the run's end.
   */
  static JobResult refused(JobResult refusal, JobRequest request, long now, boolean silent) {
    Job job = refusal.getJob();
    Optional<JobSkip.Builder> skip = skip(job, request, now);
    JobResult.Builder result = refusal.toBuilder();
    skip.ifPresent(it -> result.setReason(it.getReason()).setSkipped(true));
    if (!silent && !job.getRuns(0).getSilent()) {
      result.setJob(
          skip.map(it -> with(job, it, request, now))
              .orElseGet(() -> withRefusal(job, request, now)));
    }
    return result.build();
  }

  private static Optional<JobSkip.Builder> skip(Job job, JobRequest request, long now) {
    if (job.getPaused()) {
      return Optional.of(paused());
    }
    Optional<JobSkip.Builder> conflict = conflict(job, request, now);
    if (conflict.isPresent()) {
      return conflict;
    }
    if (!Turns.hadTurn(job, request, now)) {
      return Optional.of(stillRunning(job));
    }
    Optional<JobRun> last = DueTimes.measuredFrom(job, request, now);
    Optional<String> why =
        last.isPresent()
            ? DueTimes.whySkipped(job, last.get(), request)
            : whySkipped(job, request, now);
    boolean costsRun = last.filter(it -> DueTimes.hasMoved(job, it, request)).isPresent();
    return why.map(reason -> of(Cause.TOO_SOON, reason).setUnserved(costsRun));
  }

  private static Optional<JobSkip.Builder> conflict(Job job, JobRequest request, long now) {
    String asking = request.getRun().getApplication();
    if (PeriodChanges.isDeploy(job, request, now)) {
      return Optional.empty();
    }
    if (PeriodChanges.differs(job, request)) {
      return Optional.of(
          of(
                  Cause.CONFLICT,
                  "A process of %s with a period of %s didn't run the job, because another one keeps asking for it with %s. Give each job its own name, or finish the deploy that changes the period."
                      .formatted(
                          asking, Turns.text(request.getEvery()), Turns.text(job.getEvery())))
              .setApplication(asking));
    }
    if (job.getEvery() != request.getEvery()) {
      return Optional.of(
          of(
              Cause.CONFLICT,
              "A line with --every=%s didn't run, because %s has the same name. Give each its own name. If they do the same work, give them the same options instead. If only its schedule has changed, this ends with its next run."
                  .formatted(
                      Turns.text(request.getEvery()),
                      JobRules.isService(job)
                          ? "a service"
                          : "one with --every=" + Turns.text(job.getEvery()))));
    }
    return Turns.otherApplication(job, request)
        .map(other ->
            of(
                    Cause.CONFLICT,
                    "The application %s didn't run the job, because %s has one with the same name. Give each job its own name, unless the application is being renamed."
                        .formatted(asking, other))
                .setApplication(asking));
  }

  /** Why it is a skip that the last run began less than a turn ago; empty if it is none. */
  private static Optional<String> whySkipped(Job job, JobRequest request, long now) {
    if (job.getTurn() - now > MINUTE) {
      return Optional.of("The last turn is dated in the future. Check the clocks.");
    }
    JobRun last = job.getRuns(0);
    long since = Turns.sinceTurn(job, request, now);
    boolean hostAsksAgain =
        since >= 0
            && last.getNode().equals(request.getRun().getNode())
            && !last.getHolder().equals(request.getRun().getHolder());
    return !request.getPolling()
            && (hostAsksAgain || since > Math.max(request.getEvery() / 6, MINUTE))
        ? Optional.of(
            "The job has had its turn on %s %s earlier. With --every=%s, a turn lasts %s."
                .formatted(
                    last.getNode(),
                    Turns.text(since),
                    Turns.text(request.getEvery()),
                    Turns.text(Turns.length(request))))
        : Optional.empty();
  }

  static JobSkip.Builder paused() {
    return of(Cause.PAUSED, "The job is paused.");
  }

  static JobSkip.Builder stillRunning(Job job) {
    return of(
        Cause.STILL_RUNNING, "The last run hasn't ended on " + job.getRuns(0).getNode() + ".");
  }

  static JobSkip.Builder of(Cause cause, String reason) {
    return JobSkip.newBuilder().setCause(cause).setReason(reason);
  }

  /** Notes the first refusal after a run that may have been meant for the next period. */
  private static Job withRefusal(Job job, JobRequest request, long now) {
    JobRun last = job.getRuns(0);
    long since = Turns.sinceTurn(job, request, now);
    if (!request.getPolling()
        || job.getRefusal().getAfter() == last.getEpoch()
        || DueTimes.measuredFrom(job, request, now).isPresent()
        || (since <= request.getEvery() / 6 && !Turns.asksAgain(last, request.getRun()))) {
      return job;
    }
    return job.toBuilder()
        .setRefusal(
            JobRefusal.newBuilder()
                .setAfter(last.getEpoch())
                .setNode(request.getRun().getNode())
                .setSinceTurn(Math.max(0, since)))
        .build();
  }

  /**
   * The skip that the noted refusal has become, if no run was asked for until {@code time}. That
   * takes a period from the refusal. But a scheduler's next call comes at just that time, so a
   * period and a half since the last turn is enough as well.
   */
  static Optional<JobSkip> unserved(Job job, long time) {
    JobRefusal refusal = job.getRefusal();
    long every = job.getEvery();
    long refused = job.getTurn() + refusal.getSinceTurn();
    long limit = every + Math.min(Math.max(refusal.getSinceTurn(), every / 6), every / 2);
    if (refusal.getAfter() != job.getRuns(0).getEpoch()
        || !job.hasRefusal()
        || time - job.getTurn() <= Math.max(limit + POLL_MARGIN, job.getOverdue())
        || job.getPaused()
        || job.getResumed() > refused
        || job.getSkipsList().stream().anyMatch(it -> it.getAfter() == refusal.getAfter())) {
      return Optional.empty();
    }
    return Optional.of(
        of(
                Cause.TOO_SOON,
                "A call came %s after the start of the last run and was refused, because a turn lasts %s. Then its period passed without a run. Pass due times, or lower \"every\"."
                    .formatted(Turns.text(refusal.getSinceTurn()), Turns.text(Turns.length(every))))
            .setUnserved(true)
            .setNode(refusal.getNode())
            .setEvery(every)
            .setAfter(refusal.getAfter())
            .setFirst(refused)
            .setLast(refused)
            .setCount(1)
            .build());
  }

  /** Before a new turn, records the turns since the last one that have no skip yet. */
  static Job withGap(Job job, JobRequest request, long now) {
    if (job.getRemoved() || JobRules.isService(job) || job.getTurn() == 0) {
      return job;
    }
    if (DueTimes.measuredFrom(job, request, now).isPresent()) {
      return withDueGap(job, request, now);
    }
    Job noted =
        unserved(job, now - request.getWaited() - request.getShift())
            .map(skip -> job.toBuilder().addSkips(0, skip).build())
            .orElse(job);
    return missed(noted, request, now).map(skip -> add(noted, skip)).orElse(noted);
  }

  private static Job withDueGap(Job job, JobRequest request, long now) {
    return DueTimes.measuredFrom(job, request, now)
        .flatMap(last -> DueTimes.gap(job, last, request))
        .map(skip -> add(job, skip))
        .orElse(job);
  }

  /** The time since the last turn, if the job was overdue and no skip explains that. */
  private static Optional<JobSkip.Builder> missed(Job job, JobRequest request, long now) {
    long gap = now - request.getWaited() - Math.max(job.getTurn(), job.getResumed());
    long limit = Turns.limit(job) + request.getShift();
    if (gap <= limit || job.getSkipsList().stream().anyMatch(it -> now - it.getLast() <= limit)) {
      return Optional.empty();
    }
    long count = Math.max(1, Math.round((double) gap / job.getEvery()) - 1);
    long first = now - request.getWaited() - gap + Math.min(gap, job.getEvery());
    return Optional.of(
        of(
                Cause.MISSED,
                "No request reached a leader for %s. Cron didn't start the job, all hosts were drained, or nobody led."
                    .formatted(Turns.text(gap)))
            .setEvery(job.getEvery())
            .setFirst(first)
            .setLast(first + (count - 1) * job.getEvery())
            .setCount(count));
  }

  /** Records the skip of a refused request. The hosts of one turn count once. */
  private static Job with(Job job, JobSkip.Builder skip, JobRequest request, long now) {
    JobRun asking = request.getRun();
    skip.setNode(asking.getNode())
        .setEvery(request.getEvery())
        .setFirst(now)
        .setLast(now)
        .setCount(1);
    if (!DueTimes.hasWrongClock(job, request, now)) {
      skip.setFirstDue(asking.getDue()).setLastDue(asking.getDue()).setNext(asking.getNext());
    }
    int entry = entryFor(job, skip);
    if (entry >= 0) {
      JobSkip known = job.getSkips(entry);
      long interval = Math.clamp(Turns.length(request), MIN_SKIP_INTERVAL, MAX_SKIP_INTERVAL);
      boolean recent = Math.abs(now - known.getLast()) < interval;
      boolean byDue = skip.getLastDue() > 0 && known.getLastDue() > 0;
      if (byDue
          ? skip.getLastDue() <= known.getLastDue() || (recent && JobRules.isRunning(job))
          : recent) {
        return job;
      }
    }
    return add(skip.getCause() == Cause.CONFLICT ? job : withDueGap(job, request, now), skip);
  }

  /** Skips of one kind between two runs are one entry. */
  private static Job add(Job job, JobSkip.Builder skip) {
    Job.Builder next = job.toBuilder();
    int entry = entryFor(job, skip);
    if (entry >= 0) {
      JobSkip known = job.getSkips(entry);
      skip.setFirst(known.getFirst())
          .setUnserved(known.getUnserved() || skip.getUnserved())
          .setFirstDue(known.getFirstDue() > 0 ? known.getFirstDue() : skip.getFirstDue())
          .setLastDue(Math.max(known.getLastDue(), skip.getLastDue()))
          .setNext(Math.max(known.getNext(), skip.getNext()))
          .setCount(known.getCount() + skip.getCount());
      next.removeSkips(entry);
    }
    return next.addSkips(0, skip.setAfter(job.getRuns(0).getEpoch())).build();
  }

  /** The index of the entry that counts such skips since the last run, or -1. */
  private static int entryFor(Job job, JobSkip.Builder skip) {
    for (int i = 0; i < job.getSkipsCount(); i++) {
      JobSkip known = job.getSkips(i);
      if (known.getAfter() == job.getRuns(0).getEpoch()
          && known.getCause() == skip.getCause()
          && known.getEvery() == skip.getEvery()) {
        return i;
      }
    }
    return -1;
  }
}
