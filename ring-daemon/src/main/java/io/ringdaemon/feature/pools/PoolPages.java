package io.ringdaemon.feature.pools;

import io.ringdaemon.feature.workers.PoolRing;
import io.ringdaemon.feature.workers.PoolView;
import io.ringdaemon.feature.workers.PoolView.Status;
import io.ringdaemon.feature.workers.Terms;
import io.ringdaemon.web.Card;
import io.ringdaemon.web.DaemonState;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.health.Wording;
import io.ringdaemon.web.http.Request;
import io.ringdaemon.web.http.Router;
import io.ringdaemon.web.page.FeaturePage;
import io.ringdaemon.web.page.FeatureRoutes;
import io.ringdaemon.web.page.Table;
import java.util.List;
import java.util.Optional;

/** The card and the page of all pools, each with a link to its {@link PoolPage}. */
final class PoolPages {
  static final Feature.Summary WITHOUT_PROBLEMS = new Feature.Summary("Pools", "/pools", List.of());
  static final String WELL = "Every item has a worker.";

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
        .filter(
            ring -> !pools.isEmpty() || !ring.member().incomplete().isEmpty() || ring.isStalled())
        .map(ring ->
            WITHOUT_PROBLEMS
                .withProblems(PoolProblems.of(ring, pools))
                .withCard(() -> card(ring, pools)));
  }

  void routes(Router router, DaemonState state) {
    router
        .get("/pools", FeatureRoutes.of(state, request -> all().outdated(whyOutdated())))
        .get(
            "/pools/{pool}",
            FeatureRoutes.of(state, request -> one(request).outdated(whyOutdated())));
  }

  private Optional<String> whyOutdated() {
    return source.shown().flatMap(PoolRing::whyOutdated);
  }

  private FeaturePage one(Request request) {
    PoolRing ring = source.shown().orElseGet(source);
    return new PoolPage(ring, ring.named(request.pathParam("pool")), request.mayChange())
        .show(request.query());
  }

  private static Card card(PoolRing ring, List<PoolView> pools) {
    return new Card(
        WELL,
        pools.stream().map(PoolPages::line).toList(),
        pools.stream()
            .flatMap(it ->
                Terms.of(ring, it)
                    .takeovers("Pool " + it.name(), new PoolLinks(it)::event)
                    .stream())
            .toList());
  }

  private static Card.Line line(PoolView pool) {
    return new Card.Line(
        pool.name(),
        href(pool),
        level(pool),
        pool.status(),
        Wording.count(pool.pool().items().size(), "item", "items")
            + ", "
            + Wording.count(pool.pool().workers().size(), "worker", "workers"));
  }

  private FeaturePage all() {
    List<PoolView> pools = pools();
    Feature.Summary summary = summary().orElse(WITHOUT_PROBLEMS);
    Table<PoolView> table =
        new Table<>("All pools", "Create one with \"ring-daemon pool NAME --items=FILE\".", pools)
            .link("Pool", PoolView::name, any -> "", PoolPages::href)
            .status("Status", PoolPages::level, PoolView::status, any -> "")
            .number("Items", it -> it.pool().items().size())
            .number("Workers", it -> it.pool().workers().size())
            .number("Unassigned", it -> it.with(Status.UNASSIGNED).size())
            .number("Failing", it -> it.with(Status.FAILING).size())
            .number("Stuck", PoolView::stuckCount)
            .warnIf(PoolView::warns);
    return new FeaturePage(
        summary,
        "Lists whose items are spread over workers, each with exactly one.",
        FeaturePage.problemsOr(summary, pools.isEmpty() ? "There is no pool yet." : WELL),
        List.of(),
        List.of(table));
  }

  private static Finding.Level level(PoolView pool) {
    if (pool.warns()) {
      return Finding.Level.WARNING;
    }
    return pool.isPaused() ? Finding.Level.NOTICE : Finding.Level.WELL;
  }

  private static String href(PoolView pool) {
    return new PoolLinks(pool).pool().href();
  }
}
