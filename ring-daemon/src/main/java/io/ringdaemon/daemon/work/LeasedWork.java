package io.ringdaemon.daemon.work;

import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.console.Signals;
import io.ringdaemon.daemon.process.ProcessGroup;
import io.ringdaemon.text.Printable;
import io.ringdaemon.time.LeaseTimes;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs a command while its lease is renewed, for {@code lead} and {@code job}. <b>Threading:</b>
 * one thread; signals come in others.
 */
public final class LeasedWork {
  private static final Duration CRON_RENEWAL = Duration.ofMillis(500);

  /** How long this program waits for processes that have got KILL, before it exits without them. */
  private static final Duration LAST_WAIT = Duration.ofSeconds(10);

  private static final Map<String, Integer> ENDING = Map.of("HUP", 1, "INT", 2, "TERM", 15);

  /**
   * How a command has ended.
   *
   * @param stopped why it was stopped; empty if it ended by itself
   * @param leftBehind the names of processes that outlived a command that ended by itself, or that
   *     can't be stopped; empty if there are none
   * @param errors the end of its standard error
   * @param lapsed whether it was stopped because its lease wasn't renewed in time
   */
  public record Ended(
      int exitCode, String stopped, String leftBehind, String errors, boolean lapsed) {}

  private final LeasedCommand.Kind kind;
  private final List<String> command;
  private boolean hasStarted;
  private Runnable ifEndedEarly = () -> {};
  private final LeasedCommand.Grace grace;
  private final PrintWriter err;
  private volatile @Nullable LeasedCommand running;
  private volatile boolean toldToEnd;
  private boolean mayStillRun;
  private String said = "";
  private String plannedStop = ""; // why the running command is stopping while its lease goes on
  private Runnable afterRun = () -> {};
  private Guard guard = Guard.none();

  /** Handles the signals of this process from now on. */
  public LeasedWork(
      LeasedCommand.Kind kind, List<String> command, LeasedCommand.Grace grace, PrintWriter err) {
    this.kind = kind;
    this.command = command;
    this.grace = grace;
    this.err = err;
    Signals.handle(this::onSignal, "TERM", "INT", "HUP", "USR1", "USR2", "ALRM", "WINCH");
  }

  /** Fails as a shell does if there is no such program, or it may not be run. */
  public static void requireProgram(String program) {
    String searchPath = System.getenv().getOrDefault("PATH", "/bin:/usr/bin");
    // Java can't look for a file whose name it couldn't decode, so the shell has to try.
    if (program.contains("\uFFFD") || ProcessGroup.find(program, searchPath).isPresent()) {
      return;
    }
    Optional<String> syntax = ShellSyntax.explain(program);
    if (syntax.isPresent() && !(program.contains("/") && Files.exists(Path.of(program)))) {
      throw new CommandFailure(ExitCode.NO_COMMAND, syntax.get());
    }
    boolean exists =
        program.contains("/")
            ? !Files.notExists(Path.of(program))
            : Arrays.stream(searchPath.split(":"))
                .anyMatch(directory -> Files.isRegularFile(Path.of(directory, program)));
    throw exists
        ? new CommandFailure(
            ExitCode.NOT_EXECUTABLE, "Can't run " + program + ": no permission, or not a file.")
        : new CommandFailure(ExitCode.NO_COMMAND, "Can't run " + program + ": no such command.");
  }

  /** Passes a signal to the command. While none runs, HUP, INT and TERM end this program. */
  private synchronized void onSignal(String name) {
    LeasedCommand now = running;
    Integer number = ENDING.get(name);
    toldToEnd |= name.equals("INT") || name.equals("TERM"); // many servers reload at HUP
    if (now != null && kind == LeasedCommand.Kind.CRON && name.equals("HUP")) {
      now.group().signal(name); // its terminal has hung up
    } else if (now != null) {
      now.signal(name);
    } else if (number != null) {
      if (!hasStarted) {
        ifEndedEarly.run();
      }
      Runtime.getRuntime().halt(ExitCode.SIGNALLED + number);
    }
  }

  /** Synchronized, so that a signal waits for a command that is starting. */
  private synchronized LeasedCommand start(Map<String, String> environment, Renewal.Granted lease)
      throws IOException {
    guard.mayRunElsewhere(true);
    LeasedCommand started =
        LeasedCommand.start(kind, command, environment, grace, lease, guard, "");
    running = started;
    hasStarted = true;
    return started;
  }

  /** Whether the command has ever been started. */
  public synchronized boolean hasStarted() {
    return hasStarted;
  }

  /** {@code step} runs if a signal ends this program before the command has ever been started. */
  public synchronized void ifEndedEarly(Runnable step) {
    ifEndedEarly = step;
  }

  /** {@code step} waits for what the command has started elsewhere, such as a systemd unit. */
  public void afterEachRun(Runnable step) {
    afterRun = step;
  }

  /** For the commands that {@link #run} starts from now on. */
  public void guardWith(Guard value) {
    guard = value;
  }

  /** Whether the command was asked to stop, and may take its time. */
  public boolean stopping() {
    return toldToEnd || !plannedStop.isEmpty();
  }

  public boolean toldToEnd() {
    return toldToEnd;
  }

  /** Whether the last command couldn't be stopped. Then its end must not be reported. */
  public boolean mayStillRun() {
    return mayStillRun;
  }

  /** Prints a line, unless it was the last one. */
  public void say(String line) {
    if (!line.equals(said)) {
      said = line;
      err.println("ring-daemon: " + line);
      err.flush();
    }
  }

