package io.ringdaemon.feature.drain;

import io.ringdaemon.daemon.console.ClientCommand;
import io.ringdaemon.daemon.console.DaemonClient;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.text.Printable;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import tools.jackson.databind.JsonNode;

/** {@code drain}: hands over the work of this host, and waits until it is gone. */
@Command(
    name = "drain",
    description = {
      "Hand over this host's work before maintenance",
      "",
      "Other hosts take the lead, keys, services and scrape targets. Cron jobs that have begun run to"
          + " their end. Returns when its services run elsewhere and its registered processes have handed over"
          + " their data, so that it may be turned off. It stays drained after a restart."
    },
    footer = {
      "",
      "Examples:",
      "  ring-daemon drain",
      "  ring-daemon drain --undo",
      "",
      "Exit codes: 0 success, 1 it isn't safe to turn the host off, 2 wrong usage, 3 can't reach the daemon"
    })
public final class DrainCommand extends ClientCommand {
  private static final String PATH = "/api/v1/drain";

  /** Also lets gossip spread the change. */
  private static final Duration POLL = Duration.ofSeconds(1);

  @Option(names = "--undo", description = "Take work again.")
  private boolean undo;

  @Override
  protected int ask(DaemonClient daemon) {
    Set<String> said = new HashSet<>();
    JsonNode status = daemon.change(undo ? "DELETE" : "PUT", PATH, null).orFail().body();
    say("", status.path("warnings"), said);
    for (boolean waits = !undo; waits; ) {
      ticker().pause(POLL);
      status = daemon.get(PATH).orFail().body();
      say("Waiting: ", status.path("remaining"), said);
      say("", status.path("warnings"), said);
      waits = status.path("drained").asBoolean(false) && !status.path("remaining").isEmpty();
    }
    boolean drained = status.path("drained").asBoolean(false);
    boolean safe = drained && status.path("warnings").isEmpty();
    say("", status.path("unconfirmed"), said);
    if (json()) {
      printJson(status);
    } else if (drained) {
      out().println(outcome(status) + ". To end that: ring-daemon drain --undo");
    } else {
      out().println("This host takes work again.");
    }
    return undo || safe ? ExitCode.OK : ExitCode.NO;
  }

  private static String outcome(JsonNode status) {
    if (!status.path("warnings").isEmpty()) {
      return "This host is drained, but it isn't safe to turn it off";
    }
    return status.path("unconfirmed").isEmpty()
        ? "This host is drained and may be turned off"
        : "This host is drained, but not all of its processes have confirmed a hand-over";
  }

  private void say(String prefix, JsonNode lines, Set<String> said) {
    lines
        .valueStream()
        .map(line -> Printable.text(line.asString("")))
        .filter(said::add)
        .forEach(line -> err().println("ring-daemon: " + prefix + line));
  }
}
