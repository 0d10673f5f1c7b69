package io.ringdaemon.feature.elections;

import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.Labels;
import io.ringdaemon.daemon.config.PoolsConfig;
import io.ringdaemon.daemon.node.NodeContext;
import io.ringdaemon.daemon.tables.SnapshotSource;
import io.ringdaemon.feature.workers.EventsJson;
import io.ringdaemon.feature.workers.PoolRing;
import io.ringdaemon.feature.workers.PoolView;
import io.ringdaemon.feature.workers.PoolWork;
import io.ringdaemon.feature.workers.Terms;
import io.ringdaemon.feature.workers.WorkerApi;
import io.ringdaemon.pool.Holder;
import io.ringdaemon.pool.Pool;
import io.ringdaemon.pool.PoolKind;
import io.ringdaemon.pool.PoolLimits;
import io.ringdaemon.pool.internal.elections.CandidateObstacle;
import io.ringdaemon.proto.PoolRenewal;
import io.ringdaemon.proto.PoolRequest;
import io.ringdaemon.proto.PoolWorker;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.web.DaemonState;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.Work;
import io.ringdaemon.web.api.Gauges;
import io.ringdaemon.web.api.Json;
import io.ringdaemon.web.http.Access;
import io.ringdaemon.web.http.HttpHandler;
import io.ringdaemon.web.http.HttpProblem;
import io.ringdaemon.web.http.Request;
import io.ringdaemon.web.http.Response;
import io.ringdaemon.web.http.Router;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Elections among the processes of applications (docs/leader.md). Each is a pool of one item. */
public final class ApplicationElections implements Feature, SnapshotSource {
  private record PromotionJson(String election, String promotedId) {}

  private final PoolRing.Source source;
  private final Function<String, Optional<Ring>> rings;
  private final String self;
  private final WorkerApi candidates;
  private final ElectionPages pages;

  ApplicationElections(
      PoolRing.Source source,
      Function<String, Optional<Ring>> rings,
      String self,
      Supplier<String> host,
      Executor answers,
      PoolsConfig config) {
    this.source = source;
    this.rings = rings;
    this.self = self;
    this.candidates = new WorkerApi(new Candidates(), source, self, host, answers, config);
    this.pages = new ElectionPages(source, this::elections, this::problems);
  }

  /** {@code rings}: the rings of applications, by name. */
  public static Feature of(
      NodeContext node, PoolRing.Source source, Function<String, Optional<Ring>> rings) {
    return new ApplicationElections(
        source, rings, node.self().name(), node::host, node.answers(), node.config().pools());
  }

  private PoolRing ring() {
    return source.shown().orElseGet(source);
  }

  private static HttpProblem refused(String why) {
    return new HttpProblem(422, why).ofType("election-refused");
  }

  private List<ApplicationElection> elections() {
    return source.shown().stream()
        .flatMap(ring -> ring.pools().stream().map(view -> ApplicationElection.of(ring, view)))
        .toList();
  }

  private List<Finding> problems(ApplicationElection election) {
    Optional<Finding> missingTasks =
        rings
            .apply(election.name())
            .flatMap(it -> MissingTasks.of(election, it, Terms.of(ring(), election.view()).now()));
    return Stream.concat(election.problem().stream(), missingTasks.stream()).toList();
  }

  private String strength() {
    return source.shown().map(PoolRing::strength).orElse("advisory");
  }

  @Override
  public Optional<Summary> summary() {
    return pages.summary();
  }

  @Override
  public List<Finding> findingsFor(Predicate<String> mayUse) {
    List<ApplicationElection> own =
        elections().stream().filter(it -> mayUse.test(it.name())).toList();
    List<Finding> found = new ArrayList<>();
    own.forEach(it -> found.addAll(problems(it)));
    Finding.inventory("elections", own.stream().map(ApplicationElection::name).toList())
        .ifPresent(found::add);
    return found;
  }

  @Override
  public void routes(Router router, DaemonState state) {
    String election = "/api/v1/elections/{election}";
    pages.routes(router, state);
    router
        .get(
            "/api/v1/elections",
            HttpHandler.now(request -> ElectionReports.list(elections(), strength(), request)))
        .get(election, HttpHandler.now(request -> one(request, state)))
        .on("DELETE", election, this::remove)
        .get(
            election + "/events",
            HttpHandler.now(request -> EventsJson.response(ring(), request.pathParam("election"))))
        .on("POST", election + "/candidates/{id}/evict", candidates::evict)
        .on("POST", election + "/candidates/{id}/promote", request -> promote(request, state))
        .on("POST", election + "/candidates/{id}", Access.WORK, request -> renew(request, state))
        .on("DELETE", election + "/candidates/{id}", Access.WORK, candidates::leave);
  }

