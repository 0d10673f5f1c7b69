package io.ringdaemon.feature.drain;

import io.ringdaemon.daemon.console.Answer;
import io.ringdaemon.daemon.console.ClientCommand;
import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.DaemonClient;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.console.Signals;
import io.ringdaemon.text.PercentEncoding;
import io.ringdaemon.text.Printable;
import io.ringdaemon.time.GoDuration;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import tools.jackson.databind.JsonNode;

/** {@code drain}: hands over the work of this host, and waits until it is gone. */
@Command(
    name = "drain",
    description = {
      "Hand over this host's work before maintenance",
      "",
      "Other hosts take the lead, keys, services and scrape targets. Cron jobs that have begun run to"
          + " their end. Returns when the work has proved itself elsewhere and its registered processes have"
          + " handed over their data, so that it may be turned off. It stays drained after a restart.",
      "",
      "It refuses if work would stop. With --safe it waits until none would, and until the last host is back"
          + " from its maintenance."
    },
    footer = {
      "",
      "Examples:",
      "  ring-daemon drain --check",
      "  ring-daemon drain --safe --for=2h",
      "  ring-daemon drain --undo",
      "",
      "Exit codes: 0 success, 1 it isn't safe to turn the host off, 2 wrong usage, 3 can't reach the daemon"
    })
public final class DrainCommand extends ClientCommand {
  private static final String PATH = "/api/v1/drain";

  /** Also lets gossip spread the change. */
  private static final Duration POLL = Duration.ofSeconds(1);

  private static final Duration SAFE_TIMEOUT = Duration.ofMinutes(30);

  /** One attempt asks the other hosts up to three times. */
  private static final Duration ATTEMPT = Duration.ofSeconds(30);

  @Option(names = "--undo", description = "Take work again. With --safe: only after a safe drain.")
  private boolean undo;

  @Option(
      names = "--check",
      description = "Change nothing, and say what would move and what would stop.")
  private boolean check;

  @Option(
      names = "--safe",
      description =
          "Wait for this host's turn, and keep on_problem silent about it. Undone if it fails.")
  private boolean safe;

  @Option(names = "--force", description = "Drain even if work will stop.")
  private boolean force;

  @Option(
      names = "--for",
      paramLabel = "DURATION",
      description = "With --safe: how long the maintenance may take (default: 1h).")
  private String length = "";

  @Option(
      names = "--timeout",
      paramLabel = "DURATION",
      description =
          "Give up after this time (default: never; with --safe 30m, plus the turns of other hosts).")
  private String timeout = "";

  private static final int MAX_REASON = 500;

  private final Set<String> said = new HashSet<>();
  private volatile boolean isInterrupted;
  private Optional<Duration> timeLeft = Optional.empty();

  /** An earlier command has the maintenance, or may have it, so this one must undo nothing. */
  private boolean isRepeat = true;

  @Override
  protected int ask(DaemonClient daemon) {
    if ((check && (undo || safe)) || (!length.isEmpty() && (!safe || undo))) {
      throw new ParameterException(
          commandLine(),
          check
              ? "--check changes nothing, so leave out --safe and --undo."
              : "--for needs --safe.");
    }
    if (force && (check || undo || safe)) {
      throw new ParameterException(
          commandLine(), "--force is for a plain drain, so leave out --check, --safe and --undo.");
    }
    duration("--for", length);
    timeLeft =
        duration("--timeout", timeout).or(() -> Optional.of(SAFE_TIMEOUT).filter(any -> safe));
    if (undo) {
      return undo(daemon);
    }
    Answer impact = daemon.get(PATH + "/check", ATTEMPT);

    if (check) {
      return printCheck(impact.orFail().body());
    }
    if (!force) {
      say("Unknown: ", impact.orFail().body().path("unknown"));
    }
    if (safe) {
      return drainSafely(daemon);
    }
    if (!force && stopsWork(impact.body()) && !isDrained(status(daemon))) {
      say("Would stop: ", impact.body().path("stops"));
      print(
          impact.body(),
          "This host wasn't drained, because work would stop. To drain it anyway: ring-daemon drain --force");
      return ExitCode.NO;
    }
    say("This will stop: ", impact.body().path("stops"));
    JsonNode status = await(daemon, daemon.change("PUT", PATH, null).orFail().body());
    print(status, outcome(status));
    return isSafe(status) ? ExitCode.OK : ExitCode.NO;
  }

