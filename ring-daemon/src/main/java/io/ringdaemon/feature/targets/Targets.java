package io.ringdaemon.feature.targets;

import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.Labels;
import io.ringdaemon.daemon.local.Background;
import io.ringdaemon.daemon.local.TaskFailures;
import io.ringdaemon.daemon.node.NodeContext;
import io.ringdaemon.daemon.runtime.RingRuntime;
import io.ringdaemon.internal.Heap;
import io.ringdaemon.member.RingMember;
import io.ringdaemon.web.DaemonState;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.Work;
import io.ringdaemon.web.api.Gauges;
import io.ringdaemon.web.health.Wording;
import io.ringdaemon.web.http.HttpHandler;
import io.ringdaemon.web.http.HttpProblem;
import io.ringdaemon.web.http.Request;
import io.ringdaemon.web.http.Response;
import io.ringdaemon.web.http.Router;
import io.ringdaemon.web.page.FeatureRoutes;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;

/** Tells the Prometheus server on this host which targets are its share. */
public final class Targets implements Feature {
  private static final long INTERVAL_MILLIS = 1_000;

  private static final int MAX_PROBLEMS = 5;

  /** Servers that accept any label name: Prometheus from 3 on, and vmagent, which sends Go's. */
  private static final Pattern UTF8_AGENTS =
      Pattern.compile("Prometheus/([3-9]|\\d\\d)|Go-http-client/");

  private final List<TargetList> lists;
  private final Runnable stop;

  Targets(List<TargetList> lists, Runnable stop) {
    this.lists = lists;
    this.stop = stop;
  }

  /**
   * One thread reads all files, so that only one is in memory twice. Another follows the rings, and
   * each URL has its own while it is read, so that a slow source delays nothing else.
   */
  public static Feature start(NodeContext node, Map<String, RingRuntime> rings) {
    ThreadFactory factory = task -> Background.thread("targets", task);
    ScheduledExecutorService threads = Executors.newScheduledThreadPool(2, factory);
    AtomicLong memory = new AtomicLong(Heap.FOR_LIMITS / 4);
    List<TargetList> lists = new ArrayList<>();
    node.config()
        .targets()
        .forEach((name, config) -> {
          RingMember member =
              Objects.requireNonNull(rings.get(config.ringIn(node.config()))).member();
          TargetList list =
              new TargetList(
                  name,
                  new Sources(config, memory, read -> factory.newThread(read).start()),
                  node.world(),
                  member.config().selfId(),
                  member.ring());
          lists.add(list);
          Map<Long, Long> announced = new ConcurrentHashMap<>();
          repeat(threads, () -> follow(list, member, announced, node.world().loop()));
        });
    if (!lists.isEmpty()) {
      repeat(threads, () -> lists.forEach(list -> list.sources.refresh(node.world().nanoTime())));
    }
    return new Targets(lists, threads::shutdownNow);
  }

  private static void follow(
      TargetList list, RingMember member, Map<Long, Long> announced, Executor loop) {
    list.update(member.ring());
    Map.of(
            list.fetches.component(), list.fetches.announcement(member.ring()),
            list.differences.component(), list.differences.announcement())
        .forEach((component, value) -> {
          if (!value.equals(announced.put(component, value))) {
            loop.execute(() -> member.lifecycler().ifPresent(it -> it.publish(component, value)));
          }
        });
  }

