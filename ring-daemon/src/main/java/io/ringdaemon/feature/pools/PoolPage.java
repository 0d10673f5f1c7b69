package io.ringdaemon.feature.pools;

import io.ringdaemon.feature.workers.PlacementView;
import io.ringdaemon.feature.workers.PoolRing;
import io.ringdaemon.feature.workers.PoolView;
import io.ringdaemon.feature.workers.PoolView.ItemView;
import io.ringdaemon.feature.workers.PoolView.Status;
import io.ringdaemon.feature.workers.RingProblems;
import io.ringdaemon.feature.workers.Terms;
import io.ringdaemon.pool.Pool;
import io.ringdaemon.pool.internal.PoolEvent;
import io.ringdaemon.pool.internal.Settings;
import io.ringdaemon.pool.internal.Term;
import io.ringdaemon.pool.internal.WorkerState;
import io.ringdaemon.proto.PoolWorker;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.Finding.Level;
import io.ringdaemon.web.health.Wording;
import io.ringdaemon.web.http.HttpProblem;
import io.ringdaemon.web.http.Params;
import io.ringdaemon.web.page.Address;
import io.ringdaemon.web.page.FeaturePage;
import io.ringdaemon.web.page.FeaturePage.Output;
import io.ringdaemon.web.page.Table;
import io.ringdaemon.web.page.Tile;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.stream.Collectors;

/** The page of a pool, and those of its workers and items. Only operators see data and errors. */
final class PoolPage {
  private static final int WORKER_ROWS = 10;
  private static final int EVENT_ROWS = 5;

  /** An item, and the last term that some worker had of it. */
  private record Former(ItemView item, Term term) {}

  private final PoolRing ring;
  private final PoolView pool;
  private final boolean operator;
  private final PoolLinks links;
  private final Terms terms;

  PoolPage(PoolRing ring, PoolView pool, boolean operator) {
    this.ring = ring;
    this.pool = pool;
    this.operator = operator;
    this.links = new PoolLinks(pool);
    this.terms = Terms.of(ring, pool);
  }

  FeaturePage show(Params query) {
    if (query.has("item")) {
      return item(links.item(query).orElseThrow(() -> notFound("item")));
    }
    return query.has("worker") ? worker(query.text("worker")) : pool();
  }

  private HttpProblem notFound(String what) {
    return HttpProblem.notFound("The pool %s has no such %s.".formatted(pool.name(), what));
  }

  private FeaturePage.Item heading() {
    return new FeaturePage.Item(pool.name(), links.pool());
  }

  private String subject() {
    String strength =
        ring.strength().equals("strong")
            ? "No two workers hold an item at once. The %s of the ring %s see to that."
                .formatted(ring.isInStore() ? "leader and the store" : "voters", ring.name())
            : "This pool is advisory: the ring %s has no voters, so each side of a partition works on all items."
                .formatted(ring.name());
    String options = Settings.options(pool.pool().settings());
    return options.isEmpty() ? strength : strength + " Settings: " + options;
  }

  private FeaturePage pool() {
    return new FeaturePage(
        PoolPages.WITHOUT_PROBLEMS,
        subject(),
        FeaturePage.problemsOr(
            PoolPages.WITHOUT_PROBLEMS.withProblems(PoolProblems.of(ring, List.of(pool))),
            PoolPages.WELL),
        tiles(),
        List.of(workers(), events(), items("The list is empty.", pool.items())),
        Optional.of(heading()));
  }

  private List<Tile> tiles() {
    IntSummaryStatistics counts =
        pool.pool().workers().stream().mapToInt(pool::count).summaryStatistics();
    String each =
        counts.getMin() == counts.getMax() ? "" : Wording.number(counts.getMin()) + " to ";
    return List.of(
        new Tile(
            "Items held",
            Wording.number(pool.with(Status.HELD).size())
                + " of "
                + Wording.number(pool.pool().items().size()),
            Wording.number(pool.with(Status.MOVING).size())
                + " moving"
                + (pool.placement().hasZones()
                    ? ", " + Wording.number(pool.placement().outsideZone()) + " outside their zone"
                    : "")),
        new Tile(
            "Workers",
            Wording.number(counts.getCount()),
            counts.getCount() == 0
                ? "none is running"
                : each + Wording.count(counts.getMax(), "item", "items") + " each"),
        alarming("Unassigned", pool.with(Status.UNASSIGNED), "without a worker"),
        alarming("Failing", pool.with(Status.FAILING), "tried again after a pause"));
  }

  private static Tile alarming(String name, List<String> items, String note) {
    return new Tile(name, Wording.number(items.size()), note, items.isEmpty() ? "" : "alarm");
  }

