package io.ringdaemon.feature.registrations;

import io.ringdaemon.client.Candidate;
import io.ringdaemon.client.internal.Renewer;
import io.ringdaemon.daemon.checks.Probe;
import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.console.Signals;
import io.ringdaemon.daemon.console.Ticker;
import io.ringdaemon.daemon.local.Background;
import io.ringdaemon.daemon.work.LeasedCommand;
import io.ringdaemon.daemon.work.Moment;
import io.ringdaemon.daemon.work.Renewal;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.text.Failures;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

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

  private final String ring;
  private final Renewer renewer;
  private final Optional<Candidate> candidate;
  private final Optional<Probe> probe;
  private final List<String> command;
  private final Ticker ticker;
  private final Consumer<String> say;
  private final BlockingQueue<String> signals = new ArrayBlockingQueue<>(16);
  private int failures; // of the check, in a row
  private String lastResult = "";
  private Moment checked = Moment.now();
  private CompletableFuture<String> check = CompletableFuture.completedFuture("");
  private boolean checking;
  private boolean removed;

  /** {@code command} is empty for a program that already runs. */
  RegisteredProgram(
      String ring,
      Renewer renewer,
      Optional<Candidate> candidate,
      Optional<Probe> probe,
      List<String> command,
      Ticker ticker,
      Consumer<String> say) {
    this.ring = ring;
    this.renewer = renewer;
    this.candidate = candidate;
    this.probe = probe;
    this.command = command;
    this.ticker = ticker;
    this.say = say;
  }

  /** Returns the exit code. */
  int run() throws IOException, InterruptedException {
    Signals.handle(signals::offer, "TERM", "INT", "HUP", "USR1", "USR2");
    try {
      return command.isEmpty() ? watch(Optional.empty()) : runCommand();
    } finally {
      remove();
    }
  }

  private int runCommand() throws IOException, InterruptedException {
    LeasedCommand program;
    try {
      program =
          LeasedCommand.start(
              LeasedCommand.Kind.REGISTERED,
              command,
              Map.of("RING", ring, "INSTANCE_ID", renewer.request().id()),
              LeasedCommand.Grace.ofService(STOP_TIME),
              new Renewal.Granted(Moment.now(), UNLIMITED));
    } catch (IOException failed) {
      throw new CommandFailure(
          ExitCode.NOT_EXECUTABLE, "Can't run " + command.getFirst() + ": " + failed.getMessage());
    }
    try (program) {
      try {
        return watch(Optional.of(program));
      } finally {
        remove(); // before the wait for what the program has left running
        program.end();
      }
    }
  }

  private int watch(Optional<LeasedCommand> program) throws InterruptedException {
    while (program.map(it -> it.process().isAlive()).orElse(true)) {
      if (renewer.isLost()) {
        throw new CommandFailure(
            ExitCode.NO, "Stopping. " + Failures.message(renewer.failure().orElseThrow()));
      }
      if (state() != InstanceState.LEAVING) {
        pollCheck();
      }
      String signal = signals.poll(STEP.toMillis(), TimeUnit.MILLISECONDS);
      if (signal == null) {
        continue;
      }
      boolean ends = signal.matches(program.isPresent() ? "TERM|INT" : "TERM|INT|HUP");
      if (ends && state() != InstanceState.LEAVING) {
        candidate.ifPresent(Candidate::leave);
        change(InstanceState.LEAVING, renewer.request().failing());
        long began = ticker.nanoTime();
        while (ticker.since(began).compareTo(LEAVING_TIME) < 0) {
          ticker.pause(LEAVING_TIME.minus(ticker.since(began)));
        }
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

  /** A new cause is reported once it has repeated, so that a changing text isn't sent each time. */
  private void onResult(String failure) {
    failures = failure.isEmpty() ? 0 : failures + 1;
    if (failure.isEmpty()) {
      change(InstanceState.ACTIVE, "");
    } else if (failures == MAX_FAILURES || failure.equals(lastResult)) {
      change(state(), failure);
    }
    lastResult = failure;
  }

  private InstanceState state() {
    return renewer.request().state();
  }

  private void change(InstanceState next, String why) {
    if (renewer.change(next, why)) {
      Background.thread("change", renewer::sendNow).start();
      say.accept(
          "%s is %s in the ring %s%s."
              .formatted(
                  renewer.request().id(),
                  next,
                  ring,
                  why.isEmpty() ? "" : ", and owns no keys because its check fails: " + why));
    }
  }

  /** Takes the instance out of the ring. If that fails, the daemon does so a minute later. */
  private void remove() {
    try {
      if (!removed) {
        removed = true;
        candidate.ifPresent(Candidate::close);
        renewer.remove();
      }
    } catch (IOException failure) {
      say.accept(
          "Can't remove the instance, so it stays in the ring for a while: "
              + Failures.message(failure));
    }
  }
}
