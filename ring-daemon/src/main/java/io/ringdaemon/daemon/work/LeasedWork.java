package io.ringdaemon.daemon.work;

import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.console.Signals;
import io.ringdaemon.daemon.process.ProcessGroup;
import io.ringdaemon.time.LeaseTimes;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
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
  public static final Duration RENEWAL = LeaseTimes.POLL;

  /** Timeout of renewals. It must leave time to end the command. */
  public static final Duration PROMPT = LeaseTimes.REQUEST_TIMEOUT;

  private static final Map<String, Integer> ENDING = Map.of("HUP", 1, "INT", 2, "TERM", 15);

  /** {@code stopped}: why the command was stopped; empty if it ended by itself. */
  public record Ended(int exitCode, String stopped) {}

  private final List<String> command;
  private final LeasedCommand.Grace grace;
  private final PrintWriter err;
  private volatile @Nullable LeasedCommand running;
  private volatile boolean toldToEnd;
  private String said = "";

  /** Handles the signals of this process from now on. */
  public LeasedWork(List<String> command, LeasedCommand.Grace grace, PrintWriter err) {
    this.command = command;
    this.grace = grace;
    this.err = err;
    Signals.handle(this::onSignal, "TERM", "INT", "HUP", "USR1", "USR2");
  }

  /** Fails as a shell does if there is no such program. */
  public static void requireProgram(String program) {
    if (ProcessGroup.find(program, System.getenv().getOrDefault("PATH", "")).isEmpty()) {
      throw new CommandFailure(
          ExitCode.NO_COMMAND, "Can't run " + program + ": no such command, or no permission.");
    }
  }

  /** Goes to the command; while there is none, those that end a program end this one. */
  private void onSignal(String name) {
    LeasedCommand now = running;
    Integer number = ENDING.get(name);
    toldToEnd |= name.equals("INT") || name.equals("TERM"); // HUP asks many to read their settings
    if (now != null) {
      now.signal(name);
    } else if (number != null) {
      // Nothing runs; or it was started this very moment, and the watchdog ends it.
      Runtime.getRuntime().halt(ExitCode.SIGNALLED + number);
    }
  }

  public boolean toldToEnd() {
    return toldToEnd;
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
   * @param renewal answers within {@link #PROMPT}; fails if the daemon doesn't answer
   */
  public Optional<Ended> run(
      Map<String, String> environment, Renewal.Granted lease, Supplier<Renewal> renewal) {
    try (LeasedCommand started = LeasedCommand.start(command, environment, grace, lease)) {
      running = started;
      String lost = keep(started, renewal);
      if (!lost.isEmpty()) {
        say("Stopping the command: " + lost);
      }
      started.end();
      if (!ends(started.process(), Duration.ofSeconds(10))) {
        throw new CommandFailure(
            ExitCode.NO,
            "Can't stop the command. Does it run as another user? Run ring-daemon as that user.");
      }
      return Optional.of(new Ended(started.process().exitValue(), lost));
    } catch (LeasedCommand.NotStartedInTime busy) {
      say(busy.getMessage() + " Trying again.");
      return Optional.empty();
    } catch (IOException failed) {
      throw new CommandFailure(ExitCode.NO, "Can't run the command: " + failed.getMessage());
    } finally {
      running = null;
    }
  }

  /** Renews until the command ends (empty) or the lease is lost (why). */
  private static String keep(LeasedCommand started, Supplier<Renewal> renewal) {
    while (!ends(started.process(), RENEWAL)) {
      try {
        Renewal answer = renewal.get();
        if (answer instanceof Renewal.Refused refused) {
          return refused.reason();
        }
        started.renewed((Renewal.Granted) answer);
      } catch (IOException watchdogGone) {
        if (!ends(started.process(), RENEWAL)) {
          return "its watchdog has exited.";
        }
      } catch (CommandFailure unheard) {
        if (started.overdue()) {
          return String.valueOf(unheard.getMessage());
        }
      }
    }
    // By itself, or by the watchdog while this process could do nothing.
    return started.lapsed() ? "its lease has expired." : "";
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
