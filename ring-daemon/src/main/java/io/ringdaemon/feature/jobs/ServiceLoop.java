package io.ringdaemon.feature.jobs;

import io.ringdaemon.daemon.console.Answer;
import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.work.LeasedWork;
import io.ringdaemon.daemon.work.Moment;
import io.ringdaemon.daemon.work.Renewal;
import io.ringdaemon.feature.jobs.JobClient.End;
import io.ringdaemon.job.JobRules;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Waits for a service, runs it, and waits again. After a failure it pauses, each time for longer,
 * so that other hosts get the service first.
 */
record ServiceLoop(Supplier<JobClient> runs, LeasedWork work, Optional<ServiceCheck> check) {
  private static final long FIRST_PAUSE = 10;

  int run() {
    long pause = 0; // seconds
    while (true) {
      Run run = await();
      JobClient job = run.job;
      work.say("Starting the command (epoch " + run.environment.get("JOB_EPOCH") + ").");
      check.ifPresent(ServiceCheck::restart);
      LeasedWork.Ended ended =
          work.run(
                  run.environment,
                  run.granted,
                  () ->
                      check
                          .filter(it -> !work.stopping())
                          .flatMap(ServiceCheck::poll)
                          .<Renewal>map(Renewal.Refused::new)
                          .orElseGet(() -> job.renew(isStarting())))
              .orElse(
                  new LeasedWork.Ended(
                      ExitCode.NO, "The host was too busy to start it.", "", "", true));
      if (work.toldToEnd()) {
        job.end(
            End.STOPPED, ended.exitCode(), reason("It got a signal.", ended), "", Duration.ZERO);
        return ended.exitCode();
      }
      boolean failed =
          ended.stopped().isEmpty() || check.flatMap(ServiceCheck::failure).isPresent();
      job.end(
          failed ? End.BY_ITSELF : ended.lapsed() ? End.LOST : End.STOPPED,
          ended.exitCode(),
          reason(ended.stopped().isEmpty() ? "The command ended." : ended.stopped(), ended),
          failed ? ended.errors() : "",
          Duration.ofMinutes(1));
      if (failed) {
        pause = nextPause(pause, run.granted.asked().age());
        work.say(
            "The command ended with exit code %d. Asking again in %d s."
                .formatted(ended.exitCode(), pause));
        pause(job, Duration.ofSeconds(pause), run.granted.asked().age());
      }
    }
  }

  private void pause(JobClient job, Duration length, Duration ran) {
    Moment began = job.now();
    FailurePause pause = new FailurePause(length, ran, 0);
    while (!pause.isOver(isStarting() ? job.runningEpoch() : 0, began.age().toNanos())) {
      job.pause();
    }
  }

  /** Whether the latest run has a check that it hasn't passed. */
  private boolean isStarting() {
    return check.filter(ServiceCheck::isStarting).isPresent();
  }

  private static String reason(String why, LeasedWork.Ended ended) {
    return ended.leftBehind().isEmpty()
        ? why
        : "It left processes behind: " + ended.leftBehind() + ". " + why;
  }

  /** Seconds to wait after a run that failed. {@code last}: the pause before; 0 if none. */
  static long nextPause(long last, Duration ran) {
    return last == 0 || ran.compareTo(JobRules.RECOVERED) >= 0
        ? FIRST_PAUSE
        : Math.min(2 * last, FailurePause.MAX.toSeconds());
  }

  private record Run(JobClient job, Map<String, String> environment, Renewal.Granted granted) {}

  /** The request to begin may have waited long, so the lease counts from a first renewal. */
  private Run await() {
    JobClient job = runs.get();
    while (true) {
      try {
        Answer answer = job.begin(Duration.ZERO);
        Renewal first =
            answer.ok() ? job.renew(check.isPresent()) : new Renewal.Refused(answer.problem());
        if (first instanceof Renewal.Granted granted && !granted.overdue()) {
          return new Run(job, job.environment(answer), granted);
        }
        String why =
            first instanceof Renewal.Refused refused
                ? refused.reason()
                : "Its lease expired before it started.";
        work.say("Waiting: " + why);
        if (answer.ok()) {
          job.end(
              first instanceof Renewal.Granted ? End.LOST : End.STOPPED, 0, why, "", Duration.ZERO);
          job = runs.get();
        }
      } catch (CommandFailure failure) {
        if (!failure.temporary()) {
          throw failure;
        }
        work.say("Waiting: " + failure.getMessage());
        job.pause();
      }
    }
  }
}
