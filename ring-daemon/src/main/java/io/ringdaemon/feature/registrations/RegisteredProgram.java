package io.ringdaemon.feature.registrations;

import io.ringdaemon.daemon.checks.Probe;
import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.console.Signals;
import io.ringdaemon.daemon.work.LeasedCommand;
import io.ringdaemon.daemon.work.Moment;
import io.ringdaemon.daemon.work.Renewal;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.text.Printable;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Runs the program of {@code ring-daemon register}, and tells the ring how it is doing: JOINING
 * until its check first passes, then ACTIVE, and LEAVING once this command is told to stop.
 *
 * <p>The program doesn't stop when the daemon is away, because a ring promises no exclusive work.
 * But it never outlives this command, or it would keep the port from its successor.
 */
final class RegisteredProgram {
  private static final Duration STEP = Duration.ofMillis(100);
  private static final Duration CHECK_INTERVAL = Duration.ofMillis(500);
  private static final Duration CHECK_TIMEOUT = Duration.ofSeconds(2);

  /** One failed check doesn't move the keys. */
  private static final int MAX_FAILURES = 2;

  /** How long the program keeps running as LEAVING, until all hosts have stopped sending to it. */
  private static final Duration LEAVING_TIME = Duration.ofSeconds(1);

  /** The time between TERM and KILL if the program must end because this command does. */
  private static final Duration STOP_TIME = Duration.ofSeconds(10);

  /**
   * The watchdog ends the program when this command ends. It needs a lease, but none that runs out.
   */
  private static final Duration UNLIMITED = Duration.ofDays(36_500);

  private final Renewals renewals;
  private final List<String> ids;
  private final Optional<Probe> probe;
  private final List<String> command;
  private final PrintWriter err;
  private final BlockingQueue<String> signals = new ArrayBlockingQueue<>(16);
  private InstanceState state = InstanceState.JOINING;
  private String failing;
  private int failures; // of the check, in a row
  private Moment checked = Moment.now();
  private CompletableFuture<String> check = CompletableFuture.completedFuture("");
  private boolean checking;

  /** {@code command} is empty for a program that already runs. */
  RegisteredProgram(
      Renewals renewals,
      List<String> ids,
      Optional<Probe> probe,
      List<String> command,
      PrintWriter err) {
    this.renewals = renewals;
    this.ids = ids;
    this.probe = probe;
    this.command = command;
    this.err = err;
    this.failing = probe.isPresent() ? "it hasn't answered yet" : "";
  }

  /** Returns the exit code. */
  int run() throws IOException, InterruptedException {
    renewals.register(ids, failing);
    Signals.handle(signals::offer, "TERM", "INT", "HUP", "USR1", "USR2");
    try {
      return command.isEmpty() ? watch(Optional.empty()) : runCommand();
    } finally {
      renewals.remove();
    }
  }

  private int runCommand() throws IOException, InterruptedException {
    LeasedCommand program;
    try {
      program =
          LeasedCommand.start(
              LeasedCommand.Kind.REGISTERED,
              command,
              Map.of("RING", renewals.ring(), "INSTANCE_ID", renewals.id()),
              LeasedCommand.Grace.ofService(STOP_TIME),
              new Renewal.Granted(Moment.now(), UNLIMITED));
    } catch (IOException failed) {
      throw new CommandFailure(
          ExitCode.NOT_EXECUTABLE, "Can't run " + command.get(0) + ": " + failed.getMessage());
    }
    try (program) {
      try {
        return watch(Optional.of(program));
      } finally {
        renewals.remove(); // before the wait for what the program has left running
        program.end();
      }
    }
  }

  private int watch(Optional<LeasedCommand> program) throws InterruptedException {
    while (program.map(it -> it.process().isAlive()).orElse(true)) {
      if (!renewals.lost().isEmpty()) {
        throw new CommandFailure(ExitCode.NO, "Stopping. " + renewals.lost());
      }
      if (state != InstanceState.LEAVING) {
        pollCheck();
      }
      String signal = signals.poll(STEP.toMillis(), TimeUnit.MILLISECONDS);
      if (signal == null) {
        continue;
      }
      boolean ends = signal.matches(program.isPresent() ? "TERM|INT" : "TERM|INT|HUP");
      if (ends && state != InstanceState.LEAVING) {
        change(InstanceState.LEAVING, failing);
        TimeUnit.NANOSECONDS.sleep(LEAVING_TIME.toNanos());
      }
      if (program.isPresent()) {
        program.get().signal(signal);
      } else if (ends) {
        return ExitCode.OK;
      }
    }
    return program.orElseThrow().process().exitValue();
  }

  /** Never blocks, so that signals and the program's end are noticed at once. */
  private void pollCheck() {
    if (probe.isEmpty()) {
      change(InstanceState.ACTIVE, "");
    } else if (checking && check.isDone()) {
      checking = false;
      onResult(check.join());
    } else if (!checking && checked.age().compareTo(CHECK_INTERVAL) >= 0) {
      checking = true;
      checked = Moment.now();
      check = probe.get().ask(CHECK_TIMEOUT).toCompletableFuture();
    }
  }

  private void onResult(String failure) {
    failures = failure.isEmpty() ? 0 : failures + 1;
    if (failure.isEmpty()) {
      change(InstanceState.ACTIVE, "");
    } else if (failures == MAX_FAILURES) {
      change(state, failure);
    }
  }

  private void change(InstanceState next, String why) {
    if (next != state || !why.equals(failing)) {
      state = next;
      failing = why;
      renewals.change(next, why);
      err.println(
          Printable.text(
              "ring-daemon: %s is %s in the ring %s%s."
                  .formatted(
                      renewals.id(),
                      next,
                      renewals.ring(),
                      why.isEmpty() ? "" : ", and owns no keys because its check fails: " + why)));
      err.flush();
    }
  }
}