  private Table<PoolWorker> workers() {
    Table<PoolWorker> table =
        new Table<>(
                "Workers",
                "Start one with \"ring-daemon work %s -- COMMAND\".".formatted(pool.name()),
                pool.pool().workers())
            .link("Worker", PoolWorker::getId, PoolWorker::getAddress, it -> workerHref(it.getId()))
            .status("Status", PoolPage::level, PoolView::status, this::note)
            .text("Host", PoolWorker::getNode)
            .number("Items", pool::count)
            .warnIf(it -> level(it) == Level.WARNING)
            .pagesOf(WORKER_ROWS);
    PlacementView placement = pool.placement();
    if (placement.hasZones()) {
      table.text("Zone", PoolWorker::getZone);
    }
    return placement.showsLoads()
        ? table.gauge(
            "Load", it -> weight(placement.load(it)), this::againstShare, this::partOfShare)
        : table;
  }

  /** 0 for a worker without a share. */
  private double partOfShare(PoolWorker worker) {
    double share = pool.placement().share(worker).doubleValue();
    return share == 0 ? 0 : pool.placement().load(worker).doubleValue() / share;
  }

  private String againstShare(PoolWorker worker) {
    return Pool.canTakeItems(worker)
        ? "%d %% of its share of %s"
            .formatted(
                Math.round(100 * partOfShare(worker)), weight(pool.placement().share(worker)))
        : "it has no share";
  }

  private static String weight(BigDecimal weight) {
    return String.format(Locale.ROOT, "%,." + weight.scale() + "f", weight);
  }

  private String note(PoolWorker worker) {
    StringJoiner note = new StringJoiner(", ");
    if (worker.getWaiting() && Pool.canTakeItems(worker) && partOfShare(worker) < 1) {
      note.add("waits for its share");
    }
    if (worker.getMax() > 0) {
      note.add("at most " + Wording.number(worker.getMax()));
    }
    return note.toString();
  }

  private static Level level(PoolWorker worker) {
    return switch (WorkerState.of(worker)) {
      case EVICTED, SILENT, PAUSED -> Level.WARNING;
      case JOINING, DRAINED, UNWILLING -> Level.NOTICE;
      case ACTIVE -> Level.WELL;
    };
  }

  private Table<PoolEvent> events() {
    return new Table<>("Events", "None is known.", pool.events())
        .time("When", terms.now(), PoolEvent::at)
        .link("Event", PoolEvent::text, any -> "", links::event)
        .pagesOf(EVENT_ROWS);
  }

  private Table<ItemView> items(String empty, List<ItemView> items) {
    Table<ItemView> table =
        new Table<>("Items", empty, items)
            .link("Item", ItemView::shown, any -> "", it -> links.item(it).href())
            .status(
                "Status",
                it -> it.status().level(),
                it -> it.status().word(),
                it -> it.reason(operator))
            .link(
                "Worker",
                PoolPage::workerId,
                it -> it.worker().map(worker -> "on " + worker.getNode()).orElse(""),
                it -> workerHref(workerId(it)))
            .timeIfAny("Since", terms.now(), ItemView::since)
            .link(
                "Former worker",
                this::formerId,
                it -> formerTerm(it).map(term -> term.cause().word()).orElse(""),
                it -> workerHref(formerId(it)))
            .number("Restarts", ItemView::restarts)
            .warnIf(it -> it.status().level() == Level.WARNING)
            .searchAlso(this::formerWorkers);
    PlacementView placement = pool.placement();
    if (placement.hasWeights()) {
      table.figure("Weight", it -> placement.weight(it.name()).map(PoolPage::weight).orElse(""));
    }
    return placement.hasZones() ? table.text("Zone", it -> placement.zone(it.name())) : table;
  }

  private static String workerId(ItemView item) {
    return item.worker().map(PoolWorker::getId).orElse("");
  }

  private String formerId(ItemView item) {
    return formerTerm(item).map(Term::worker).orElse("");
  }

  /** The last term of another worker than the present one, or else the last term of all. */
  private Optional<Term> formerTerm(ItemView item) {
    return pool.formerTerms(item.name()).stream()
        .filter(term -> !term.worker().equals(workerId(item)))
        .findFirst()
        .or(() -> terms.last(item.name()));
  }

  /** With their hosts. */
  private String formerWorkers(ItemView item) {
    return pool.formerTerms(item.name()).stream()
        .map(term -> term.worker() + " " + term.host())
        .collect(Collectors.joining("\n"));
  }

  private String workerHref(String id) {
    return links.worker(id).href();
  }

