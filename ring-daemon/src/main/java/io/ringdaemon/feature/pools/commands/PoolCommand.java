package io.ringdaemon.feature.pools.commands;

import io.ringdaemon.daemon.console.Answer;
import io.ringdaemon.daemon.console.ClientCommand;
import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.DaemonClient;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.console.JsonTree;
import io.ringdaemon.daemon.console.Prompt;
import io.ringdaemon.daemon.console.Table;
import io.ringdaemon.pool.internal.Lists;
import io.ringdaemon.pool.internal.Settings;
import io.ringdaemon.proto.PoolEdit.Verb;
import io.ringdaemon.text.PercentEncoding;
import io.ringdaemon.text.Printable;
import io.ringdaemon.web.health.Wording;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** {@code pool [NAME]}: lists pools, shows one, or changes its list or its settings. */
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
      "  ring-daemon pool cameras --items=cameras.csv --column=serial --dry-run",
      "  ring-daemon pool cameras --export=cameras.csv",
      "  ring-daemon pool partitions --count=64",
      "  ring-daemon pool cameras --add=door --add=yard",
      "  ring-daemon pool cameras --join-delay=30s --weight-column=bitrate",
      "  ring-daemon pool cameras",
      "",
      "Exit codes: 0 success, 1 no such pool or refused, 2 wrong usage, 3 can't reach the daemon"
    })
