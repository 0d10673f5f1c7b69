package io.ringdaemon.feature.jobs;

import io.ringdaemon.daemon.cli.Answer;
import io.ringdaemon.daemon.cli.CommandFailure;
import io.ringdaemon.daemon.cli.ExitCode;
import io.ringdaemon.daemon.cli.LeasedWork;
import io.ringdaemon.daemon.process.Moment;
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
  private static final long MAX_PAUSE = 300;

  int run() {
    long pause = 0; // seconds
    while (true) {
      Lease lease = await();
      JobClient job = lease.job;
      work.say("Starting the command (epoch " + lease.environment.get("JOB_EPOCH") + ").");
      check.ifPresent(ServiceCheck::restart);
      LeasedWork.Ended ended =
          work.run(
                  lease.environment,
                  lease.asked,
                  () -> check.flatMap(ServiceCheck::poll).or(job::renew))
              .orElse(new LeasedWork.Ended(ExitCode.NO, "The host was too busy to start it."));
      if (work.toldToEnd()) {
        job.end(ended.exitCode(), true, "It got a signal.", Duration.ZERO);
        return ended.exitCode();
      }
      boolean failed =
          ended.stopped().isEmpty() || check.flatMap(ServiceCheck::failure).isPresent();
      job.end(
          ended.exitCode(),
          !failed,
          ended.stopped().isEmpty() ? "The command ended." : ended.stopped(),
          Duration.ofMinutes(1));
      if (failed) {
        pause = nextPause(pause, lease.asked.age());
        work.say(
            "The command ended with exit code %d. Asking again in %d s."
                .formatted(ended.exitCode(), pause));
        for (Moment began = Moment.now(); began.age().toSeconds() < pause; ) {
          JobClient.pause();
        }
      }
    }
  }

  /** Seconds to wait after a run that failed. {@code last}: the pause before; 0 if none. */
  static long nextPause(long last, Duration ran) {
    return last == 0 || ran.compareTo(JobRules.RECOVERED) >= 0
        ? FIRST_PAUSE
        : Math.min(2 * last, MAX_PAUSE);
  }

  private record Lease(JobClient job, Map<String, String> environment, Moment asked) {}

  /** The request to begin may have waited long, so the lease counts from a first renewal. */
  private Lease await() {
    JobClient job = runs.get();
    while (true) {
      try {
        Answer answer = job.begin(Duration.ZERO);
        Moment asked = Moment.now();
        Optional<String> refusal = answer.ok() ? job.renew() : Optional.of(answer.problem());
        if (refusal.isEmpty()) {
          return new Lease(job, job.environment(answer), asked);
        }
        work.say("Waiting: " + refusal.get());
        if (answer.ok()) {
          job.end(0, true, refusal.get(), Duration.ZERO);
          job = runs.get();
        }
      } catch (CommandFailure failure) {
        if (!failure.temporary()) {
          throw failure;
        }
        work.say("Waiting: " + failure.getMessage());
        JobClient.pause();
      }
    }
  }
}
