package io.ringdaemon.feature.drain;

import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.Labels;
import io.ringdaemon.daemon.disk.CheckedLines;
import io.ringdaemon.daemon.disk.FileFacts;
import io.ringdaemon.daemon.runtime.ApplicationRings;
import io.ringdaemon.daemon.runtime.Gossip;
import io.ringdaemon.daemon.runtime.NodeContext;
import io.ringdaemon.daemon.runtime.RingRuntime;
import io.ringdaemon.feature.drain.Absences.State;
import io.ringdaemon.feature.drain.SafeDrain.Wait;
import io.ringdaemon.gossip.mesh.Mesh;
import io.ringdaemon.gossip.mesh.Peer;
import io.ringdaemon.gossip.mesh.PeerState;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.text.Failures;
import io.ringdaemon.time.GoDuration;
import io.ringdaemon.time.PeriodicTask;
import io.ringdaemon.time.internal.Lane;
import io.ringdaemon.time.internal.Ticket;
import io.ringdaemon.web.DaemonState;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.HostPlans;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.api.Gauges;
import io.ringdaemon.web.api.Json;
import io.ringdaemon.web.http.HttpProblem;
import io.ringdaemon.web.http.Request;
import io.ringdaemon.web.http.Response;
import io.ringdaemon.web.http.Router;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Hands over the lead, keys and other work of this host, and says what is left. A host stays
 * drained when it restarts. A safe drain first waits until it costs nothing.
 *
 * <p><b>Threading:</b> confined to the loop, apart from the methods of {@link Feature}.
 */
public final class Drain implements Feature {
  private static final String PATH = "/api/v1/drain";
  private static final Duration DEFAULT_LENGTH = Duration.ofHours(1);
  private static final Duration MAX_LENGTH = Duration.ofDays(30);
  private static final Duration CHECK = Duration.ofSeconds(1);

  /** Who has drained the host, and what the file {@code drained} says then. */
  private enum Cause {
    NONE(""),
    PLAIN("drained\n"),
    SAFE("safe\n");

    private final String text;

    Cause(String text) {
      this.text = text;
    }
  }

  private record Status(
      boolean drained,
      List<String> remaining,
      List<String> warnings,
      List<String> unconfirmed,
      @Nullable String maintenanceUntil,
      List<String> waiting,
      boolean waitsInTurn) {}

  private record Check(
      boolean safe, List<String> moves, List<String> stops, List<String> unknown) {}

  /** What needs other daemons, and a ring that elects a leader. */
  private record InCluster(Mesh mesh, Maintenance maintenance, HostReports reports) {}

  private final NodeContext node;
  private final Collection<RingRuntime> rings;
  private final ApplicationRings applications;
  private final List<Feature> features;
  private final Optional<InCluster> cluster;
  private final Outlook outlook;
  private final Optional<SafeDrain> safeDrain;
  private CompletableFuture<Response> lastChange =
      CompletableFuture.completedFuture(Response.empty(204));
  private Cause cause = Cause.NONE;
  private long asked; // elapsed time at the last request to drain

  private Drain(
      NodeContext node,
      Map<String, RingRuntime> rings,
      ApplicationRings applications,
      List<Feature> features,
      Optional<InCluster> cluster) {
    this.node = node;
    this.rings = rings.values();
    this.applications = applications;
    this.features = features;
    this.cluster = cluster;
    this.outlook =
        new Outlook(
            node.clusterWorld(),
            rings,
            features,
            () -> cluster.map(it -> it.maintenance.known()).orElse(Absences.NONE),
            () -> cluster.map(it -> it.reports.latest()).orElse(Map.of()));
    this.safeDrain =
        cluster.map(
            it ->
                new SafeDrain(
                    node.clusterWorld(),
                    it.mesh.self().id().name(),
                    it.maintenance,
                    it.reports,
                    outlook));
  }

  /** Reads files, so it blocks. {@code features} may still grow. */
  public static Drain start(
      NodeContext node,
      Map<String, RingRuntime> rings,
      ApplicationRings applications,
      List<Feature> features) {
    Optional<InCluster> cluster =
        node.config()
            .jobRing()
            .map(rings::get)
            .filter(it -> it.member().election().isPresent() || it.member().majority().isPresent())
            .flatMap(
                ring ->
                    node.gossip()
                        .map(gossip -> inCluster(node, gossip, ring, rings.values(), features)));
    Drain drain = new Drain(node, rings, applications, features, cluster);
    long size = FileFacts.size(node.dataDir().resolve("drained"));
    if (size > 0) {
      Cause saved = size == Cause.SAFE.text.length() ? Cause.SAFE : Cause.PLAIN;
      node.world().loop().execute(() -> drain.set(saved)); // in a lane, the rings could start first
    }
    return drain;
  }

