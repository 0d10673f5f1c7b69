package io.ringdaemon.daemon.cli;

import io.ringdaemon.daemon.console.DaemonClient;
import io.ringdaemon.daemon.console.ListCommand;
import io.ringdaemon.daemon.console.Table;
import picocli.CommandLine.Command;
import tools.jackson.databind.JsonNode;

/** {@code rings}: all rings of the daemon. */
@Command(
    name = "rings",
    description = "List rings with their status and leader",
    footer = {
      "",
      "Examples:",
      "  ring-daemon rings",
      "  ring-daemon rings -o json",
      "  ring-daemon rings --watch",
      "",
      "Exit codes: 0 success, 2 wrong usage, 3 can't reach the daemon"
    })
public final class RingsCommand extends ListCommand {
  @Override
  protected Shown look(DaemonClient daemon) {
    JsonNode body = daemon.get(RINGS).orFail().body();
    var table = new Table("RING", "STATUS", "LEADER", "INSTANCES", "HEALTHY");
    for (JsonNode ring : body.path("rings")) {
      String leader = Table.field(ring, "leaderId");
      table.row(
          Table.field(ring, "ring"),
          Table.field(ring, "status"),
          leader.isEmpty() ? "none" : leader,
          Table.field(ring, "instanceCount"),
          Table.field(ring, "healthyCount"));
    }
    return new Shown(body, table);
  }
}
