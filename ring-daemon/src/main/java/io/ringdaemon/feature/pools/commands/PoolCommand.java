package io.ringdaemon.feature.pools.commands;

import io.ringdaemon.daemon.console.Answer;
import io.ringdaemon.daemon.console.ClientCommand;
import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.DaemonClient;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.console.JsonTree;
import io.ringdaemon.daemon.console.Table;
import io.ringdaemon.text.Passwords;
import io.ringdaemon.text.PercentEncoding;
import io.ringdaemon.text.Printable;
import io.ringdaemon.web.health.Wording;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/** {@code pool [NAME]}: lists pools, shows one, or changes its list. */
@Command(
    name = "pool",
    description = {
      "Show pools, or set the items of one",
      "",
      "A pool is a list whose items are spread evenly over its workers, each with exactly one: see"
          + " \"ring-daemon work\". Without an option it lists the pools, or the workers and items of"
          + " one. The cluster keeps the list, so set it once, on any host."
    },
    footer = {
      "",
      "Examples:",
      "  ring-daemon pool cameras --items=cameras.txt",
      "  ring-daemon pool cameras --items=cameras.csv --column=serial",
      "  ring-daemon pool partitions --count=64",
      "  ring-daemon pool cameras --add=door --add=yard",
      "  ring-daemon pool cameras",
      "",
      "Exit codes: 0 success, 1 no such pool or refused, 2 wrong usage, 3 can't reach the daemon"
    })
public final class PoolCommand extends ClientCommand {
  /** A longer list gets more time than other changes. */
  private static final int SHORT_LIST = 1_000;

  private static final Duration UPLOAD_TIME = Duration.ofMinutes(1);

  @Parameters(paramLabel = "NAME", arity = "0..1", description = "The pool. Default: all.")
  private Optional<String> name = Optional.empty();

  @Option(
      names = "--items",
      paramLabel = "FILE",
      description =
          "Set the list, and create the pool. One item on each line, or a table in CSV or JSON; - is standard input.")
  private Optional<String> items = Optional.empty();

  @Option(
      names = "--column",
      paramLabel = "NAME",
      description =
          "The column of a table that has the items' names (default: name). The others are their data.")
  private Optional<String> column = Optional.empty();

  @Option(
      names = "--format",
      paramLabel = "FORMAT",
      description =
          "How to read --items: lines, literal (lines in which # begins no comment), csv or json. Default: find it out.")
  private Optional<String> format = Optional.empty();

  @Option(names = "--count", paramLabel = "N", description = "The same with the items 0 to N-1.")
  private Optional<Integer> count = Optional.empty();

  @Option(names = "--add", paramLabel = "ITEM", description = "Add an item. Can be repeated.")
  private List<String> add = new ArrayList<>();

  @Option(names = "--remove", paramLabel = "ITEM", description = "Remove an item. Can be repeated.")
  private List<String> remove = new ArrayList<>();

  @Option(names = "--delete", description = "Stop all work, and remove the pool. Its workers exit.")
  private boolean delete;

  @Option(
      names = "--evict",
      paramLabel = "WORKER",
      description = "Let the lease of a worker with a stuck item run out. Needs --force.")
  private Optional<String> evict = Optional.empty();

  @Option(names = "--force", description = "Allow an empty list, or --evict.")
  private boolean force;

  @Override
  protected int ask(DaemonClient daemon) {
    long changes =
        Stream.of(
                items.isPresent(),
                count.isPresent(),
                !add.isEmpty(),
                !remove.isEmpty(),
                delete,
                evict.isPresent())
            .filter(set -> set)
            .count();
    if (changes > name.stream().count() || name.filter(String::isEmpty).isPresent()) {
      throw new CommandFailure(
          ExitCode.USAGE,
          "Name a pool, and use only one of --items, --count, --add, --remove, --delete and --evict.");
    }
    if (items.isEmpty() && (column.isPresent() || format.isPresent())) {
      throw new CommandFailure(ExitCode.USAGE, "--column and --format belong to --items.");
    }
    String path = "/api/v1/pools" + name.map(it -> "/" + PercentEncoding.encode(it)).orElse("");
    if (delete) {
      body(daemon.change("DELETE", path, null));
      err()
          .println(
              "The pool "
                  + name.orElseThrow()
                  + " is removed as soon as its workers have stopped.");
    } else if (evict.isPresent()) {
      evict(daemon, path, evict.get());
    } else if (changes > 0) {
      change(daemon, path);
    } else if (name.isPresent()) {
      showOne(body(daemon.get(path)));
    } else {
      showAll(body(daemon.get(path)));
    }
    return ExitCode.OK;
  }

  private static JsonNode body(Answer answer) {
    if (answer.absent() && !answer.isProblem("unknown-pool")) {
      throw new CommandFailure(ExitCode.NO, "This daemon knows no pools. Upgrade it.");
    }
    return answer.orFail().body();
  }

