package io.ringdaemon.feature.jobs;

import io.ringdaemon.daemon.console.Answer;
import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.console.Prompt;
import io.ringdaemon.daemon.console.Table;
import io.ringdaemon.daemon.work.LeasedWork;
import io.ringdaemon.daemon.work.Moment;
import io.ringdaemon.time.GoDuration;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.ConnectException;
import java.time.Duration;
import java.util.Map;
import java.util.function.IntSupplier;

/**
 * Runs a cron job if it is this host's turn. Once begun, the command runs to its end, whatever
 * happens to the daemon.
 *
 * @param byHand whether a refusal is an error. Otherwise it is silent unless the daemon warns,
 *     because cron mails all output
 * @param maxTime the command is stopped after this time
 * @param skippedExit the exit code if the job doesn't run here
 */
record CronRun(
    JobClient job, LeasedWork work, boolean byHand, Duration maxTime, IntSupplier skippedExit) {
  /** How long to keep asking while no daemon or leader answers. */
  private static final Duration PATIENCE = Duration.ofMinutes(1);

  static final Duration UNLIMITED = Duration.ofDays(36_500);

  int run() {
    work.ifEndedEarly(() -> job.giveBack("It was told to stop before its command began."));
    Answer answer = decision();
    if (!answer.ok() && !byHand) {
      String warning = Table.field(answer.body(), "warning");
      if (!warning.isEmpty() || Prompt.errorsGoToTerminal()) {
        work.say(("Not run: " + answer.problem() + " " + warning).strip());
      }
      return skippedExit.getAsInt();
    }
    Map<String, String> environment = job.environment(answer.orFail());
    try {
      String late = "exceeded --max-time of " + GoDuration.print(maxTime);
      LeasedWork.Ended ended = work.runToEnd(environment, maxTime, late, this::renew);
      int code = ended.stopped().isEmpty() ? ended.exitCode() : ExitCode.TIMED_OUT;
      job.end(
          JobClient.End.BY_ITSELF,
          code,
          ended.stopped(),
          code == 0 ? "" : ended.errors(),
          PATIENCE);
      return code;
    } catch (IOException failed) {
      String why = "Can't run the command: " + failed.getMessage();
      if (!work.hasStarted()) {
        throw afterGivingBack(new CommandFailure(ExitCode.NO, why + "."));
      }
      job.end(JobClient.End.BY_ITSELF, ExitCode.NO, why, "", PATIENCE);
      throw new CommandFailure(ExitCode.NO, why);
    }
  }

  /** The leader may have recorded the start of a run that will never begin. */
  private CommandFailure afterGivingBack(CommandFailure failure) {
    String outcome =
        job.giveBack(String.valueOf(failure.getMessage()))
            ? " The command hasn't run, and hasn't used up its turn."
            : " The command hasn't run, but its start may be recorded. If \"ring-daemon jobs\" shows a lost run, repeat it with --now.";
    return new CommandFailure(failure.exitCode(), failure.getMessage() + outcome);
  }

  private void renew() {
    try {
      var _ = job.renew(/* isStarting= */ false);
    } catch (CommandFailure unheard) {
      // the run counts as lost until a renewal arrives
    }
  }

  /** Includes the start of Java, which on a busy host would push a short turn into the next. */
  private static Duration sinceDue() {
    return Duration.ofMillis(ManagementFactory.getRuntimeMXBean().getUptime());
  }

  private Answer decision() {
    Moment answered = job.now();
    boolean mayHaveTurn = false;
    while (true) {
      try {
        Answer answer = job.begin(sinceDue());
        if (!Table.field(answer.body(), "type").endsWith("/job-waiting")) {
          return answer;
        }
        answered = job.now();
      } catch (CommandFailure failure) {
        mayHaveTurn |= failure.temporary() && !(failure.getCause() instanceof ConnectException);
        if (!failure.temporary() || answered.age().compareTo(PATIENCE) >= 0) {
          throw mayHaveTurn ? afterGivingBack(failure) : failure;
        }
        job.pause();
      }
    }
  }
}