  /** Held locks don't count, because their programs may not mind. */
  private static boolean stopsWork(JsonNode impact) {
    return impact.path("stops").size() > impact.path("locks").size();
  }

  /** The first request outlasts a restart of the daemon, and the second a stall. */
  private static JsonNode status(DaemonClient daemon) {
    try {
      return daemon.get(PATH).orFail().body();
    } catch (CommandFailure failure) {
      if (!failure.temporary()) {
        throw failure;
      }
      return daemon.get(PATH, ATTEMPT).orFail().body();
    }
  }

  private Optional<Duration> duration(String option, String text) {
    Optional<Duration> parsed = GoDuration.parse(text).filter(it -> it.toSeconds() >= 1);
    if (parsed.isEmpty() && !text.isEmpty()) {
      throw new ParameterException(
          commandLine(),
          Printable.text(
              "Invalid %s \"%s\". Use at least 1s, with a unit, as in 90m or 2h."
                  .formatted(option, text)));
    }
    return parsed;
  }

  private int undo(DaemonClient daemon) {
    JsonNode status =
        daemon.changeWithin("DELETE", PATH + (safe ? "?safe=true" : ""), ATTEMPT).orFail().body();
    say("", status.path("warnings"));
    print(
        status,
        isDrained(status)
            ? "This host stays drained, because a plain drain has drained it."
            : "This host takes work again.");
    return ExitCode.OK;
  }

  private int printCheck(JsonNode impact) {
    boolean isSafe = impact.path("safe").asBoolean(false);
    if (json()) {
      printJson(impact);
    } else {
      lines(impact.path("moves")).forEach(it -> out().println("Would move: " + it));
      lines(impact.path("unknown")).forEach(it -> out().println("Unknown: " + it));
      lines(impact.path("stops")).forEach(it -> out().println("Would stop: " + it));
      out().println(isSafe ? "Nothing would stop without this host." : "This host is needed.");
    }
    return isSafe ? ExitCode.OK : ExitCode.NO;
  }

  private int drainSafely(DaemonClient daemon) {
    Signals.handle(any -> isInterrupted = true, "INT", "TERM", "HUP");
    JsonNode status;
    try {
      status = takeTurn(daemon);
    } catch (CommandFailure failure) {
      giveUp(
          daemon, failure.exitCode() == ExitCode.USAGE ? "" : String.valueOf(failure.getMessage()));
      throw failure;
    }
    if (isDone(status)) {
      print(status, outcome(status));
      return ExitCode.OK;
    }
    String why =
        Stream.of("waiting", "warnings", "unconfirmed", "remaining")
            .map(field -> String.join(" ", lines(status.path(field))))
            .filter(it -> !it.isEmpty())
            .findFirst()
            .orElse("");
    boolean isStoppedByOperator = isInterrupted || !(isDrained(status) || isWaiting(status));
    giveUp(daemon, isStoppedByOperator ? "" : why);
    if (isRepeat) {
      print(status, "It isn't safe to turn this host off. Its earlier drain stays as it was.");
    } else if (isWaiting(status)) {
      print(status, "This host wasn't drained. " + why);
    } else {
      print(status, "It isn't safe to turn this host off, so the drain is undone.");
    }
    return ExitCode.NO;
  }

  /**
   * Waits for the maintenance and for the work, and returns the last status. A repeat looks at the
   * work first, and changes the length of the maintenance only if all is well.
   */
  private JsonNode takeTurn(DaemonClient daemon) {
    String path =
        PATH + "?safe=true" + (length.isEmpty() ? "" : "&for=" + PercentEncoding.encode(length));
    boolean isUnanswered = false; // the last request, which may have begun the drain
    while (true) {
      long began = ticker().nanoTime();
      JsonNode status = status(daemon);
      isRepeat = !isUnanswered && isDrained(status) && status.hasNonNull("maintenanceUntil");
      if (isRepeat) {
        status = await(daemon, status);
        if (!isDone(status)) {
          return status;
        }
      }
      try {
        status = daemon.changeWithin("PUT", path, ATTEMPT).orFail().body();
      } catch (CommandFailure failure) {
        if (isRepeat || isUnanswered || !failure.temporary()) {
          throw failure;
        }
        isUnanswered = true; // an upgrade of the package restarts the daemon
        continue;
      }
      isUnanswered = false;
      if (!isWaiting(status)) {
        return await(daemon, status);
      }
      say("Waiting: ", status.path("waiting"));
      if (!mayGoOn()) {
        return status;
      }
      ticker().pause(POLL);
      boolean counts = !status.path("waitsInTurn").asBoolean(false) || !timeout.isEmpty();
      spend(counts ? ticker().since(began) : Duration.ZERO);
    }
  }

