package io.ringdaemon.feature.pools;

import io.ringdaemon.feature.workers.PoolRing;
import io.ringdaemon.feature.workers.PoolView;
import io.ringdaemon.feature.workers.PoolView.ItemView;
import io.ringdaemon.feature.workers.PoolView.Status;
import io.ringdaemon.pool.internal.WorkerState;
import io.ringdaemon.proto.PoolWorker;
import io.ringdaemon.web.DaemonState;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.health.Wording;
import io.ringdaemon.web.http.HttpHandler;
import io.ringdaemon.web.http.Request;
import io.ringdaemon.web.http.Router;
import io.ringdaemon.web.page.FeaturePage;
import io.ringdaemon.web.page.Table;
import io.ringdaemon.web.page.Tile;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Optional;

/** The page that lists all pools, and the page of one pool. */
final class PoolPages {
  private final PoolRing.Source source;

  PoolPages(PoolRing.Source source) {
    this.source = source;
  }

  private List<PoolView> pools() {
    return source.shown().map(PoolRing::pools).orElse(List.of());
  }

  /** Empty while there is nothing to show. */
  Optional<Feature.Summary> summary() {
    List<PoolView> pools = pools();
    return source
        .shown()
        .filter(ring -> !pools.isEmpty() || !ring.member().incomplete().isEmpty())
        .map(ring -> summary(PoolProblems.of(ring, pools)));
  }

  private static Feature.Summary summary(List<Finding> problems) {
    return new Feature.Summary("Pools", "/pools", problems);
  }

  void routes(Router router, DaemonState state) {
    router
        .get(
            "/pools",
            HttpHandler.now(
                request ->
                    all(summary().orElse(summary(List.of())), pools()).render(state, request)))
        .get("/pools/{pool}", HttpHandler.now(request -> one(request).render(state, request)));
  }

  private FeaturePage one(Request request) {
    PoolRing ring = source.shown().orElseGet(source);
    return one(summary(List.of()), ring, ring.named(request.pathParam("pool")));
  }

  static FeaturePage all(Feature.Summary summary, List<PoolView> pools) {
    Table<PoolView> table =
        new Table<>("All pools", "Create one with \"ring-daemon pool NAME --items=FILE\".", pools)
            .link("Pool", PoolView::name, any -> "", PoolPages::address)
            .status(
                "Status",
                it -> it.warns() ? Finding.Level.WARNING : Finding.Level.WELL,
                PoolView::status,
                any -> "")
            .number("Items", it -> it.pool().items().size())
            .number("Workers", it -> it.pool().workers().size())
            .number("Unassigned", it -> it.with(Status.UNASSIGNED).size())
            .number("Failing", it -> it.with(Status.FAILING).size())
            .number("Stuck", PoolView::stuckCount)
            .warnIf(PoolView::warns);
    return new FeaturePage(
        summary,
        "Lists whose items are spread over workers, each with exactly one.",
        FeaturePage.problemsOr(
            summary, pools.isEmpty() ? "There is no pool yet." : "Every item has a worker."),
        List.of(),
        List.of(table));
  }

  static FeaturePage one(Feature.Summary summary, PoolRing ring, PoolView pool) {
    List<Finding> problems = PoolProblems.of(ring, List.of(pool));
    return new FeaturePage(
        summary,
        ring.strength().equals("strong")
            ? "No two workers hold an item at once. The voters of the ring %s see to that."
                .formatted(ring.name())
            : "This pool is advisory: the ring %s has no voters, so each side of a partition works on all items."
                .formatted(ring.name()),
        FeaturePage.problemsOr(
            new Feature.Summary(summary.title(), summary.path(), problems),
            "Every item has a worker."),
        tiles(pool),
        List.of(workers(pool), items(pool)),
        Optional.of(new FeaturePage.Item(pool.name(), new PoolLinks(pool).pool())));
  }

  private static List<Tile> tiles(PoolView pool) {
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
            Wording.number(pool.with(Status.MOVING).size()) + " moving"),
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

  private static Table<PoolWorker> workers(PoolView pool) {
    return new Table<>(
            "Workers",
            "Start one with \"ring-daemon work %s -- COMMAND\".".formatted(pool.name()),
            pool.pool().workers())
        .text("Worker", PoolWorker::getId, PoolWorker::getAddress)
        .status(
            "Status",
            PoolPages::level,
            PoolView::status,
            it -> it.hasMax() && it.getMax() > 0 ? "at most " + Wording.number(it.getMax()) : "")
        .text("Host", PoolWorker::getNode)
        .number("Items", pool::count)
        .warnIf(it -> level(it) == Finding.Level.WARNING);
  }

  private static Finding.Level level(PoolWorker worker) {
    return switch (WorkerState.of(worker)) {
      case EVICTED, SILENT, PAUSED -> Finding.Level.WARNING;
      case JOINING, DRAINED, UNWILLING -> Finding.Level.NOTICE;
      case ACTIVE -> Finding.Level.WELL;
    };
  }

  private static Table<ItemView> items(PoolView pool) {
    return new Table<>("Items", "The list is empty.", pool.items())
        .text("Item", ItemView::shown)
        .status("Status", it -> it.status().level(), it -> it.status().word(), ItemView::reason)
        .text("Worker", it -> it.worker().map(PoolWorker::getId).orElse(""))
        .number("Restarts", ItemView::restarts)
        .warnIf(it -> it.status().level() == Finding.Level.WARNING);
  }

  private static String address(PoolView pool) {
    return new PoolLinks(pool).pool().href();
  }
}