  /** A worker that is gone has a page for as long as terms or events name it. */
  private FeaturePage worker(String id) {
    Optional<PoolWorker> worker = pool.pool().worker(id);
    List<Former> former = formerItems(id);
    if (worker.isEmpty()
        && former.isEmpty()
        && pool.events().stream().noneMatch(event -> event.workers().contains(id))) {
      throw notFound("worker");
    }
    Table<Former> lost =
        new Table<>("Former items", "None is known.", former)
            .link("Item", it -> it.item.shown(), any -> "", it -> links.item(it.item).href())
            .status("Cause", it -> Terms.level(it.term), it -> it.term.cause().word(), any -> "")
            .time("Until", terms.now(), it -> it.term.until())
            .link(
                "Worker now",
                it -> workerId(it.item),
                any -> "",
                it -> workerHref(workerId(it.item)));
    List<ItemView> held = pool.items().stream().filter(it -> workerId(it).equals(id)).toList();
    return child(
        id,
        links.worker(id),
        "A worker.",
        worker.map(this::present).orElseGet(() -> List.of(gone(id, former))),
        List.of(),
        List.of(items("It holds none.", held), lost));
  }

  /** The latest loss comes first. */
  private List<Former> formerItems(String worker) {
    return pool.items().stream()
        .flatMap(item ->
            pool.formerTerms(item.name()).stream()
                .filter(term -> term.worker().equals(worker))
                .limit(1)
                .map(term -> new Former(item, term)))
        .sorted(Comparator.comparing((Former it) -> it.term.until()).reversed())
        .toList();
  }

  private List<Finding> present(PoolWorker worker) {
    List<Finding> findings = new ArrayList<>();
    PoolProblems.stuck(pool, worker).ifPresent(findings::add);
    findings.add(
        Finding.banner(
            level(worker),
            "",
            "%s holds %s."
                .formatted(
                    Terms.who(worker.getId(), worker.getNode()),
                    Wording.count(pool.count(worker), "item", "items")),
            "Its status is %s.".formatted(PoolView.status(worker)),
            ""));
    return findings;
  }

  private Finding gone(String id, List<Former> former) {
    Optional<Term> last = former.stream().findFirst().map(Former::term);
    return Finding.banner(
        last.map(Terms::level).orElse(Level.NOTICE),
        "",
        last.map(term -> Terms.who(id, term.host())).orElse(Wording.shown(id))
            + " is no longer in the pool.",
        last.map(term -> "It had items " + terms.ending(term)).orElse(""),
        "");
  }

  private FeaturePage item(ItemView item) {
    String holder = item.worker().map(it -> Terms.who(it.getId(), it.getNode())).orElse("");
    String what =
        switch (item.status()) {
          case HELD -> holder + " holds this item.";
          case MOVING -> holder + " is releasing this item.";
          case STUCK -> "This item is stuck: its work hasn't ended on " + holder + ".";
          case UNASSIGNED ->
              holder.isEmpty()
                  ? "This item has no worker."
                  : "This item waits until the lease of " + holder + " has ended.";
          case PAUSED -> "This item has no worker, because the pool is paused.";
          case FAILING -> "The work on this item is failing.";
          case RESTARTING -> "The work on this item ends at once, again and again.";
        };
    String data = pool.pool().data(item.name());
    List<Output> outputs = new ArrayList<>();
    Terms.error(item, operator).ifPresent(outputs::add);
    outputs.add(
        operator
            ? new Output("Data", data.isEmpty() ? "It has none." : "", data)
            : new Output("Data", "Only operators can see it.", ""));
    return child(
        item.shown(),
        links.item(item),
        subject(item),
        List.of(Finding.banner(item.status().level(), "", what, terms.story(item, "had it"), "")),
        outputs,
        List.of(terms.table(item, "Worker", this::workerHref)));
  }

  private String subject(ItemView item) {
    StringJoiner subject = new StringJoiner(", ", "", ".").add("An item");
    pool.placement()
        .weight(item.name())
        .ifPresent(it -> subject.add("with the weight " + weight(it)));
    String zone = pool.placement().zone(item.name());
    if (!zone.isEmpty()) {
      subject.add("in the zone " + zone);
    }
    if (item.restarts() > 0) {
      subject.add("restarted " + Wording.count(item.restarts(), "time", "times"));
    }
    return subject.toString();
  }

  private FeaturePage child(
      String name,
      Address address,
      String subject,
      List<Finding> findings,
      List<Output> outputs,
      List<Table<?>> tables) {
    List<Finding> all = new ArrayList<>(findings);
    all.addAll(RingProblems.of(ring)); // the page may be out of date
    return new FeaturePage(
        PoolPages.WITHOUT_PROBLEMS,
        subject,
        all,
        List.of(),
        tables,
        Optional.of(heading().child(name, address, outputs)));
  }
}
