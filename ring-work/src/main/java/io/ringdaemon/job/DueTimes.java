package io.ringdaemon.job;

import io.ringdaemon.proto.Job;
import io.ringdaemon.proto.JobRequest;
import io.ringdaemon.proto.JobRun;
import io.ringdaemon.proto.JobSkip;
import io.ringdaemon.proto.JobSkip.Cause;
import java.time.Instant;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Measures a turn between the times for which two runs are due, so that it doesn't matter how late
 * either of them starts. Pure; times are Unix milliseconds.
 *
 * <p>That needs two due times that can be trusted: the request's, and that of the job's last turn.
 * Otherwise {@link Turns} measures between starts. A due time is stored in its run, so a turn
 * without one never inherits an earlier one.
 *
 * <p>Due times come from the callers' clocks. They are compared with the cluster's clock: the
 * leader's, less the {@code clock_ahead} that it notes in each run and request.
 */
final class DueTimes {
  /** A due time that lies further in the future comes from a wrong clock. */
  private static final long MAX_AHEAD = 30_000;

  /** A call may come this long after its {@code next}, or a period if that is longer. */
  private static final long MAX_BEHIND = 600_000;

  private static final long HOUR = 3_600_000;

  private DueTimes() {}

  /** The run that took the job's last turn. */
  static Optional<JobRun> lastTurn(Job job) {
    return job.getRunsList().stream()
        .filter(it -> !it.getExtra() && !it.getUnstarted())
        .findFirst();
  }

  /** Early releases have stored due times without checking them, so they are checked here. */
  private static Optional<JobRun> lastTrustedTurn(Job job) {
    return lastTurn(job)
        .filter(
            run -> run.getDue() > 0 && !run.getWrongClock() && !isAhead(run, run, run.getBegan()));
  }

  /** The last turn, if due times decide on this request. */
  static Optional<JobRun> measuredFrom(Job job, JobRequest request, long now) {
    return lastTrustedTurn(job)
        .filter(last -> request.getRun().getDue() > 0 && !isAhead(last, request.getRun(), now))
        .filter(last -> !hasWrongClock(job, request, now));
  }

  /** Whether the request's due time lies less than a turn after that of {@code last}. */
  static boolean hadTurn(JobRun last, JobRequest request) {
    long due = request.getRun().getDue();
    // Daylight saving shortens a pause in the caller's time zone, which may not be the daemon's.
    boolean mayShift = due == last.getNext() && request.getEvery() > HOUR;
    long shift = Math.max(request.getShift(), mayShift ? HOUR : 0);
    return due - last.getDue() < Turns.length(request.getEvery() - shift);
  }

  /** Why it is a skip that the request {@link #hadTurn}; empty if another process has run it. */
  static Optional<String> whySkipped(Job job, JobRun last, JobRequest request) {
    JobRun asking = request.getRun();
    if (asking.getDue() > last.getDue()) {
      return Optional.of(
          "The due time %s is only %s after that of the last run, and a turn lasts %s. If the schedule has changed, the job runs at its next due time. Otherwise check that all instances have the same schedule and time zone."
              .formatted(
                  text(asking.getDue()),
                  Turns.text(asking.getDue() - last.getDue()),
                  Turns.text(Turns.length(Turns.withShorterPeriod(job, request)))));
    }
    return job.getRunsList().stream()
        .filter(run -> run.getDue() == asking.getDue() && Turns.asksAgain(run, asking))
        .findFirst()
        .map(run -> "This process has already run the job for %s.".formatted(text(run.getDue())));
  }

  /**
   * Whether a request that {@link #hadTurn} follows a new schedule, whose next run comes well after
   * the time that {@code last} has announced. A schedule that was skipped before that run, too,
   * isn't new: it exists beside the one that runs, as in a second time zone.
   */
  static boolean hasMoved(Job job, JobRun last, JobRequest request) {
    JobRun asking = request.getRun();
    return asking.getDue() > last.getDue()
        && asking.getDue() != nextAfter(job, last, it -> it == Cause.TOO_SOON)
        && asking.getNext() - last.getNext() > Turns.grace(job.getEvery())
        && job.getSkipsList().stream()
            .noneMatch(it ->
                it.getCause() == Cause.TOO_SOON
                    && it.getNext() > last.getDue()
                    && it.getLastDue() != last.getDue());
  }

