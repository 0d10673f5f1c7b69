package io.ringdaemon.feature.jobs;

import io.ringdaemon.daemon.console.Answer;
import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.console.Signals;
import io.ringdaemon.daemon.console.Table;
import io.ringdaemon.daemon.process.ProcessGroup;
import io.ringdaemon.daemon.work.LeasedWork;
import io.ringdaemon.daemon.work.Moment;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/**
 * Runs a cron job if it is this host's turn. Once begun, the command runs to its end, whatever
 * happens to the daemon.
 *
 * @param byHand a refusal is an error; cron would mail every word
 * @param patience how long to keep asking while no daemon or leader answers
 */
record CronRun(JobClient job, List<String> command, boolean byHand, Duration patience) {
  static final Duration PATIENCE = Duration.ofMinutes(1);
  private static final Duration RENEWAL = Duration.ofMillis(500);

  int run() {
    Answer answer = decision();
    if (!answer.ok() && !byHand) {
      return ExitCode.OK;
    }
    ProcessBuilder settings = new ProcessBuilder().inheritIO();
    settings.environment().putAll(job.environment(answer.orFail()));
    try {
      ProcessGroup group = ProcessGroup.start(command, settings);
      Signals.handle(group::signal, "TERM", "INT", "HUP");
      while (!LeasedWork.ends(group.process(), RENEWAL)) {
        renew();
      }
      job.end(group.process().exitValue(), false, "", patience);
      return group.process().exitValue();
    } catch (IOException failed) {
      String why = "Can't run the command: " + failed.getMessage();
      job.end(ExitCode.NO, false, why, patience);
      throw new CommandFailure(ExitCode.NO, why);
    }
  }

  private void renew() {
    try {
      var unused = job.renew();
    } catch (CommandFailure unheard) {
      // the run counts as lost until a renewal arrives
    }
  }

  private Answer decision() {
    Moment due = Moment.now();
    Moment answered = due;
    while (true) {
      try {
        Answer answer = job.begin(due.age());
        if (!Table.field(answer.body(), "type").endsWith("/job-waiting")) {
          return answer;
        }
        answered = Moment.now();
      } catch (CommandFailure failure) {
        if (!failure.temporary() || answered.age().compareTo(patience) >= 0) {
          throw failure;
        }
        JobClient.pause();
      }
    }
  }
}
