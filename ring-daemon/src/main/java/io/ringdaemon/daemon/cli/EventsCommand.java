package io.ringdaemon.daemon.cli;

import io.ringdaemon.daemon.console.DaemonClient;
import io.ringdaemon.daemon.console.JsonTree;
import io.ringdaemon.daemon.console.ListCommand;
import io.ringdaemon.daemon.console.Table;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** {@code events [NAME]}: recent events of a ring, or of all rings. */
@Command(
    name = "events",
    description = {
      "Show recent events",
      "",
      "Shows the last 50 events of each ring, newest first."
    },
    footer = {
      "",
      "Examples:",
      "  ring-daemon events",
      "  ring-daemon events default --watch",
      "",
      "Exit codes: 0 success, 1 no such ring, 2 wrong usage, 3 can't reach the daemon"
    })
public final class EventsCommand extends ListCommand {
  @Parameters(paramLabel = "NAME", arity = "0..1", description = "The ring. Default: all rings.")
  private Optional<String> ring = Optional.empty();

  @Override
  protected Shown look(DaemonClient daemon) {
    List<ObjectNode> events = new ArrayList<>();
    List<String> rings = ring.map(List::of).orElseGet(() -> ringNames(daemon));
    for (String name : rings) {
      for (JsonNode event : daemon.get(ringPath(name) + "/events").orFail().body().path("events")) {
        ObjectNode told = JsonTree.NODES.objectNode().put("ring", name);
        event.propertyStream().forEach(field -> told.set(field.getKey(), field.getValue()));
        events.add(told);
      }
    }
    events.sort(Comparator.comparing((ObjectNode one) -> Table.field(one, "at")).reversed());
    var table = new Table("TIME", "RING", "INSTANCE", "EVENT");
    events.forEach(
        event ->
            table.row(
                Table.field(event, "at"),
                Table.field(event, "ring"),
                Table.field(event, "instanceId"),
                Table.field(event, "text")));
    ObjectNode body = JsonTree.NODES.objectNode();
    body.putArray("events").addAll(events);
    return new Shown(body, table);
  }
}