  /**
   * Runs the command on {@code lease}. Empty if the host was too busy to start it.
   *
   * @param renewal answers within {@link LeaseTimes#REQUEST_TIMEOUT}; fails if the daemon doesn't
   *     answer
   */
  public Optional<Ended> run(
      Map<String, String> environment, Renewal.Granted lease, Supplier<Renewal> renewal) {
    try (LeasedCommand started = start(environment, lease)) {
      plannedStop = "";
      String lost = keep(started, renewal);
      if (!lost.isEmpty()) {
        say("Stopping the command: " + lost);
      }
      // A process that is about to end too doesn't count as left behind.
      boolean clean = !lost.isEmpty() || toldToEnd || started.group().awaitEmpty(LeaseTimes.POLL);
      String left = clean ? "" : names(started);
      if (!left.isEmpty()) {
        say(
            "The command ended, but left processes behind: %s. Stopping them. Run programs in the foreground."
                .formatted(left));
      }
      return Optional.of(stop(started, lost, left));
    } catch (LeasedCommand.NotStartedInTime busy) {
      say(busy.getMessage() + " Trying again.");
      return Optional.empty();
    } catch (IOException failed) {
      throw new CommandFailure(ExitCode.NO, "Can't run the command: " + failed.getMessage());
    } finally {
      afterRun.run();
      guard.mayRunElsewhere(false);
      running = null;
    }
  }

  /**
   * Runs the command of a cron job, which needs no lease. It is stopped only after {@code limit},
   * or if this process is killed or told to end. What it leaves behind otherwise goes on.
   *
   * @param late the reason if it is stopped after {@code limit}
   * @param renewal called while it runs
   */
  public Ended runToEnd(
      Map<String, String> environment, Duration limit, String late, Runnable renewal)
      throws IOException {
    var lease = new Renewal.Granted(Moment.now(), limit.plus(LeaseTimes.TERM_BEFORE_END));
    try (LeasedCommand started = start(environment, lease)) {
      // The watchdog sends TERM at the limit.
      Duration last = limit.plus(grace.usual());
      while (!ends(started.process(), CRON_RENEWAL) && lease.asked().age().compareTo(last) < 0) {
        renewal.run();
      }
      boolean succeeded = !started.process().isAlive() && started.process().exitValue() == 0;
      if (started.signalled() || (started.overdue() && !succeeded)) {
        started.group().awaitEmpty(last.minus(lease.asked().age()));
        say("The command was stopped: it " + late + ".");
        return stop(started, late, "");
      }
      if (toldToEnd) {
        return stop(started, "", "");
      }
      started.leave();
      String left = started.group().awaitEmpty(Duration.ofSeconds(1)) ? "" : names(started);
      if (!left.isEmpty()) {
        say(
            "The command ended, but left processes behind: %s. They go on, and don't keep the next run from starting."
                .formatted(left));
      }
      return new Ended(started.process().exitValue(), "", left, started.errors(), false);
    } finally {
      afterRun.run();
      running = null;
    }
  }

  private Ended stop(LeasedCommand started, String why, String leftBehind) {
    boolean lapsed = !why.isEmpty() && started.overdue();
    boolean gone = started.end();
    mayStillRun = !gone;
    if (!gone && !ends(started.process(), LAST_WAIT)) {
      throw cannotStop();
    }
    String survivors = gone ? "" : names(started);
    if (!gone) {
      say(
          "Can't stop %s. Do they run as another user? Run ring-daemon as that user, or as root."
              .formatted(survivors.isEmpty() ? "some processes" : survivors));
      if (kind != LeasedCommand.Kind.CRON) { // what a cron job leaves behind holds up no run
        awaitGone(started);
      }
    }
    String left = survivors.isEmpty() ? leftBehind : survivors;
    return new Ended(started.process().exitValue(), why, left, started.errors(), lapsed);
  }

  /** The end isn't reported while a process is left, so the lease runs out meanwhile. */
  private void awaitGone(LeasedCommand started) {
    Moment began = Moment.now();
    try {
      mayStillRun = !started.awaitGone(() -> toldToEnd && began.age().compareTo(LAST_WAIT) > 0);
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
    }
    if (mayStillRun) {
      throw cannotStop();
    }
  }

  private static CommandFailure cannotStop() {
    return new CommandFailure(
        ExitCode.NO,
        "Can't stop the command. Does it run as another user? Run ring-daemon as that user, or as root.");
  }

  private static String names(LeasedCommand started) {
    return Printable.text(String.join(", ", started.group().names().stream().limit(4).toList()));
  }

  /** Renews the lease while the command runs. Returns why it must stop; empty if it has ended. */
  private String keep(LeasedCommand started, Supplier<Renewal> renewal) {
    while (!ends(started.process(), started.untilRenewal())) {
      try {
        Renewal answer = renewal.get();
        if (answer instanceof Renewal.Refused refused) {
          return refused.reason();
        }
        Renewal.Granted granted = (Renewal.Granted) answer;
        started.renewed(granted);
        if (plannedStop.isEmpty() && !granted.stop().isEmpty()) {
          plannedStop = granted.stop();
          say("Stopping the command: " + plannedStop);
          started.terminate();
        }
      } catch (IOException watchdogGone) {
        if (!ends(started.process(), LeaseTimes.POLL)) {
          return "its watchdog has exited.";
        }
      } catch (CommandFailure unheard) {
        if (started.overdue()) {
          return String.valueOf(unheard.getMessage());
        }
      }
    }
    // The command has ended by itself, or the watchdog has stopped it while this process was
    // frozen.
    return started.lapsed() ? "its lease has expired." : plannedStop;
  }

  /** Whether the process ends within {@code limit}. */
  public static boolean ends(Process process, Duration limit) {
    try {
      return process.waitFor(limit.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
      return !process.isAlive();
    }
  }
}