  private static InCluster inCluster(
      NodeContext node,
      Gossip gossip,
      RingRuntime ring,
      Collection<RingRuntime> rings,
      List<Feature> features) {
    var file = new CheckedLines(node.dataDir(), node.dataDir().resolve("maintenance"));
    Absences saved = Absences.ofLines(file.read().stream().filter(it -> !it.isEmpty()).toList());
    return node.create(
        () -> {
          var maintenance = new Maintenance(node, gossip, ring, file, saved);
          return new InCluster(
              gossip.mesh(),
              maintenance,
              new HostReports(node.world(), gossip, rings, features, maintenance::save));
        });
  }

  public HostPlans plans() {
    return outlook;
  }

  private void set(Cause next) {
    cause = next;
    asked = node.world().nanoTime();
    rings.forEach(ring -> ring.member().drain(next != Cause.NONE));
    applications.drain(next != Cause.NONE);
  }

  /** Each ring reports its drained instances. */
  @Override
  public Optional<Summary> summary() {
    List<Finding> found = new ArrayList<>(outlook.findings());
    cluster
        .flatMap(it -> it.reports.diskFailure())
        .filter(any -> node.dataDir().trouble().isEmpty())
        .map(
            why ->
                new Finding(
                    ProblemCode.DISK_FAILING,
                    Finding.Level.WARNING,
                    "disk failing",
                    "This host can't write to its data_dir: " + why + ".",
                    "It can't take over if the leader fails or is drained.",
                    "Free space in data_dir, or repair the disk."))
        .ifPresent(it -> found.add(it.withSubject(node.self().name())));
    return found.isEmpty()
        ? Optional.empty()
        : Optional.of(new Summary("Hosts", "/memberlist", found));
  }

  @Override
  public Optional<MultiCollector> metrics() {
    return Optional.of(
        () ->
            new Gauges<>(
                    List.copyOf(outlook.maintenance().entrySet()),
                    it -> Labels.of("node", it.getKey()))
                .add(
                    "ring_daemon_maintenance_until_timestamp_seconds",
                    "Only for a host in maintenance: until when that may last.",
                    it -> it.getValue().toEpochMilli() / 1e3)
                .build());
  }

  @Override
  public void routes(Router router, DaemonState state) {
    cluster.ifPresent(it -> node.work().execute(Lane.OPERATIONS, () -> watch(it, state)));
    router
        .get(PATH, request -> onLoop(request, () -> status(List.of(), Wait.NONE).now()))
        .get(PATH + "/check", request -> onLoop(request, () -> check(state)))
        .on("PUT", PATH, request -> begin(request, state))
        .on("DELETE", PATH, request -> inTurn(request, () -> undo(isSafe(request), state)))
        .on(
            "DELETE",
            "/api/v1/maintenance/{node}",
            request -> inTurn(request, () -> endMaintenance(request.pathParam("node"))));
  }

  private CompletionStage<Response> onLoop(
      Request request, Supplier<CompletionStage<Response>> work) {
    return node.work().submit(Ticket.of(Lane.OPERATIONS), request.clientHasGone(), work);
  }

  /**
   * After the changes before it, so that an undo doesn't overtake the drain that it is meant for.
   */
  private CompletionStage<Response> inTurn(
      Request request, Supplier<CompletionStage<Response>> change) {
    return onLoop(
        request,
        () -> {
          lastChange = lastChange.handle((done, failure) -> "").thenCompose(any -> change.get());
          return lastChange.copy();
        });
  }

  private static boolean isSafe(Request request) {
    String safe = request.query().first("safe").orElse("false");
    if (!safe.matches("true|false|")) {
      throw HttpProblem.invalidParameter("safe", "\"safe\" must be true or false.");
    }
    return !safe.equals("false");
  }

  private CompletionStage<Response> check(DaemonState state) {
    return cluster
        .map(it -> it.reports.refresh())
        .orElse(CompletableFuture.completedFuture(null))
        .thenApplyAsync(
            done -> {
              Impact impact = outlook.ofSelf(state.snapshot());
              return Json.response(
                  200,
                  new Check(
                      impact.stops().isEmpty(), impact.moves(), impact.stops(), impact.unknown()));
            },
            node.answers());
  }

  private CompletionStage<Response> begin(Request request, DaemonState state) {
    if (!isSafe(request)) {
      return inTurn(request, () -> setAndSave(Cause.PLAIN));
    }
    Duration length =
        request
            .query()
            .first("for")
            .map(GoDuration::parse)
            .orElse(Optional.of(DEFAULT_LENGTH))
            .filter(it -> it.toSeconds() >= 1 && it.compareTo(MAX_LENGTH) <= 0)
            .orElseThrow(
                () ->
                    HttpProblem.invalidParameter(
                        "for", "\"for\" must be a duration from 1s to 720h, such as 90m."));
    SafeDrain safe =
        safeDrain.orElseThrow(
            () ->
                new HttpProblem(
                    409,
                    "A safe drain needs gossip between the daemons, and a ring that elects a leader. With etcd or Consul, set memberlist.join_through_store."));
    return inTurn(
        request,
        () ->
            safe.refusal(state.snapshot())
                .map(why -> Response.problem(409, why).now())
                .orElseGet(
                    () -> safe.attempt(state::snapshot, length).thenCompose(this::drainUnless)));
  }