  private void evict(DaemonClient daemon, String path, String worker) {
    if (worker.isEmpty()) {
      throw new CommandFailure(ExitCode.USAGE, "--evict is empty. Give the ID of a worker.");
    }
    if (!force) {
      throw new CommandFailure(
          ExitCode.USAGE,
          "After --evict, another worker starts an item whose work may still run. Restart the stuck worker instead, or add --force.");
    }
    Answer answer =
        daemon.change("POST", path + "/workers/" + PercentEncoding.encode(worker) + "/evict", null);
    if (answer.absent() && !answer.isProblem("unknown-pool")) {
      throw new CommandFailure(ExitCode.NO, "This daemon can't evict workers. Upgrade it.");
    }
    answer.orFail();
    err()
        .println("The worker's renewals are refused. All its items move when its lease has ended.");
  }

  private void change(DaemonClient daemon, String path) {
    ObjectNode request = JsonTree.NODES.objectNode();
    count.ifPresent(number -> request.put("count", number));
    items.ifPresent(file -> readItems(file, request.putArray("items")));
    String method = request.isEmpty() ? "PATCH" : "PUT";
    add.forEach(item -> request.withArrayProperty("add").add(item));
    remove.forEach(item -> request.withArrayProperty("remove").add(item));
    String target = path + (force ? "?force=true" : "");
    boolean isLong = count.orElse(request.path("items").size()) > SHORT_LIST;
    Answer answer =
        isLong
            ? daemon.changeWithin(method, target, request, UPLOAD_TIME)
            : daemon.change(method, target, request);
    // The list has been checked here, so a daemon that finds it invalid or too large has other
    // rules.
    if (items.isPresent()
        && (answer.status() == 413
            || (answer.status() == 400 && request.findValue("data") != null))) {
      throw new CommandFailure(
          ExitCode.NO,
          answer.problem() + " If the daemon is too old for long lists and data, upgrade it.");
    }
    JsonNode changed = body(answer);
    if (json()) {
      printJson(changed);
      return;
    }
    String pool = Table.field(changed, "pool");
    out()
        .printf(
            "The pool %s has %s: %s added, %s removed.%n",
            pool,
            Wording.count(changed.path("items").asLong(), "item", "items"),
            Table.field(changed, "added"),
            Table.field(changed, "removed"));
    out().flush();
    if (changed.path("removed").asLong() < remove.stream().distinct().count()) {
      err()
          .println(
              "Not all of these were on the list. See it with \"ring-daemon pool " + pool + "\".");
    }
    if (changed.path("workers").asLong() == 0) {
      err()
          .println(
              "It has no workers yet. Start them with \"ring-daemon work "
                  + pool
                  + " -- COMMAND {}\".");
    }
    if (Table.field(changed, "strength").equals("advisory")) {
      err().println("It is advisory: without voters, each side of a partition works on all items.");
    }
    err().flush();
  }

  private void readItems(String file, ArrayNode into) {
    Optional<ItemFile.Format> given =
        format.map(
            word ->
                Stream.of(ItemFile.Format.values())
                    .filter(it -> it.name().equalsIgnoreCase(word))
                    .findFirst()
                    .orElseThrow(
                        () ->
                            new CommandFailure(
                                ExitCode.USAGE,
                                "Invalid --format: use lines, literal, csv or json.")));
    ItemRows rows = new ItemFile(given, column).read(file);
    rows.notes().forEach(err()::println);
    err().flush();
    rows.items()
        .forEach(
            (item, data) -> {
              if (data.isEmpty()) {
                into.add(item);
              } else {
                into.addObject().put("name", item).put("data", data);
              }
            });
  }

  private void showAll(JsonNode body) {
    print(
        body,
        table(
            body.path("pools"),
            "pool",
            "status",
            "strength",
            "items",
            "workers",
            "unassigned",
            "failing",
            "stuck",
            "restarting"));
  }

  private void showOne(JsonNode pool) {
    if (json()) {
      printJson(pool);
      return;
    }
    out()
        .printf(
            "The pool %s is %s (%s).%n%n",
            Table.field(pool, "pool"), Table.field(pool, "status"), Table.field(pool, "strength"));
    out()
        .println(
            text(table(pool.path("workers"), "id", "status", "host", "address", "items", "max")));
    out()
        .print(
            text(
                table(
                    pool.path("items"),
                    "item",
                    "status",
                    "worker",
                    "epoch",
                    "restarts",
                    "reason")));
    // The table lacks stuck items that were taken off the list.
    for (JsonNode worker : pool.path("workers")) {
      for (JsonNode item : worker.path("stuck")) {
        out()
            .printf(
                "%s is stuck on the worker %s.%n",
                Printable.text(Passwords.masked(item.asString())), Table.field(worker, "id"));
      }
    }
  }

  /** A column for each field. */
  private static Table table(JsonNode rows, String... fields) {
    Table table =
        new Table(Stream.of(fields).map(it -> it.toUpperCase(Locale.ROOT)).toArray(String[]::new));
    rows.forEach(
        row ->
            table.row(
                Stream.of(fields)
                    .map(it -> Passwords.masked(Table.field(row, it)))
                    .toArray(String[]::new)));
    return table;
  }
}
