package io.ringdaemon.feature.pools.commands;

import io.ringdaemon.daemon.console.Table;
import io.ringdaemon.text.Passwords;
import io.ringdaemon.text.Printable;
import java.io.PrintWriter;
import java.util.Locale;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/** The daemon's answers about pools, for people. */
final class PoolText {
  /** Fields that only pools with settings have. An empty table doesn't show them. */
  private static final Set<String> OF_SETTINGS = Set.of("load", "share", "weight", "zone");

  private PoolText() {}

  static Table all(JsonNode body) {
    return table(
        body.path("pools"),
        "pool",
        "status",
        "strength",
        "items",
        "workers",
        "unassigned",
        "failing",
        "stuck",
        "restarting");
  }

  static void print(JsonNode pool, Function<Table, String> text, PrintWriter out) {
    out.printf(
        "The pool %s is %s (%s).%n",
        Table.field(pool, "pool"), Table.field(pool, "status"), Table.field(pool, "strength"));
    if (pool.has("pausedAt")) {
      out.println(
          Printable.text(
              "It was paused at %s%s. --resume ends that."
                  .formatted(
                      Table.field(pool, "pausedAt"),
                      pool.has("pausedBy") ? " by " + Table.field(pool, "pausedBy") : "")));
    }
    SettingsOptions.line(pool).ifPresent(out::println);
    if (pool.has("outsideZone")) {
      out.println("Items outside their zone: " + pool.path("outsideZone").asLong());
    }
    out.println();
    out.println(
        text.apply(
            table(
                pool.path("workers"),
                "id",
                "status",
                "host",
                "address",
                "items",
                "max",
                "load",
                "share",
                "zone")));
    out.print(
        text.apply(
            table(
                pool.path("items"),
                "item",
                "status",
                "worker",
                "epoch",
                "restarts",
                "weight",
                "zone",
                "reason")));
    for (JsonNode worker : pool.path("workers")) {
      if (worker.path("waiting").asBoolean(false)
          && worker.path("load").asDouble() < worker.path("share").asDouble()) {
        out.printf("%s waits for its share.%n", Table.field(worker, "id"));
      }
      // The table lacks stuck items that were taken off the list.
      for (JsonNode item : worker.path("stuck")) {
        out.printf(
            "%s is stuck on the worker %s.%n",
            Printable.text(Passwords.masked(item.asString())), Table.field(worker, "id"));
      }
    }
  }

  /** A column for each field. */
  private static Table table(JsonNode rows, String... all) {
    String[] fields =
        Stream.of(all)
            .filter(it -> !rows.isEmpty() || !OF_SETTINGS.contains(it))
            .toArray(String[]::new);
    Table table =
        new Table(Stream.of(fields).map(it -> it.toUpperCase(Locale.ROOT)).toArray(String[]::new));
    rows.forEach(
        row -> table.row(Stream.of(fields).map(it -> cell(row.path(it))).toArray(String[]::new)));
    return table;
  }

  private static String cell(JsonNode value) {
    return value.isFloatingPointNumber()
        ? value.decimalValue().toPlainString()
        : Passwords.masked(value.asString(""));
  }
}