  private CompletionStage<Response> drainUnless(Wait wait) {
    return wait.reasons().isEmpty()
        ? setAndSave(cause == Cause.PLAIN ? Cause.PLAIN : Cause.SAFE)
        : status(List.of(), wait).now();
  }

  /**
   * {@code onlySafe}: a host that a plain drain has drained stays so, and only its maintenance
   * ends.
   */
  private CompletionStage<Response> undo(boolean onlySafe, DaemonState state) {
    Cause next = onlySafe && cause == Cause.PLAIN ? Cause.PLAIN : Cause.NONE;
    boolean endsNow = next == Cause.PLAIN || state.snapshot().node().notReady().isEmpty();
    return cluster
        .filter(any -> endsNow)
        .map(it -> it.maintenance.end(node.self().name()))
        .orElse(CompletableFuture.completedFuture(false))
        .handle((done, failure) -> "") // watch() tries again
        .thenCompose(any -> setAndSave(next));
  }

  private CompletionStage<Response> endMaintenance(String host) {
    return cluster
        .filter(any -> outlook.maintenance().containsKey(host))
        .map(it -> it.maintenance.end(host).thenApply(done -> Response.empty(204)))
        .orElseGet(() -> Response.problem(404, "That host isn't in maintenance.").now());
  }

  /** Ends this host's maintenance once it takes work again, and what a later host has outdated. */
  private void watch(InCluster parts, DaemonState state) {
    var unused =
        PeriodicTask.start(
            node.world(),
            CHECK,
            0.1,
            () -> {
              String self = node.self().name();
              Absences known = parts.maintenance.known();
              if (cause == Cause.NONE
                  && lastChange.isDone()
                  && known.in(State.GRANTED).containsKey(self)
                  && state.snapshot().node().notReady().isEmpty()) {
                lastChange = endMaintenance(self).toCompletableFuture();
              }
              known
                  .in(State.LEFT_ONE)
                  .forEach(
                      (host, left) -> {
                        if (runningDaemons(parts.mesh)
                            .anyMatch(it -> it.life() > left.toEpochMilli())) {
                          var unusedToo = parts.maintenance.end(host);
                        }
                      });
            });
  }

  private static Stream<NodeLife> runningDaemons(Mesh mesh) {
    return mesh.peers().stream().filter(it -> it.state().reachable()).map(Peer::id);
  }

  /** This host leaves for good. Never fails. Any thread. */
  public CompletionStage<Void> onRetirement() {
    return node.work()
        .submit(
            Ticket.of(Lane.OPERATIONS),
            () -> false,
            () ->
                cluster.map(this::retire).orElse(CompletableFuture.completedFuture(Absences.NONE)))
        .handle((done, failure) -> null);
  }

  private CompletionStage<Absences> retire(InCluster parts) {
    long others =
        parts.mesh.peers().stream()
            .filter(it -> it.state() != PeerState.LEFT)
            .map(it -> it.id().name())
            .distinct()
            .count();
    return parts.maintenance.announce(others == 1 ? State.LEFT_ONE : State.ENDED, Duration.ZERO);
  }

  /** A broken disk is a reason to drain a host, so it is only a warning. */
  private CompletionStage<Response> setAndSave(Cause next) {
    set(next);
    return node.dataDir()
        .write(node.dataDir().resolve("drained"), () -> next.text)
        .handleAsync(
            (saved, failure) ->
                status(
                    failure == null
                        ? List.of()
                        : List.of(
                            "A restart undoes this, because it can't be saved: "
                                + Failures.message(failure)),
                    Wait.NONE),
            step -> node.work().execute(Lane.OPERATIONS, step));
  }

  private Response status(List<String> more, Wait wait) {
    boolean drained = cause != Cause.NONE;
    DrainProgress progress =
        drained
            ? DrainProgress.ofDrain(
                rings, features, applications, Duration.ofNanos(node.world().nanoTime() - asked))
            : DrainProgress.ofWork(rings, features);
    Instant until = outlook.maintenance().get(node.self().name());
    return Json.response(
        200,
        new Status(
            drained,
            progress.remaining(),
            Stream.concat(more.stream(), progress.warnings().stream()).toList(),
            progress.unconfirmed(),
            until == null ? null : Json.time(until),
            wait.reasons(),
            wait.isInTurn()));
  }

  @Override
  public CompletionStage<Void> stop() {
    return CompletableFuture.completedFuture(null);
  }
}