  private Response one(Request request, DaemonState state) {
    var _ = ringOfApplications(request, state);
    PoolRing ring = source.get();
    return ElectionReports.one(
        ApplicationElection.of(ring, ring.named(candidates.about(request).getPool())),
        strength(),
        request);
  }

  /** A ring shows its leader by the ID of its instance, so that ID counts too. */
  private CompletionStage<Response> promote(Request request, DaemonState state) {
    PoolRequest.Builder promotion = candidates.about(request);
    if (state
        .view(promotion.getPool())
        .filter(it -> !it.options().isOfApplications())
        .isPresent()) {
      throw refused(
          "%s is a ring of daemons, whose next leader can't be chosen. Leave out --to."
              .formatted(promotion.getPool()));
    }
    Pool election = source.get().named(promotion.getPool()).pool();
    String given = request.pathParam("id");
    if (!PoolLimits.isWorkerId(given)) {
      throw HttpProblem.invalidParameter("id", "Invalid id: use the ID of a candidate.");
    }
    String id =
        election
            .worker(given)
            .or(() ->
                election
                    .holder(PoolKind.LEAD)
                    .map(Holder::worker)
                    .filter(it -> it.getInstance().equals(given)))
            .or(() ->
                election.workers().stream()
                    .filter(it -> it.getInstance().equals(given))
                    .max(Comparator.comparing(Pool::canTakeItems)))
            .map(PoolWorker::getId)
            .orElse(given);
    return candidates.submit(
        promotion.setPromote(id),
        done -> Json.response(200, new PromotionJson(election.name(), id)));
  }

  private CompletionStage<Response> remove(Request request) {
    PoolRequest.Builder removal = candidates.about(request).setRemove(true);
    var _ = source.get().named(removal.getPool()); // the leader's refusal would speak of a pool
    return candidates.submit(removal, done -> Response.empty(204));
  }

  /** The ring with the election's name. Throws a problem if that is a ring of daemons. */
  private static Optional<Ring> ringOfApplications(Request request, DaemonState state) {
    String name = request.pathParam("election");
    Optional<Ring> ring = state.view(name);
    if (ring.filter(it -> !it.options().isOfApplications()).isPresent()) {
      throw refused(
          "\"%s\" is a ring of daemons, which elects one of them. Give the election another name, in all its candidates at once."
              .formatted(name));
    }
    return ring;
  }

  private CompletionStage<Response> renew(Request request, DaemonState state) {
    Optional<Ring> sameName = ringOfApplications(request, state);
    PoolRenewal.Builder renewal = candidates.renewal(request).toBuilder();
    sameName
        .flatMap(it -> it.instance(renewal.getWorker().getInstance()))
        .map(Instance::address)
        .ifPresent(renewal.getWorkerBuilder()::setAddress);
    String name = request.pathParam("election");
    String id = renewal.getWorker().getId();
    return candidates.renew(
        request, renewal.build(), result -> result.getHoldCount() > 0 ? "" : problem(name, id));
  }

  /** What a candidate's library reports; empty while it only waits for its turn. */
  private String problem(String name, String id) {
    PoolRing ring = ring();
    Pool stored = ring.member().table().pool(name);
    return stored
        .worker(id)
        .flatMap(it -> ApplicationElection.of(ring, new PoolView(stored)).obstacle(it))
        .filter(CandidateObstacle::isProblem)
        .map(CandidateObstacle::text)
        .orElse("");
  }

  @Override
  public Optional<MultiCollector> metrics() {
    return Optional.of(() ->
        new Gauges<>(elections(), it -> Labels.of("name", it.name()))
            .add(
                "ring_daemon_election_candidates",
                "Candidates of the election.",
                it -> it.candidates().size())
            .add(
                "ring_daemon_election_vacant",
                "1 while the election is down, or has candidates that could lead and no leader that this node can confirm.",
                it ->
                    it.status() != ApplicationElection.Status.IDLE
                            && (it.leader().isEmpty() || !ring().hasLeader())
                        ? 1
                        : 0)
            .add(
                "ring_daemon_election_failing",
                "1 if a leader's task has failed or leaders keep crashing, and none has run for long enough since.",
                it -> it.isFailing() ? 1 : 0)
            .add(
                "ring_daemon_election_restarting",
                "1 if the leaders' tasks keep returning at once.",
                it -> it.status() == ApplicationElection.Status.RESTARTING ? 1 : 0)
            .build());
  }

  @Override
  public List<Work> work() {
    return elections().stream()
        .map(it ->
            new PoolWork(it.view(), Work.Kind.ELECTION, self)
                .asWork(any ->
                    "A process of this host still leads the election %s.".formatted(it.name())))
        .toList();
  }

  @Override
  public List<Place> snapshotPlaces() {
    return source.snapshotPlaces();
  }

  @Override
  public CompletionStage<Void> stop() {
    return CompletableFuture.completedFuture(null);
  }
}
