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
          + " their end. Returns when its services run elsewhere and its registered processes have handed over"
          + " their data, so that it may be turned off. It stays drained after a restart.",
      "",
      "With --safe it first waits until nothing would stop, and no other host is in maintenance."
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

  private final Set<String> said = new HashSet<>();
  private volatile boolean isInterrupted;
  private Optional<Duration> timeLeft = Optional.empty();

  @Override
  protected int ask(DaemonClient daemon) {
    if ((check && (undo || safe)) || (!length.isEmpty() && (!safe || undo))) {
      throw new ParameterException(
          commandLine(),
          check
              ? "--check changes nothing, so leave out --safe and --undo."
              : "--for needs --safe.");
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
    if (safe) {
      say("Unknown: ", impact.orFail().body().path("unknown"));
      return drainSafely(daemon);
    }
    say("This will stop: ", impact.body().path("stops"));
    JsonNode status = await(daemon, daemon.change("PUT", PATH, null).orFail().body());
    print(status, outcome(status));
    return isSafe(status) ? ExitCode.OK : ExitCode.NO;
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
    String path =
        PATH + "?safe=true" + (length.isEmpty() ? "" : "&for=" + PercentEncoding.encode(length));
    boolean isDone = false;
    try {
      JsonNode status = daemon.changeWithin("PUT", path, ATTEMPT).orFail().body();
      while (!status.path("waiting").isEmpty()) {
        say("Waiting: ", status.path("waiting"));
        long began = ticker().nanoTime();
        boolean counts = !status.path("waitsInTurn").asBoolean(false) || !timeout.isEmpty();
        if (!mayGoOn()) {
          print(
              status,
              "This host wasn't drained. " + String.join(" ", lines(status.path("waiting"))));
          return ExitCode.NO;
        }
        ticker().pause(POLL);
        status = daemon.changeWithin("PUT", path, ATTEMPT).orFail().body();
        spend(counts ? ticker().since(began) : Duration.ZERO);
      }
      status = await(daemon, status);
      isDone =
          isSafe(status)
              && status.path("unconfirmed").isEmpty()
              && status.hasNonNull("maintenanceUntil")
              && !isInterrupted;
      print(
          status,
          isDone
              ? outcome(status)
              : "It isn't safe to turn this host off, so the drain is undone.");
      return isDone ? ExitCode.OK : ExitCode.NO;
    } finally {
      if (!isDone) {
        undoAfterFailure(daemon);
      }
    }
  }

  private void undoAfterFailure(DaemonClient daemon) {
    try {
      daemon.changeWithin("DELETE", PATH + "?safe=true", ATTEMPT).orFail();
    } catch (CommandFailure failure) {
      err()
          .println(
              "ring-daemon: The host may still be drained. When the daemon answers, run: ring-daemon drain --undo --safe");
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
      status = daemon.get(PATH).orFail().body();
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
