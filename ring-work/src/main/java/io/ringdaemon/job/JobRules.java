package io.ringdaemon.job;

import io.ringdaemon.proto.Job;
import io.ringdaemon.proto.JobEvent;
import io.ringdaemon.proto.JobRequest;
import io.ringdaemon.proto.JobRequest.Verb;
import io.ringdaemon.proto.JobRequestOrBuilder;
import io.ringdaemon.proto.JobResult;
import io.ringdaemon.proto.JobResult.Decision;
import io.ringdaemon.proto.JobRun;
import io.ringdaemon.proto.JobRun.State;
import java.time.Duration;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * What a request does to a job. Pure; times are Unix milliseconds. Every request can be repeated.
 *
 * <p>A service may begin whenever it doesn't run. A cron job may begin once in each of its {@link
 * Turns}, unless it still runs.
 */
public final class JobRules {
  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9_][A-Za-z0-9._@:-]{0,127}");

  /** A service that has run this long has recovered from earlier failures. */
  public static final Duration RECOVERED = Duration.ofMinutes(10);

  /** Events beyond these are dropped, the oldest first, so that the latest status arrives. */
  static final int MAX_UNDELIVERED = 6;

  static final String GIVEN_BACK = "This holder has given its turn back.";

  private static final String WRONG_CLOCK =
      "The due time is far from the cluster's time, so the turn is measured from the start of the last run. Check the clocks of this host and of the leader.";

  private JobRules() {}

  /** The end of a run whose holder has died, and whose processes have certainly ended. */
  public static JobRun crashed(JobRun run) {
    return run.toBuilder()
        .setState(State.LOST)
        .setCrashed(true)
        .setReason("Its \"ring-daemon job\" has died.")
        .build();
  }

  /** The end of a run that is no longer renewed. */
  static JobRun expired(JobRun run) {
    return run.toBuilder()
        .setState(run.getExiting() ? State.STOPPED : State.LOST)
        .setReason(
            run.getExiting()
                ? "Its process exited before the task had ended."
                : "Its host stopped renewing it.")
        .build();
  }

  /** Whether a run has ended without a result from its task, which may therefore still go on. */
  static boolean isGivenUp(JobRun run) {
    return run.getState() == State.LOST || (run.getState() == State.STOPPED && run.getExiting());
  }

  public static boolean isName(String name) {
    return NAME.matcher(name).matches();
  }

  /** A service runs all the time, so it has no period. */
  public static boolean isService(Job job) {
    return job.getEvery() == 0;
  }

  /** Whether the request is for a run of a service. */
  public static boolean isService(JobRequestOrBuilder request) {
    return request.getEvery() == 0;
  }

  /** A cron job runs once in each period. */
  static boolean isCronJob(Job job) {
    return job.getEvery() > 0;
  }

  static boolean isCronJob(JobRequest request) {
    return request.getEvery() > 0;
  }

  /** Whether the table says that the job is running. */
  public static boolean isRunning(Job job) {
    return !job.getRemoved() && job.getRuns(0).getState() == State.RUNNING;
  }

  /** Whether it is a running service with a lease from the leader. */
  static boolean hasLease(Job job) {
    return isRunning(job) && RunKind.of(job) instanceof RunKind.Leased;
  }

  /** Whether a new run of the job should have begun by now. */
  public static boolean isOverdue(Job job, long now) {
    long limit = Turns.limit(job);
    JobRun last = job.getRuns(0);
    return !job.getPaused()
        && now - job.getResumed() > limit
        && (isService(job)
            ? !isRunning(job) && now - last.getEnded() > limit
            : now - last.getBegan() > limit && !awaitsDueTime(job, now));
  }

  private static boolean awaitsDueTime(Job job, long now) {
    long clusterTime = now - job.getRuns(0).getClockAhead();
    return job.getOverdue() == 0
        && DueTimes.next(job).stream()
            .anyMatch(next -> clusterTime - next <= Turns.grace(job.getEvery()));
  }

  /** How many runs in a row have failed. */
  public static int failures(Job job, long now) {
    return isService(job)
            && isRunning(job)
            && now - job.getRuns(0).getBegan() >= RECOVERED.toMillis()
        ? 0
        : job.getFailures();
  }

  /** {@code silent}: the host of the current run may have failed. */
  static JobResult apply(Job job, JobRequest request, long now, boolean silent) {
    if (job.getRemoved() && request.getVerb() != Verb.BEGIN && request.getVerb() != Verb.FAIL) {
      return result(Decision.NOT_FOUND, job, "There is no such job.");
    }
    return switch (request.getVerb()) {
      case BEGIN -> answerBegin(job, request, now, silent);
      case RENEW ->
          Overlaps.checked(job, request, renew(job, request.getRun(), request.getGraceful()), now);
      case END -> Overlaps.checked(job, request, end(job, request.getRun(), now), now);
      case PAUSE -> granted(paused(job, request.getActor(), now));
      case RESUME ->
          granted(
              job.toBuilder()
                  .setPaused(false)
                  .clearPausedAt()
                  .clearPausedBy()
                  .setResumed(job.getPaused() ? now : job.getResumed()));
      case REPORT -> report(job, request);
      case DELIVERED -> delivered(job, request.getDelivery());
      case FAIL -> failToStart(job, request, now, silent);
      case PING -> result(Decision.WAIT, job, "");
      case REMOVE ->
          isRunning(job)
              ? result(Decision.REFUSED, job, runsOn(job) + " Stop or pause it first.")
              : granted(new JobEntry(job).tombstone(job.getTimestamp()).job().toBuilder());
      case FOLD, UNRECOGNIZED ->
          result(Decision.REFUSED, job, "The leader doesn't know this request. Upgrade it.");
    };
  }

  /** Of several pauses, the first counts. */
  private static Job.Builder paused(Job job, String actor, long now) {
    return job.getPaused()
        ? job.toBuilder()
        : job.toBuilder()
            .setPaused(true)
            .setPausedAt(Math.max(now, job.getResumed()))
            .setPausedBy(actor);
  }

  private static JobResult answerBegin(Job job, JobRequest request, long now, boolean silent) {
    if (job.getRunsList().stream()
        .anyMatch(it -> it.getUnstarted() && isOf(it, request.getRun()))) {
      return result(Decision.REFUSED, job, GIVEN_BACK); // the request was delayed
    }
    JobResult result =
        answerWithoutNewRun(job, request, now, silent)
            .map(it ->
                it.getDecision() == Decision.REFUSED && !request.getNow()
                    ? Skips.refused(it, request, now, silent)
                    : it)
            .map(it -> JobAccounts.noted(it, request, now, silent))
            .orElseGet(() -> begin(job, request, now));
    if (!silent) {
      result = PeriodChanges.noted(result, job, request, now);
    }
    return DueTimes.hasWrongClock(job, request, now)
        ? result.toBuilder().setWarning(WRONG_CLOCK).build()
        : result;
  }

  /** The answer to a request to begin; empty if a new run may begin. */
  private static Optional<JobResult> answerWithoutNewRun(
      Job job, JobRequest request, long now, boolean silent) {
    if (job.getRemoved()) {
      return Optional.empty();
    }
    JobRun last = job.getRuns(0);
    boolean service = isService(request);
    boolean own = isOf(last, request.getRun()); // it repeats a request whose answer was lost
    if (own && (isRunning(job) || last.getState() == State.BEGUN)) {
      return Optional.of(marked(job, false));
    }
    if (job.getPaused() && !request.getNow()) {
      return Optional.of(
          result(service ? Decision.WAIT : Decision.REFUSED, job, "The job is paused."));
    }
    if (own && !service && last.getState() == State.LOST) { // its grant has never arrived
      Job late = job.toBuilder().setRuns(0, last.toBuilder().setBegan(now)).build();
      return Optional.of(renew(late, request.getRun(), false));
    }
    boolean hadTurn = Turns.hadTurn(job, request, now);
    boolean retries =
        hadTurn
            && request.getRetry()
            && request.getWaited() < Turns.length(request)
            && !last.getNode().equals(request.getRun().getNode());
    if (isRunning(job)) {
      return Optional.of(
          result(
              service || retries || (silent && !hadTurn) ? Decision.WAIT : Decision.REFUSED,
              job,
              runsOn(job)));
    }
    boolean failed = last.getState() != State.SUCCEEDED && last.getState() != State.BEGUN;
    return !hadTurn || (retries && failed)
        ? Optional.empty()
        : Optional.of(
            result(Decision.REFUSED, job, "The job has had its turn on " + last.getNode() + "."));
  }

  private static JobResult begin(Job job, JobRequest request, long now) {
    boolean newTurn = !request.getNow() && !Turns.hadTurn(job, request, now);
    Job.Builder next =
        (newTurn ? Skips.withGap(job, request, now) : job).toBuilder().clearRefusal();
    if (!request.getNow() || job.getRemoved()) {
      next.setEvery(request.getEvery()).setOverdue(request.getOverdue());
    }
    if (newTurn) {
      next.setTurn(Math.max(0, now - request.getWaited()));
    }
    JobRun.Builder run =
        request.getRun().toBuilder()
            .setEpoch(nextEpoch(job, now))
            .setBegan(now)
            .setExtra(!newTurn)
            .setWrongClock(DueTimes.hasWrongClock(job, request, now))
            .setTrial(
                newTurn ? request.getByHand() : !job.getRemoved() && job.getRuns(0).getTrial());
    return granted(next.setRemoved(false).addRuns(0, run)).toBuilder()
        .setWarning(warningOfLostRun(job, request.getRun()))
        .build();
  }

  private static String warningOfLostRun(Job job, JobRun asking) {
    if (job.getRemoved() || isService(job)) {
      return "";
    }
    JobRun last = job.getRuns(0);
    return last.getState() == State.LOST && !last.getCrashed() && !isOf(last, asking)
        ? "The last run is lost, and may still go on beside this one on " + last.getNode() + "."
        : "";
  }

  /**
   * Records a run whose command can't be started. It takes no turn, so that a host that has the
   * command can still run it. If another host runs the job, or has had this turn, the job isn't
   * failing: then the run goes only into its history, once for each host.
   */
  private static JobResult failToStart(Job job, JobRequest request, long now, boolean silent) {
    JobRun.Builder run =
        request.getRun().toBuilder()
            .setState(State.FAILED)
            .setExtra(true)
            .setEpoch(nextEpoch(job, now))
            .setBegan(now)
            .setEnded(now);
    Job.Builder next = job.toBuilder();
    if (job.getRemoved()) {
      next.setRemoved(false).setEvery(request.getEvery()).setOverdue(request.getOverdue());
      return granted(next.addRuns(run).setFailures(1));
    }
    JobRun last = job.getRuns(0);
    if (job.getPaused() || job.getRunsList().stream().anyMatch(it -> isOf(it, request.getRun()))) {
      return granted(next);
    }
    if (!isRunning(job) && !Turns.hadTurn(job, request, now)) {
      return granted(
          next.addRuns(0, run.setTrial(last.getTrial())).setFailures(job.getFailures() + 1));
    }
    boolean known =
        job.getRunsList().stream()
            .anyMatch(it -> it.getEpoch() > last.getEpoch() && it.getNode().equals(run.getNode()));
    // Any change of a job counts as a renewal, so don't record this while its run is silent.
    return granted(known || silent || last.getSilent() ? next : next.addRuns(1, run));
  }

  /**
   * Stores an event for the hooks. It counts only for the version of the job in which the leader
   * found it, so two leaders can't both store it.
   */
  private static JobResult report(Job job, JobRequest request) {
    String holder = request.getRun().getHolder();
    if (job.getReporter().equals(holder)) {
      return granted(job.toBuilder());
    }
    if (job.getIndex() != request.getIndex()) {
      return result(Decision.REFUSED, job, "The job has changed.");
    }
    Job.Builder next = job.toBuilder().setReported(request.getEvent()).setReporter(holder);
    if (request.hasDelivery()) {
      next.addUndelivered(request.getDelivery());
    }
    return granted(next.getUndeliveredCount() > MAX_UNDELIVERED ? next.removeUndelivered(0) : next);
  }

  /**
   * Notes which hooks are done with an event. If the request names no hook, all are done, and the
   * event is removed.
   */
  private static JobResult delivered(Job job, JobEvent progress) {
    Job.Builder next = job.toBuilder().clearUndelivered();
    for (JobEvent event : job.getUndeliveredList()) {
      if (event.getId() != progress.getId()) {
        next.addUndelivered(event);
      } else if (progress.getDoneCount() > 0) {
        next.addUndelivered(event.toBuilder().clearDone().addAllDone(progress.getDoneList()));
      }
    }
    return granted(next);
  }

  /** Higher than the epoch of every earlier run, because each run made a new version. */
  private static long nextEpoch(Job job, long now) {
    return Math.max(job.getIndex() + 1, now);
  }

  /**
   * The command of a cron job goes on without its daemon, so a lost run can come back. A {@code
   * graceful} holder keeps a paused service until it has stopped it.
   */
  private static JobResult renew(Job job, JobRun asking, boolean graceful) {
    JobRun last = job.getRuns(0);
    if (!isOf(last, asking)) {
      return result(Decision.REFUSED, job, "A later run began on " + last.getNode() + ".");
    }
    if (isCronJob(job) && (isGivenUp(last) || (isRunning(job) && asking.getExiting()))) {
      JobRun.Builder run =
          last.toBuilder().setState(State.RUNNING).clearEnded().clearReason().clearSilent();
      return granted(
          job.toBuilder().setRuns(0, run.setExiting(last.getExiting() || asking.getExiting())));
    }
    if (!isRunning(job)) {
      return result(Decision.REFUSED, job, "The run has ended.");
    }
    return job.getPaused() && isService(job) && !graceful
        ? result(Decision.REFUSED, job, "The job is paused.")
        : marked(job, false);
  }

  /** Sets or removes the mark of a silent run; see {@link io.ringdaemon.lease.Lease}. */
  static JobResult marked(Job job, boolean silent) {
    return granted(job.toBuilder().setRuns(0, job.getRuns(0).toBuilder().setSilent(silent)));
  }

  /**
   * Records how a run has ended. The holder's report also counts if a leader has already declared
   * the run lost.
   */
  static JobResult end(Job job, JobRun told, long now) {
    int index = indexOf(job, told);
    if (index < 0) {
      return result(Decision.NOT_FOUND, job, "The job has no such run on this host.");
    }
    JobRun run = job.getRuns(index);
    Job.Builder next = job.toBuilder();
    if (run.getEnded() == 0 || isGivenUp(run)) {
      next.setRuns(
          index,
          run.toBuilder().clearReason().clearExiting().mergeFrom(told).clearSilent().setEnded(now));
      if (index == 0) {
        next.setFailures(
            told.getState() == State.SUCCEEDED
                ? 0
                : failures(job, now) + (isFailure(job, told.getState(), now) ? 1 : 0));
      }
      if (told.getUnstarted() && DueTimes.lastTurn(job).equals(Optional.of(run))) {
        // As if the turn before had been on time.
        next.setTurn(Math.max(0, job.getTurn() - job.getEvery())).clearRefusal();
      }
    }
    return granted(next);
  }

  /** The place in the history of the run that a request is about, or -1. */
  static int indexOf(Job job, JobRun asking) {
    return IntStream.range(0, job.getRunsCount())
        .filter(i -> isOf(job.getRuns(i), asking))
        .findFirst()
        .orElse(-1);
  }

  /**
   * Whether this end of the latest run counts as a failure. A service that is lost once has only
   * met a failed host. One that is lost again soon is probably being killed, or can't keep a lease.
   */
  private static boolean isFailure(Job job, State end, long now) {
    return end == State.FAILED
        || (end == State.LOST
            && isService(job)
            && isRunning(job)
            && job.getRunsList().stream()
                .anyMatch(it ->
                    it.getState() == State.LOST && now - it.getEnded() < RECOVERED.toMillis()));
  }

  private static boolean isOf(JobRun run, JobRun asking) {
    return run.getNode().equals(asking.getNode())
        && (asking.getEpoch() == 0 || asking.getEpoch() == run.getEpoch())
        && (asking.getHolder().isEmpty()
            ? run.getState() != State.RUNNING
            : run.getHolder().equals(asking.getHolder()));
  }

  private static String runsOn(Job job) {
    return "The job runs on " + job.getRuns(0).getNode() + ".";
  }

  private static JobResult granted(Job.Builder job) {
    return result(Decision.GRANTED, job.build(), "");
  }

  static JobResult result(Decision decision, Job job, String reason) {
    return JobResult.newBuilder().setDecision(decision).setJob(job).setReason(reason).build();
  }
}