  private static void repeat(ScheduledExecutorService threads, Runnable task) {
    Runnable guarded = TaskFailures.OFF_THE_LOOP.guarded("the update of scrape targets", task);
    var _ = threads.scheduleWithFixedDelay(guarded, 0, INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
  }

  @Override
  public Optional<Summary> summary() {
    List<Finding> problems = new ArrayList<>();
    for (TargetList list : lists) {
      if (!list.unscraped().isEmpty()) {
        problems.add(
            new Finding(
                ProblemCode.TARGETS_UNSCRAPED,
                Finding.Level.ALARM,
                "not scraped",
                "Nobody scrapes %s of the list %s."
                    .formatted(
                        Wording.count(list.unscraped().size(), "target", "targets"), list.name),
                list.owned() == 0
                    ? "No instance of its ring is healthy."
                    : "They belong to this host, but no server asks for them.",
                list.owned() == 0
                    ? "Start the servers."
                    : "Add " + list.path() + " to its http_sd_configs."));
      }
      if (list.isTakenOver()) {
        problems.add(
            new Finding(
                ProblemCode.TARGETS_UNSCRAPED,
                Finding.Level.WARNING,
                "not scraping",
                "No server on this host fetches the list %s.".formatted(list.name),
                "Other servers scrape its targets until it returns.",
                "Start the server, or add " + list.path() + " to its http_sd_configs."));
      }
      difference(list).ifPresent(problems::add);
      list.problems().stream()
          .limit(MAX_PROBLEMS)
          .forEach(problem ->
              problems.add(
                  new Finding(
                      ProblemCode.TARGETS_UNSCRAPED,
                      Finding.Level.WARNING,
                      "not read",
                      "Targets of the list %s can't be read: %s.".formatted(list.name, problem),
                      "The last good content is used, if there was one.",
                      "Repair the source; it is read again by itself.")));
    }
    return lists.isEmpty()
        ? Optional.empty()
        : Optional.of(new Summary("Targets", "/targets", problems));
  }

  private static Optional<Finding> difference(TargetList list) {
    List<String> others = list.differences.lasting().stream().map(Targets::withCount).toList();
    return others.isEmpty()
        ? Optional.empty()
        : Optional.of(
            new Finding(
                ProblemCode.TARGETS_UNSCRAPED,
                Finding.Level.WARNING,
                "lists differ",
                "The list %s differs between hosts. It has %s here, and is different on %s."
                    .formatted(
                        list.name,
                        Wording.count(list.shares().targets().size(), "target", "targets"),
                        Wording.names(others)),
                "Nobody scrapes a target that is missing on the host that it belongs to.",
                "Give the list the same files, URLs and key on all hosts."));
  }

  private static String withCount(ListDifferences.Server server) {
    return "%s (%s)"
        .formatted(
            server.id(),
            server.count().isPresent()
                ? Wording.count(server.count().getAsInt(), "target", "targets")
                : "no such list");
  }

  @Override
  public void routes(Router router, DaemonState state) {
    router
        .get("/api/v1/rings/{name}/targets/{list}", HttpHandler.now(this::share))
        .get(
            "/targets",
            FeatureRoutes.of(
                state,
                request ->
                    new TargetsPage(lists)
                        .show(
                            summary().orElseThrow(this::notFound), state.snapshot().node().now())));
  }

  private Response share(Request request) {
    TargetList list =
        lists.stream()
            .filter(it ->
                it.name.equals(request.pathParam("list"))
                    && it.shares().ring().name().equals(request.pathParam("name")))
            .findFirst()
            .orElseThrow(this::notFound);
    boolean utf8Names =
        request.query().text("utf8").equals("true")
            || UTF8_AGENTS.matcher(request.header("User-Agent").orElse("")).lookingAt();
    long refreshSeconds =
        request
            .header("X-Prometheus-Refresh-Interval-Seconds")
            .filter(it -> it.matches("\\d{1,8}(\\.\\d+)?"))
            .map(it -> (long) Math.ceil(Double.parseDouble(it)))
            .orElse(0L);
    return Response.streamed(
        200, "application/json", TargetFormat.write(list.answer(utf8Names, refreshSeconds)));
  }

  private HttpProblem notFound() {
    return HttpProblem.notFound(
        lists.isEmpty()
            ? "No targets are configured. See docs/scrape-targets.md."
            : "There is no such list. This daemon has "
                + Wording.names(lists.stream().map(TargetList::path).toList())
                + ".");
  }

  @Override
  public Optional<MultiCollector> metrics() {
    return Optional.of(() ->
        new Gauges<>(lists, list -> Labels.of("name", list.name))
            .add(
                "ring_daemon_targets",
                "Targets in the list, as this node has read it.",
                list -> list.shares().targets().size())
            .add(
                "ring_daemon_targets_owned", "Targets that belong to this host.", TargetList::owned)
            .add(
                "ring_daemon_targets_unscraped",
                "Targets without an owner, or of this host while no server asks for them.",
                list -> list.unscraped().size())
            .add(
                "ring_daemon_targets_moved",
                "Changes of a target's owner in the last hour.",
                list -> list.moves().stream().mapToInt(Shares.Move::count).sum())
            .add(
                "ring_daemon_targets_unreadable_sources",
                "Files and URLs of the list that can't be read.",
                list -> list.problems().size())
            .build());
  }

  @Override
  public List<Work> work() {
    return lists.stream().filter(TargetList::isScrapedHere).map(list -> asWork(list.name)).toList();
  }

  private static Work asWork(String list) {
    String activity = "The server on this host still scrapes targets of the list " + list + ".";
    var share = new Work.Share(activity, Work.Offer.NONE, Work.Parts.NONE);
    return new Work(Work.Kind.TARGETS, list, Work.Places.NONE, share);
  }

  @Override
  public CompletionStage<Void> stop() {
    stop.run();
    return CompletableFuture.completedFuture(null);
  }
}