public final class PoolCommand extends ClientCommand {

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
          "How to read --items: lines, literal (lines in which # begins no comment), csv or json. Default: find it out. How to write --export: csv or json. Default: csv for a .csv file, otherwise json.")
  private Optional<String> format = Optional.empty();

  @Option(names = "--count", paramLabel = "N", description = "The same with the items 0 to N-1.")
  private Optional<Integer> count = Optional.empty();

  @Option(names = "--add", paramLabel = "ITEM", description = "Add an item. Can be repeated.")
  private List<String> add = new ArrayList<>();

  @Option(
      names = "--data",
      paramLabel = "JSON",
      description = "The data of the item in --add; - is standard input, which keeps it out of ps.")
  private Optional<String> data = Optional.empty();

  @Option(names = "--remove", paramLabel = "ITEM", description = "Remove an item. Can be repeated.")
  private List<String> remove = new ArrayList<>();

  @Option(
      names = "--restart",
      paramLabel = "ITEM",
      description =
          "Stop the work on an item, or end its pause, and assign it anew. Can be repeated.")
  private List<String> restart = new ArrayList<>();

  @Mixin private SettingsOptions settings = new SettingsOptions();

  @Option(
      names = "--pause",
      description = "Stop all work, and wait for that. The workers and the list stay.")
  private boolean pause;

  @Option(names = "--resume", description = "End the pause.")
  private boolean resume;

  @Option(
      names = "--export",
      paramLabel = "FILE",
      description =
          "Write the list with its data, so that --items can load it; - is standard output.")
  private Optional<String> export = Optional.empty();

  @Option(
      names = "--dry-run",
      description = "Only show what would change on the list, or be deleted.")
  private boolean dryRun;

  @Option(
      names = "--if-match",
      paramLabel = "ETAG",
      description = "Change the list only if it still has this ETag, which --export prints.")
  private Optional<String> ifMatch = Optional.empty();

  @Option(
      names = {"-y", "--yes"},
      description =
          "Remove the pool or most items without asking. Without a terminal, --items needs this to remove more than half.")
  private boolean yes;

  @Option(names = "--delete", description = "Stop all work, and remove the pool. Its workers exit.")
  private boolean delete;

  @Option(
      names = "--evict",
      paramLabel = "WORKER",
      description = "Let the lease of a worker with a stuck item run out. Needs --force.")
  private Optional<String> evict = Optional.empty();

  @Option(names = "--force", description = "Allow an empty list, or --evict. Includes --yes.")
  private boolean force;

  private @Nullable Map<String, String> listed;

  /** The whole list, if this command has read its columns. */
  private Map<String, String> weighed = Map.of();

  @Override
  protected int ask(DaemonClient daemon) {
    boolean edits = checkOptions();
    String path = "/api/v1/pools" + name.map(it -> "/" + PercentEncoding.encode(it)).orElse("");
    if (delete) {
      delete(daemon, path);
    } else if (pause || resume) {
      pauseOrResume(daemon, path);
    } else if (evict.isPresent()) {
      evict(daemon, path, evict.get());
    } else if (export.isPresent()) {
      export(forOperator(body(daemon.get(path)), "--export"), export.get());
    } else if (edits && dryRun) {
      dryRun(change(daemon, path), daemon.get(path));
    } else if (edits) {
      ListChange change = change(daemon, path);
      confirm(change, daemon, path);
      apply(change, daemon, path);
    } else {
      show(body(daemon.get(path)));
    }
    return ExitCode.OK;
  }

  /** Returns whether they ask for a {@link ListChange}. */
  private boolean checkOptions() {
    long edits =
        given(
            items.isPresent(),
            count.isPresent(),
            !add.isEmpty(),
            !remove.isEmpty(),
            !restart.isEmpty());
    if (!settings.given().isEmpty() && (edits == 0 || !restart.isEmpty())) {
      edits++; // settings go with every other change of the list
    }
    long actions = edits + given(pause, resume, delete, evict.isPresent(), export.isPresent());
    require(
        actions <= name.stream().count() && name.filter(String::isEmpty).isEmpty(),
        "Name a pool, and use only one of --items, --count, --add, --remove, --restart, --pause, --resume, --export, --delete and --evict. Settings go alone, or with the first four.");
    require(column.isEmpty() || items.isPresent(), "--column belongs to --items.");
    require(
        format.isEmpty() || items.isPresent() || export.isPresent(),
        "--format belongs to --items or --export.");
    require(data.isEmpty() || add.size() == 1, "--data belongs to a single --add.");
    require(
        edits > 0 || ((delete || !dryRun) && ifMatch.isEmpty()),
        "--dry-run and --if-match belong to settings, --items, --count, --add, --remove or --restart; --dry-run also to --delete.");
    return edits > 0;
  }

  private static long given(Boolean... options) {
    return Stream.of(options).filter(set -> set).count();
  }

  private static void require(boolean right, String otherwise) {
    if (!right) {
      throw new CommandFailure(ExitCode.USAGE, otherwise);
    }
  }

  /** Others get a pool without its data, which an export must not lose. */
  private static JsonNode forOperator(JsonNode pool, String option) {
    if (!pool.hasNonNull("etag")) {
      throw new CommandFailure(
          ExitCode.NO,
          option
              + " needs the items' data, which only operators can see. Use an operator's token.");
    }
    return pool;
  }

  private JsonNode body(Answer answer) {

    warnIfOutdated(answer.orFail().body());
    return answer.body();
  }

  private void delete(DaemonClient daemon, String path) {
    if (dryRun) {
      JsonNode preview = deletion(daemon, path);
      out().print(json() ? text(preview) : deletionText(preview));
      endDryRun();
      return;
    }
    if (!yes && !force) {
      Prompt.whileWatched(false)
          .ifPresent(
              prompt -> requireYes(prompt, deletionText(deletion(daemon, path)) + "Delete it?"));
    }
    body(daemon.change("DELETE", path, null));
    err()
        .println(
            "The pool " + name.orElseThrow() + " is removed as soon as its workers have stopped.");
  }

  /** What {@code --delete} would do. */
  private JsonNode deletion(DaemonClient daemon, String path) {
    JsonNode pool = body(daemon.get(path));
    return new ListChange(Verb.SET, Map.of())
        .preview(ListChange.listOf(pool))
        .put("pool", name.orElseThrow())
        .put("workers", pool.path("workers").size())
        .put("dryRun", true);
  }

  private String deletionText(JsonNode preview) {
    return "The pool %s would be deleted with its history and %s, and %s would stop.%n"
        .formatted(
            name.orElseThrow(),
            Wording.count(preview.path("removed").asLong(), "item", "items"),
            Wording.count(preview.path("workers").asLong(), "worker", "workers"));
  }

  private static void requireYes(Prompt prompt, String question) {
    if (!prompt.ask(question + " [y/N] ").orElse("").strip().matches("(?i)y|yes")) {
      throw new CommandFailure(ExitCode.NO, "Nothing has changed.");
    }
  }

  private void pauseOrResume(DaemonClient daemon, String path) {
    Answer answer = daemon.change("POST", path + (pause ? "/pause" : "/resume"), null);

    JsonNode stored = answer.orFail().body();
    if (pause) {
      new PauseWait(daemon, name.orElseThrow(), err()).await(stored.path("version").asLong());
    }
    if (json()) {
      printJson(stored);
    } else {
      out()
          .printf(
              "The pool %s is %s.%n",
              name.orElseThrow(),
              pause ? "paused, and all its work has stopped" : "no longer paused");
    }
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

    answer.orFail();
    err()
        .println("The worker's renewals are refused. All its items move when its lease has ended.");
  }

  /** Reads the pool's items once. A pool that can't be read must not count as empty. */
  private Map<String, String> listed(DaemonClient daemon, String path) {
    if (listed == null) {
      Answer pool = daemon.get(path);
      listed = pool.isProblem("unknown-pool") ? Map.of() : ListChange.listOf(body(pool));
    }
    return listed;
  }

  /** The pool without its items; missing if it is new. */
  private JsonNode summary(DaemonClient daemon) {
    return daemon
        .get("/api/v1/pools")
        .body()
        .path("pools")
        .valueStream()
        .filter(it -> name.equals(Optional.of(Table.field(it, "pool"))))
        .findFirst()
        .orElse(JsonTree.NODES.missingNode());
  }

  private ListChange change(DaemonClient daemon, String path) {
    if (items.isPresent()) {
      ItemRows rows =
          new ItemFile(givenFormat(), column, () -> listed(daemon, path).keySet())
              .read(items.get());
      rows.notes().forEach(err()::println);
      boolean hasData = rows.items().values().stream().anyMatch(it -> !it.isEmpty());
      weighed =
          hasData
              ? settings.readColumns(
                  rows.items(), rows.separator(), summary(daemon), err()::println)
              : rows.items();
      err().flush();
      return new ListChange(Verb.SET, weighed);
    }
    if (count.isPresent()) {
      return ListChange.ofCount(count.get());
    }
    if (add.isEmpty()
        && remove.isEmpty()
        && !Settings.columns(SettingsOptions.parse(settings.given())).isEmpty()) {
      JsonNode pool = daemon.get(path).body();
      weighed =
          settings.readColumns(ListChange.listOf(pool), Optional.empty(), pool, err()::println);
    }
    if (remove.isEmpty() && restart.isEmpty()) { // with settings alone, this adds nothing
      return ListChange.of(Verb.ADD, add, data.map(ItemFile::data).orElse(""));
    }
    return remove.isEmpty()
        ? ListChange.of(Verb.RESTART, restart, "")
        : ListChange.of(Verb.REMOVE, remove, "");
  }

  private void dryRun(ListChange change, Answer now) {
    boolean creates = now.isProblem("unknown-pool") && change.verb() == Verb.SET;
    JsonNode pool = creates ? JsonTree.NODES.missingNode() : forOperator(body(now), "--dry-run");
    Map<String, String> list = ListChange.listOf(pool);
    Optional<String> refusal =
        ifMatch
            .filter(tag -> creates || !tag.replace("\"", "").equals(Table.field(pool, "etag")))
            .map(stale -> Lists.STALE)
            .or(() -> change.refusal(list, force))
            .or(() ->
                change.refusalOfColumns(list, SettingsOptions.parse(settings.appliedTo(pool))));
    if (refusal.isPresent()) {
      throw new CommandFailure(ExitCode.NO, refusal.get());
    }
    ObjectNode preview = change.preview(list).put("pool", name.orElseThrow()).put("dryRun", true);
    preview.set("settings", settings.appliedTo(pool));
    report(change, "would have", preview.put("etag", pool.path("etag").stringValue(null)));
    if (items.isPresent() && !yes && !force && removesMost(preview, list)) {
      err().println("That removes more than half of the items, so a script needs --yes.");
    }
    endDryRun();
  }

  private void endDryRun() {
    out().flush();
    err().println("This was a dry run, so nothing has changed.");
    err().flush();
  }

  /**
   * Asks before most items are removed. Where nobody can be asked, {@code --items} is refused,
   * because a list that was cut short looks like any other.
   */
  private void confirm(ListChange change, DaemonClient daemon, String path) {
    boolean mayRemove = change.verb() == Verb.SET || change.verb() == Verb.REMOVE;
    if (yes || force || !mayRemove) {
      return;
    }
    Supplier<Optional<Prompt>> terminal = () -> Prompt.whileWatched(items.equals(Optional.of("-")));
    if (items.isEmpty() && terminal.get().isEmpty()) {
      return;
    }
    Map<String, String> list = listed(daemon, path);
    JsonNode preview = change.preview(list);
    if (removesMost(preview, list) && change.refusal(list, force).isEmpty()) {
      String effect = change.text(name.orElseThrow(), "would have", preview);
      String share = "%s of its %d items".formatted(preview.path("removed"), list.size());
      Optional<Prompt> prompt = terminal.get();
      if (prompt.isEmpty()) {
        throw new CommandFailure(
            ExitCode.NO,
            "%sNothing has changed, because that would remove %s. Check that the list is complete. If it is, add --yes."
                .formatted(effect, share));
      }
      requireYes(prompt.get(), effect + "Remove " + share + "?");
    }
  }

  private static boolean removesMost(JsonNode preview, Map<String, String> list) {
    return 2 * preview.path("removed").asInt() > list.size();
  }

  private void apply(ListChange change, DaemonClient daemon, String path) {
    ObjectNode request = change.request();
    ifMatch.ifPresent(tag -> request.put("ifMatch", tag));
    if (!settings.given().isEmpty()) {
      request.set("settings", settings.given());
    }
    String target = path + (force ? "?force=true" : "");
    Answer answer =
        ListUpload.isNeeded(change.items())
            ? new ListUpload(daemon, path, err()).send(change.method(), target, request)
            : daemon.change(change.method(), target, request);
    JsonNode changed = body(answer);
    report(change, "has", changed);
    if (json()) {
      return;
    }
    String pool = Table.field(changed, "pool");
    if (changed.path("paused").asBoolean(false)) {
      err()
          .println("It is paused. Start its work with \"ring-daemon pool " + pool + " --resume\".");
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

  private void report(ListChange change, String has, JsonNode report) {
    String pool = Printable.text(Table.field(report, "pool"));
    out().print(json() ? text(report) : change.text(pool, has, report));
    if (!json() && !settings.given().isEmpty()) {
      out().println(SettingsOptions.line(report).orElse("Settings: the defaults"));
    }
    if (!json()) {
      SheetColumns.extremes(weighed, SettingsOptions.parse(report.path("settings")))
          .ifPresent(out()::println);
    }
    out().flush();
    if (report.path("removed").asLong() < remove.stream().distinct().count()) {
      err()
          .println(
              "Not all of these were on the list. See it with \"ring-daemon pool " + pool + "\".");
    }
    long bare = report.path("withoutData").asLong(0);
    if (bare > 0) {
      err()
          .printf(
              "Warning: The list had data, but this leaves %s without any. Give it in the columns of --items, or with --add and --data.%n",
              Wording.count(bare, "item", "items"));
    }
    err().flush();
  }

  private void export(JsonNode pool, String file) {
    ItemFile.Format form =
        givenFormat()
            .orElse(file.matches("(?i).*\\.csv") ? ItemFile.Format.CSV : ItemFile.Format.JSON);
    require(
        form == ItemFile.Format.CSV || form == ItemFile.Format.JSON,
        "Invalid --format for --export: use csv or json.");
    Map<String, String> list = ListChange.listOf(pool);
    ItemExport.write(
        form == ItemFile.Format.CSV ? ItemExport.csv(list) : ItemExport.json(list), file);
    err()
        .printf(
            "Exported %s. To load them only if nobody has changed the list meanwhile, add --if-match=%s.%n",
            Wording.count(list.size(), "item", "items"), Printable.text(Table.field(pool, "etag")));
    err().flush();
  }

  private Optional<ItemFile.Format> givenFormat() {
    return format.map(word ->
        Stream.of(ItemFile.Format.values())
            .filter(it -> it.name().equalsIgnoreCase(word))
            .findFirst()
            .orElseThrow(() ->
                new CommandFailure(
                    ExitCode.USAGE, "Invalid --format: use lines, literal, csv or json.")));
  }

  private void show(JsonNode answer) {
    if (name.isEmpty()) {
      print(answer, PoolText.all(answer));
    } else if (json()) {
      printJson(answer);
    } else {
      PoolText.print(answer, this::text, out());
    }
  }
}
