package io.ringdaemon.daemon.cli;

import io.ringdaemon.daemon.console.Ages;
import io.ringdaemon.daemon.console.DaemonClient;
import io.ringdaemon.daemon.console.ListCommand;
import io.ringdaemon.daemon.console.Table;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

/** {@code partitions [NAME]}: the partitions of a partition ring. */
@Command(
    name = "partitions",
    description = {
      "List the partitions of a partition ring",
      "",
      "Shows each partition with its state, its share of new keys and its owners."
    },
    footer = {
      "",
      "Examples:",
      "  ring-daemon partitions",
      "  ring-daemon partitions store-partitions --watch",
      "",
      "Exit codes: 0 success, 1 no such partition ring, 2 wrong usage, 3 can't reach the daemon"
    })
public final class PartitionsCommand extends ListCommand {
  @Parameters(
      paramLabel = "NAME",
      arity = "0..1",
      description = "The partition ring. Default: the first one.")
  private Optional<String> ring = Optional.empty();

  @Override
  protected Shown look(DaemonClient daemon) {
    JsonNode body = daemon.get(partitionRingPath(daemon, ring)).orFail().body();
    var table = new Table("PARTITION", "STATE", "SINCE", "KEYS", "LOCKED", "OWNERS");
    for (JsonNode partition : body.path("partitions")) {
      List<String> owners = new ArrayList<>();
      for (JsonNode owner : partition.path("owners")) {
        String status = Table.field(owner, "status");
        owners.add(
            Table.field(owner, "instanceId")
                + (status.equals("healthy")
                    ? ""
                    : " (" + (status.isEmpty() ? "not in its ring" : status) + ")"));
      }
      table.row(
          Table.field(partition, "partition"),
          Table.field(partition, "state").toUpperCase(Locale.ROOT),
          Ages.NOW.of(Table.field(partition, "stateSince")),
          String.format(Locale.ROOT, "%.1f%%", partition.path("share").asDouble(0) * 100),
          partition.path("locked").asBoolean(false) ? "locked" : "",
          owners.isEmpty() ? "none" : String.join(", ", owners));
    }
    return new Shown(body, table);
  }
}
