package io.ringdaemon.daemon.cli;

import io.ringdaemon.daemon.console.Ages;
import io.ringdaemon.daemon.console.DaemonClient;
import io.ringdaemon.daemon.console.ListCommand;
import io.ringdaemon.daemon.console.Table;
import picocli.CommandLine.Command;
import tools.jackson.databind.JsonNode;

/** {@code members}: the daemons of the cluster. */
@Command(
    name = "members",
    description = "List the daemons in the cluster",
    footer = {
      "",
      "Examples:",
      "  ring-daemon members",
      "  ring-daemon members -o json --url=http://127.0.0.1:7981",
      "",
      "Exit codes: 0 success, 2 wrong usage, 3 can't reach the daemon"
    })
public final class MembersCommand extends ListCommand {
  @Override
  protected Shown look(DaemonClient daemon) {
    JsonNode body = daemon.get("/api/v1/members").orFail().body();
    var table =
        new Table(
            "NAME",
            "STATUS",
            "ZONE",
            "ADDRESS",
            "LAST CONTACT",
            "LEVEL",
            "COMMITTED",
            "ROUND TRIP",
            "THROUGH");
    for (JsonNode member : body.path("members")) {
      String lastContact = Table.field(member, "lastContactAt"); // 1970: there was none
      table.row(
          Table.field(member, "name"),
          Table.field(member, "status"),
          Table.field(member, "zone"),
          Table.field(member, "address"),
          lastContact.startsWith("1970-") ? "" : Ages.NOW.of(lastContact),
          Table.field(member, "protocolLevel"),
          Table.field(member, "committedAt").replaceFirst("T.*", ""),
          member.hasNonNull("roundTripMillis")
              ? member.path("roundTripMillis").asDouble() + "ms"
              : "",
          Table.field(member, "reachedThrough"));
    }
    return new Shown(body, table);
  }
}
