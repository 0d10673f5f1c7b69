package io.ringdaemon.daemon.cli;

import io.ringdaemon.daemon.console.ClientCommand;
import io.ringdaemon.daemon.console.DaemonClient;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.console.Table;
import io.ringdaemon.text.Printable;
import picocli.CommandLine.Command;
import tools.jackson.databind.JsonNode;

/** {@code status}: what the pages say about this node and its rings. */
@Command(
    name = "status",
    description = "Show whether the daemon and its rings are healthy",
    footer = {
      "",
      "Examples:",
      "  ring-daemon status",
      "  ring-daemon status -o json",
      "",
      "Exit codes: 0 healthy, 1 there are problems, 2 wrong usage, 3 can't reach the daemon"
    })
final class StatusCommand extends ClientCommand {
  @Override
  protected int ask(DaemonClient daemon) {
    JsonNode health = daemon.get("/api/v1/health").orFail().body();
    if (json()) {
      printJson(health);
    } else {
      JsonNode node = health.path("node");
      printProblems("Node " + Table.field(node, "name"), node.path("problems"));
      for (JsonNode ring : health.path("rings")) {
        String name = "Ring " + Table.field(ring, "ring");
        if (ring.path("problems").isEmpty()) {
          out().println(Printable.text(name + ": " + Table.field(ring, "verdict")));
        }
        printProblems(name, ring.path("problems"));
      }
    }
    return Table.field(health, "status").equals("healthy") ? ExitCode.OK : ExitCode.NO;
  }

  private void printProblems(String where, JsonNode problems) {
    for (JsonNode problem : problems) {
      out().println(Printable.text(where + ": " + Table.field(problem, "what")));
      for (String more : new String[] {"effect", "action"}) {
        String text = Table.field(problem, more);
        if (!text.isEmpty()) {
          out().println(Printable.text("  " + text));
        }
      }
    }
  }
}