  /** Whether the request's due time doesn't fit the cluster's clock. */
  static boolean hasWrongClock(Job job, JobRequest request, long now) {
    JobRun asking = request.getRun();
    return asking.getDue() > 0 && (isAhead(asking, asking, now) || isBehind(job, request, now));
  }

  /**
   * {@code dated}: the run or request that says how far {@code now} is from the cluster's clock.
   */
  private static boolean isAhead(JobRun run, JobRun dated, long now) {
    return run.getDue() > now - dated.getClockAhead() + MAX_AHEAD;
  }

  /**
   * A clock that was set back looks like a very late call. It must not be refused until it has
   * caught up, so it counts as wrong once the job's next run is due and nobody else has begun it.
   */
  private static boolean isBehind(Job job, JobRequest request, long now) {
    JobRun asking = request.getRun();
    long asked = now - asking.getClockAhead() - request.getWaited();
    return !job.getRemoved()
        && asked - asking.getNext() > Math.max(request.getEvery(), MAX_BEHIND)
        && lastTrustedTurn(job)
            .map(last -> asking.getDue() < last.getDue() && asked >= last.getNext() - MAX_AHEAD)
            .orElse(true);
  }

  /** When the job is due next, by the cluster's clock; empty if its callers don't say. */
  static OptionalLong next(Job job) {
    // A run that goes on past the next due time makes the job overdue, so its skips don't count.
    return lastTrustedTurn(job).stream()
        .mapToLong(last -> nextAfter(job, last, it -> it == Cause.PAUSED || it == Cause.TOO_SOON))
        .findFirst();
  }

  /** The first due time after {@code last} and after the later skips that have such a cause. */
  private static long nextAfter(Job job, JobRun last, Predicate<Cause> counts) {
    return job.getSkipsList().stream()
        .filter(skip -> skip.getAfter() >= last.getEpoch() && counts.test(skip.getCause()))
        .mapToLong(JobSkip::getNext)
        .reduce(last.getNext(), Math::max);
  }

  /**
   * The due times between {@code last} and the request that have no skip yet. Only the first of
   * them is known. The others can be counted only if the schedule is regular.
   */
  static Optional<JobSkip.Builder> gap(Job job, JobRun last, JobRequest request) {
    long due = request.getRun().getDue();
    long first = nextAfter(job, last, it -> it != Cause.CONFLICT);
    if (due - first < Turns.length(request)) {
      return Optional.empty();
    }
    long count = Math.max(1, Math.round((double) (due - first) / request.getEvery()));
    long latest = first + (count - 1) * request.getEvery();
    JobSkip.Builder skip;
    if (job.getPaused() || job.getResumed() > latest) {
      skip = Skips.paused();
    } else if (JobRules.isRunning(job) || last.getEnded() > latest) {
      skip = Skips.stillRunning(job);
    } else {
      skip =
          Skips.of(
                  Cause.MISSED,
                  "Nobody ran the job when it was due. No instance asked or started its task, all hosts were drained, or nobody led.")
              // A gap that is too short to make the job overdue needs a warning of its own.
              .setUnserved(due - first <= Turns.grace(request.getEvery()));
    }
    if (count > 1 && isUneven(job, request)) {
      count = 1;
      skip.setReason(
          skip.getReason()
              + " The schedule is uneven, so any further due times before %s aren't counted."
                  .formatted(text(due)));
    }
    return Optional.of(
        skip.setEvery(request.getEvery())
            .setFirst(first)
            .setLast(count == 1 ? first : latest)
            .setFirstDue(first)
            .setLastDue(latest)
            .setNext(due)
            .setCount(count));
  }

  /** Whether the request or a run in the history has named another pause than the shortest. */
  private static boolean isUneven(Job job, JobRequest request) {
    return Stream.concat(job.getRunsList().stream(), Stream.of(request.getRun()))
        .anyMatch(run -> run.getDue() > 0 && run.getNext() - run.getDue() != request.getEvery());
  }

  static String text(long time) {
    return Instant.ofEpochMilli(time).toString();
  }
}
