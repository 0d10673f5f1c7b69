package io.ringdaemon.daemon.cli;

import io.ringdaemon.daemon.console.Table;
import io.ringdaemon.text.PercentEncoding;
import io.ringdaemon.web.health.Wording;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.StringJoiner;
import picocli.CommandLine.Option;
import tools.jackson.databind.JsonNode;

/** The options of {@code ring} that ask what a change would move, and the text of the answer. */
final class RingPreview {
  @Option(
      names = "--without",
      paramLabel = "ID",
      description = "Show what would move without this instance. Can be repeated.")
  private List<String> without = new ArrayList<>();

  @Option(
      names = "--add",
      paramLabel = "N",
      description = "Show what would move, on average, with N more instances.")
  private Optional<Integer> added = Optional.empty();

  boolean isWanted() {
    return !without.isEmpty() || added.isPresent();
  }

  /** What follows the ring's path. */
  String request() {
    StringJoiner query = new StringJoiner("&", "/preview?", "");
    without.forEach(id -> query.add("without=" + PercentEncoding.encode(id)));
    added.ifPresent(count -> query.add("add=" + count));
    return query.toString();
  }

  static Table table(JsonNode preview) {
    var table = new Table("INSTANCE", "SHARE NOW", "SHARE AFTER");
    for (JsonNode instance : preview.path("instances")) {
      table.row(Table.field(instance, "id"), share(instance, "now"), share(instance, "after"));
    }
    if (preview.hasNonNull("added")) {
      JsonNode added = preview.path("added");
      int count = added.path("count").asInt();
      table.row(count == 1 ? "(new)" : "(each of " + count + " new)", "", share(added, "share"));
    }
    return table;
  }

  /** The sentences below the table. */
  static List<String> summary(JsonNode preview) {
    List<String> lines = new ArrayList<>();
    lines.add(share(preview, "movedShare") + " of the keys would move.");
    JsonNode replicas = preview.path("replicas");
    int now = replicas.path("now").asInt(0);
    int after = replicas.path("after").asInt(0);
    if (!preview.hasNonNull("replicas")) {
      lines.add("Which replicas would move depends on the zones of the new instances.");
    } else if (after != now) {
      lines.add(
          "Each key would have %s instead of %d."
              .formatted(Wording.count(after, "owner", "owners"), now));
    } else if (now > 1) {
      lines.add(
          "With replicas, %s of the keys would get another owner."
              .formatted(share(replicas, "changedShare")));
    }
    if (preview.hasNonNull("added")) {
      long tokens = preview.path("added").path("tokenCount").asLong();
      lines.add(
          "These are averages, for new instances with %s."
              .formatted(Wording.count(tokens, "random token", "random tokens")));
    }
    return lines;
  }

  private static String share(JsonNode node, String field) {
    return Wording.fine(node.path(field).asDouble());
  }
}