  private static boolean isWaiting(JsonNode status) {
    return !status.path("waiting").isEmpty();
  }

  private boolean isDone(JsonNode status) {
    return isSafe(status)
        && !isWaiting(status)
        && status.path("unconfirmed").isEmpty()
        && status.hasNonNull("maintenanceUntil")
        && !isInterrupted;
  }

  /**
   * Undoes what this command has begun. The daemon reports {@code why}, unless that is empty. Exit
   * code 1 means that nothing stays drained, so a failure here has another.
   */
  private void giveUp(DaemonClient daemon, String why) {
    if (isRepeat) {
      return;
    }
    String reason = PercentEncoding.encode(Printable.text(why, MAX_REASON, ' '));
    String query = "?safe=true" + (why.isEmpty() ? "" : "&failed=" + reason);
    try {
      daemon.changeWithin("DELETE", PATH + query, ATTEMPT).orFail();
    } catch (CommandFailure failure) {
      if (!failure.temporary()) {
        return; // who may not undo a drain hasn't begun one
      }
      throw new CommandFailure(
          ExitCode.UNREACHABLE,
          failure.getMessage()
              + " The host may still be drained. When the daemon answers, run: ring-daemon drain --undo --safe");
    }
  }

  private void spend(Duration time) {
    timeLeft = timeLeft.map(it -> it.minus(time));
  }

  private boolean mayGoOn() {
    boolean isLate = timeLeft.filter(it -> it.isNegative() || it.isZero()).isPresent();
    if (isLate || isInterrupted) {
      err()
          .println(
              isLate ? "ring-daemon: The time is over (--timeout)." : "ring-daemon: Interrupted.");
    }
    return !isLate && !isInterrupted;
  }

  /** Returns the last status: nothing remains, or the command gives up. */
  private JsonNode await(DaemonClient daemon, JsonNode first) {
    say("", first.path("warnings"));
    JsonNode status;
    do {
      long began = ticker().nanoTime();
      ticker().pause(POLL);
      status = status(daemon);
      spend(ticker().since(began));
      say("Waiting: ", status.path("remaining"));
      say("", status.path("warnings"));
    } while (isDrained(status) && !status.path("remaining").isEmpty() && mayGoOn());
    say("", status.path("unconfirmed"));
    return status;
  }

  private static boolean isDrained(JsonNode status) {
    return status.path("drained").asBoolean(false);
  }

  private static boolean isSafe(JsonNode status) {
    return isDrained(status)
        && status.path("warnings").isEmpty()
        && status.path("remaining").isEmpty();
  }

  private static String outcome(JsonNode status) {
    if (!isDrained(status)) {
      return "This host takes work again.";
    }
    String undo = ". To end that: ring-daemon drain --undo";
    if (!isSafe(status)) {
      return "This host is drained, but it isn't safe to turn it off" + undo;
    }
    return status.path("unconfirmed").isEmpty()
        ? "This host is drained and may be turned off" + undo
        : "This host is drained, but not all of its processes have confirmed a hand-over" + undo;
  }

  private void print(JsonNode status, String sentence) {
    if (json()) {
      printJson(status);
    } else {
      out().println(sentence);
    }
  }

  private static List<String> lines(JsonNode array) {
    return array.valueStream().map(line -> Printable.text(line.asString(""))).toList();
  }

  private void say(String prefix, JsonNode array) {
    lines(array).stream()
        .filter(said::add)
        .forEach(line -> err().println("ring-daemon: " + prefix + line));
    err().flush();
  }
}
