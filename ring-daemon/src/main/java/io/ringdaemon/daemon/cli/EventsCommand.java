package io.ringdaemon.daemon.cli;

import io.ringdaemon.daemon.console.Answer;
import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.DaemonClient;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.console.JsonTree;
import io.ringdaemon.daemon.console.ListCommand;
import io.ringdaemon.daemon.console.Table;
import io.ringdaemon.text.PercentEncoding;
import io.ringdaemon.text.Printable;
import io.ringdaemon.web.health.Wording;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** {@code events [NAME]}: recent events of rings, pools and elections. */
@Command(
    name = "events",
    description = {
      "Show recent events",
      "",
      "Shows the last 50 events of each ring, newest first, or up to 500 of the ring",
      "that you name. MOVED is the share of the keys that got another owner. Events",
      "of pools and elections say which items or leaders have changed, and why."
    },
    footer = {
      "",
      "Examples:",
      "  ring-daemon events",
      "  ring-daemon events cameras",
      "  ring-daemon events default --watch",
      "",
      "Exit codes: 0 success, 1 no such name, 2 wrong usage, 3 can't reach the daemon"
    })
public final class EventsCommand extends ListCommand {
  private static final List<String> KINDS = List.of("pool", "election");

  /** Without a name, of all pools and elections together. */
  private static final int MAX_OF_POOLS = 50;

  /** Without a name. */
  private static final int MAX_OF_EACH_RING = 50;

  private static final Comparator<ObjectNode> NEWEST_FIRST =
      Comparator.comparing((ObjectNode one) -> Instant.parse(Table.field(one, "at"))).reversed();

  @Parameters(
      paramLabel = "NAME",
      arity = "0..1",
      description = "A ring, pool or election. Default: all.")
  private Optional<String> name = Optional.empty();

  @Override
  protected Shown look(DaemonClient daemon) {
    List<ObjectNode> events =
        name.map(it -> named(daemon, it)).orElseGet(() -> all(daemon)).stream()
            .sorted(NEWEST_FIRST)
            .toList();
    boolean onlyRings = events.stream().allMatch(event -> KINDS.stream().noneMatch(event::has));
    var table = new Table("TIME", onlyRings ? "RING" : "NAME", "INSTANCE", "MOVED", "EVENT");
    events.forEach(event ->
        table.row(
            Table.field(event, "at"),
            Table.field(event, KINDS.stream().filter(event::has).findFirst().orElse("ring")),
            Table.field(event, "instanceId"),
            moved(event.path("movedShare").asDouble(0)),
            Table.field(event, "text")));
    ObjectNode body = JsonTree.NODES.objectNode();
    body.putArray("events").addAll(events);
    return new Shown(body, table);
  }

  private static String moved(double share) {
    return share == 0 ? "" : Wording.fine(share);
  }

  /** A ring, a pool and an election can have the same name. */
  private static List<ObjectNode> named(DaemonClient daemon, String name) {
    Answer ring = daemon.get(ringPath(name) + "/events");
    List<ObjectNode> events = events(ring.absent() ? ring : ring.orFail(), "ring", name);
    List<Answer> answers = new ArrayList<>(List.of(ring));
    for (String kind : KINDS) {
      Answer answer = daemon.get(path(kind, name));
      answers.add(answer);
      events.addAll(events(answer, kind, name));
    }
    if (answers.stream().noneMatch(Answer::ok)) {
      answers.stream().filter(it -> it.status() >= 500).forEach(Answer::orFail);
      throw new CommandFailure(
          ExitCode.NO,
          "%s Nor has it events of a pool or election \"%s\"."
              .formatted(ring.problem(), Printable.text(name)));
    }
    return events;
  }

  /** A daemon may have no pools at all, and one may be removed between two requests. */
  private List<ObjectNode> all(DaemonClient daemon) {
    List<ObjectNode> events = new ArrayList<>();
    for (String ring : ringNames(daemon)) {
      events(daemon.get(ringPath(ring) + "/events").orFail(), "ring", ring).stream()
          .limit(MAX_OF_EACH_RING)
          .forEach(events::add);
    }
    List<ObjectNode> ofPools = new ArrayList<>();
    for (String kind : KINDS) {
      for (JsonNode entry : daemon.get("/api/v1/" + kind + "s").body().path(kind + "s")) {
        String pool = Table.field(entry, kind);
        ofPools.addAll(events(daemon.get(path(kind, pool)), kind, pool));
      }
    }
    ofPools.stream().sorted(NEWEST_FIRST).limit(MAX_OF_POOLS).forEach(events::add);
    return events;
  }

  private static String path(String kind, String name) {
    return "/api/v1/%ss/%s/events".formatted(kind, PercentEncoding.encode(name));
  }

  /** All have the fields of a ring's events. Empty if the answer is a refusal. */
  private static List<ObjectNode> events(Answer answer, String kind, String name) {
    List<ObjectNode> events = new ArrayList<>();
    for (JsonNode event : answer.body().path("events")) {
      ObjectNode told =
          JsonTree.NODES
              .objectNode()
              .put("ring", Table.field(answer.body(), "ring"))
              .put(kind, name);
      event.propertyStream().forEach(field -> told.set(field.getKey(), field.getValue()));
      told.putIfAbsent("instanceId", told.nullNode());
      events.add(told);
    }
    return events;
  }
}
