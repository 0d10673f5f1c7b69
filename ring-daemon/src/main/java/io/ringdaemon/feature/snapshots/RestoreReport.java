package io.ringdaemon.feature.snapshots;

import io.ringdaemon.daemon.console.JsonTree;
import io.ringdaemon.daemon.console.Table;
import io.ringdaemon.proto.SnapshotContent;
import io.ringdaemon.proto.SnapshotEntry;
import io.ringdaemon.proto.SnapshotPart;
import io.ringdaemon.proto.SnapshotResult.Effect;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * What a restore does, or would do, for people and for programs.
 *
 * @param effects by table and name
 */
record RestoreReport(
    SnapshotContent content, Map<String, Map<String, Effect>> effects, boolean replace) {
  private static final int MAX_NAMES = 10;

  private record Row(String table, String name, String action) {}

  /**
   * This plan with what the restore has found. An entry that it found the same keeps its planned
   * effect, because an interrupted attempt may have written it.
   */
  RestoreReport after(Map<String, Map<String, Effect>> found) {
    Map<String, Map<String, Effect>> done = new LinkedHashMap<>();
    found.forEach((table, names) -> {
      Map<String, Effect> merged = new TreeMap<>(effects.getOrDefault(table, Map.of()));
      names.forEach((name, effect) ->
          merged.merge(
              name, effect, (planned, actual) -> actual == Effect.SAME ? planned : actual));
      done.put(table, merged);
    });
    return new RestoreReport(content, done, replace);
  }

  private String word(String table, Effect effect) {
    return switch (effect) {
      case NEW -> table.equals("rings") ? "elect" : "create";
      case SAME -> "keep";
      case DIFFERENT -> replace ? "replace" : "conflict";
      case IN_USE -> replace ? "held" : "conflict";
      case UNRECOGNIZED -> throw new IllegalStateException("no such effect");
    };
  }

  /** One for each entry of the file, and for each ring. */
  private List<Row> rows() {
    List<Row> rows = new ArrayList<>();
    effects.forEach((table, names) ->
        names.forEach((name, effect) -> rows.add(new Row(table, name, word(table, effect)))));
    for (SnapshotPart table : content.getTablesList()) {
      table.getEntriesList().stream()
          .filter(SnapshotEntry::getHeld)
          .forEach(entry -> rows.add(new Row(table.getTable(), entry.getName(), "omit")));
    }
    return rows;
  }

  private List<Row> with(String action) {
    return rows().stream().filter(row -> row.action.equals(action)).toList();
  }

  /** Why the restore must not go on. */
  Optional<String> conflicts() {
    List<String> names =
        with("conflict").stream().map(row -> row.table.replaceFirst("s$", " ") + row.name).toList();
    return sentence(
        "These exist in the cluster, and differ from the snapshot: %s. To replace them, add --replace. To restore only a part, add --only=pools/NAME, jobs/NAME or keys/PREFIX.",
        names);
  }

  /** What the operator must know beyond the table. */
  List<String> notes() {
    List<String> running =
        content.getTablesList().stream()
            .flatMap(table -> table.getEntriesList().stream())
            .filter(SnapshotEntry::getRunning)
            .map(SnapshotEntry::getName)
            .toList();
    return Stream.of(
            sentence(
                "These keys were held when the snapshot was saved, and are left out: %s.",
                with("omit").stream().map(Row::name).toList()),
            sentence(
                "These keys are held in the cluster, and keep their values: %s.",
                with("held").stream().map(Row::name).toList()),
            sentence(
                "These jobs were running when the snapshot was saved, and that turn isn't repeated: %s. Check their work.",
                running))
        .flatMap(Optional::stream)
        .toList();
  }

  private static Optional<String> sentence(String format, List<String> names) {
    String first = String.join(", ", names.stream().limit(MAX_NAMES).toList());
    String more =
        names.size() > MAX_NAMES ? " and %,d more".formatted(names.size() - MAX_NAMES) : "";
    return names.isEmpty() ? Optional.empty() : Optional.of(format.formatted(first + more));
  }

  /** Without the entries that are the same already. */
  Table table() {
    Table table = new Table("TABLE", "NAME", "ACTION");
    rows().stream()
        .filter(row -> !row.action.equals("keep"))
        .forEach(row -> table.row(row.table, row.name, row.action));
    return table;
  }

  String counts() {
    long same = with("keep").stream().filter(row -> !row.table.equals("rings")).count();
    return "%,d new, %,d replaced, %,d already there"
        .formatted(with("create").size(), with("replace").size(), same);
  }

  ObjectNode json() {
    ObjectNode json = JsonTree.NODES.objectNode();
    ArrayNode entries = json.putArray("entries");
    rows()
        .forEach(row ->
            entries
                .addObject()
                .put("table", row.table)
                .put("name", row.name)
                .put("action", row.action));
    return json;
  }
}
