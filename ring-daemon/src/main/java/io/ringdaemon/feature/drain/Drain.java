package io.ringdaemon.feature.drain;

import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.Labels;
import io.ringdaemon.daemon.config.KvStoreConfig.Store;
import io.ringdaemon.daemon.disk.CheckedLines;
import io.ringdaemon.daemon.node.Gossip;
import io.ringdaemon.daemon.node.NodeContext;
import io.ringdaemon.daemon.runtime.ApplicationRings;
import io.ringdaemon.daemon.runtime.RingRuntime;
import io.ringdaemon.feature.drain.Absences.State;
import io.ringdaemon.feature.drain.DrainState.Drained;
import io.ringdaemon.feature.drain.DrainWatch.Progress;
import io.ringdaemon.feature.drain.SafeDrain.Wait;
import io.ringdaemon.store.etcd.EtcdStore;
import io.ringdaemon.text.Failures;
import io.ringdaemon.text.Printable;
import io.ringdaemon.time.GoDuration;
import io.ringdaemon.time.PeriodicTask;
import io.ringdaemon.time.internal.Lane;
import io.ringdaemon.time.internal.Ticket;
import io.ringdaemon.web.DaemonState;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.HostPlans;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.Snapshot;
import io.ringdaemon.web.Work;
import io.ringdaemon.web.api.Gauges;
import io.ringdaemon.web.api.Json;
import io.ringdaemon.web.health.Wording;
import io.ringdaemon.web.http.HttpProblem;
import io.ringdaemon.web.http.Request;
import io.ringdaemon.web.http.Response;
import io.ringdaemon.web.http.Router;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Hands over the lead, keys and other work of this host, and says what is left. A host stays
 * drained when it restarts. A safe drain first waits until it costs nothing.
 *
 * <p><b>Threading:</b> confined to the loop, apart from the methods of {@link Feature}.
 */
public final class Drain implements Feature, HostPlans.Source {
  private static final String PATH = "/api/v1/drain";
  private static final Duration DEFAULT_LENGTH = Duration.ofHours(1);
  private static final Duration MAX_LENGTH = Duration.ofDays(30);
  private static final Duration CHECK = Duration.ofSeconds(1);
  private static final int MAX_FAILURE = 600;

  private record Status(
      boolean drained,
      List<String> remaining,
      List<String> warnings,
      List<String> unconfirmed,
      @Nullable String maintenanceUntil,
      List<String> waiting,
      boolean waitsInTurn) {}

  /** {@code locks}: those of the {@code stops} that are only about locks. */
  private record Check(
      boolean safe,
      List<String> moves,
      List<String> stops,
      List<String> locks,
      List<String> unknown) {}

  /** What needs other daemons, and a ring that elects a leader. */
  private record InCluster(
      Maintenance maintenance, HostReports reports, SafeDrain safeDrain, HostReturn hostReturn) {}

  private final NodeContext node;
  private final Map<String, RingRuntime> rings;
  private final ApplicationRings applications;
  private final WorkList work;
  private final StoreMajorities stores;
  private final Optional<InCluster> cluster;
  private final DrainWatch watch;
  private CompletableFuture<?> lastChange = CompletableFuture.completedFuture(null);
  private DrainState state = new DrainState.Working();

  /** Why a safe drain has given up, until one succeeds or an operator undoes. */
  private volatile Optional<String> failure = Optional.empty();

  private Drain(
      NodeContext node,
      Map<String, RingRuntime> rings,
      ApplicationRings applications,
      List<EtcdStore> etcds,
      List<Feature> features) {
    this.node = node;
    this.rings = rings;
    this.applications = applications;
    this.work = new WorkList(node.world(), features);
    this.stores =
        new StoreMajorities(
            node.world().loop(),
            etcds,
            rings.values().stream().anyMatch(it -> it.store().kvstore().store() == Store.CONSUL));
    this.cluster =
        node.config()
            .jobRing()
            .map(rings::get)
            .filter(it -> it.member().election().isPresent() || it.member().majority().isPresent())
            .flatMap(ring -> node.gossip().map(gossip -> inCluster(gossip, ring)));
    this.watch =
        new DrainWatch(
            node, rings.values(), applications, work, stores, cluster.map(InCluster::reports));
  }

  /** Reads files, so it blocks. {@code features} may still grow. */
  public static Drain start(
      NodeContext node,
      Map<String, RingRuntime> rings,
      ApplicationRings applications,
      List<EtcdStore> etcds,
      List<Feature> features) {
    Drain drain = new Drain(node, rings, applications, etcds, features);
    if (DrainState.read(node.dataDir(), node.world().nanoTime()) instanceof Drained saved) {
      node.world().loop().execute(() -> drain.set(saved)); // in a lane, the rings could start first
    }
    return drain;
  }

  private InCluster inCluster(Gossip gossip, RingRuntime ring) {
    var file = new CheckedLines(node.dataDir(), node.dataDir().resolve("maintenance"));
    Absences saved = Absences.ofLines(file.read().stream().filter(it -> !it.isEmpty()).toList());
    String self = node.self().name();
    return node.create(() -> {
      var maintenance = new Maintenance(node, gossip, ring, file, saved);
      var reports =
          new HostReports(node.world(), gossip, rings.values(), work, stores, maintenance::save);
      return new InCluster(
          maintenance,
          reports,
          new SafeDrain(node.clusterWorld(), self, maintenance, reports),
          new HostReturn(node.world()::nanoTime, self, maintenance));
    });
  }

  @Override
  public HostPlans plans() {
    return outlook(work::recent);
  }

  private Outlook outlook(Supplier<List<Work>> all) {
    return new Outlook(
        rings, absences(), all, () -> cluster.map(it -> it.reports.latest()).orElse(Map.of()));
  }

  private Absences absences() {
    return cluster.map(it -> it.maintenance.known()).orElse(Absences.NONE);
  }

  private void set(DrainState next) {
    state = next;
    rings.values().forEach(ring -> ring.member().drain(next instanceof Drained));
    applications.drain(next instanceof Drained);
  }

  /** Each ring reports its drained instances. */
  @Override
  public Optional<Summary> summary() {
    List<Finding> found =
        new ArrayList<>(outlook(work::recent).findings(node.clusterWorld().now()));
    failure.map(this::failedDrain).ifPresent(found::add);
    cluster
        .flatMap(it -> it.reports.diskFailure())
        .filter(any -> node.dataDir().trouble().isEmpty())
        .map(why ->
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

  private Finding failedDrain(String why) {
    return new Finding(
            ProblemCode.DRAIN_FAILED,
            Finding.Level.WARNING,
            "drain failed",
            "A safe drain of %s has given up. %s".formatted(Wording.shown(node.self().name()), why),
            "The host wasn't turned off, so the update or reboot that it was meant for is missing.",
            "Remove the cause, and repeat it. To end this warning without that, run \"ring-daemon drain --undo\" there.")
        .withSubject(node.self().name());
  }

  @Override
  public Optional<MultiCollector> metrics() {
    return Optional.of(() ->
        new Gauges<>(
                List.copyOf(absences().in(State.GRANTED).entrySet()),
                it -> Labels.of("node", it.getKey()))
            .add(
                "ring_daemon_maintenance_until_timestamp_seconds",
                "Only for a host in maintenance: until when that may last.",
                it -> it.getValue().toEpochMilli() / 1e3)
            .build());
  }

  @Override
  public void routes(Router router, DaemonState daemon) {
    Supplier<Snapshot> now = daemon::snapshot;
    cluster.ifPresent(it ->
        node.work()
            .execute(
                Lane.OPERATIONS,
                () -> PeriodicTask.startOnBeat(node.world().loop(), CHECK, () -> tick(it, now))));
    router
        .get(
            PATH,
            request ->
                onLoop(request.clientHasGone(), () -> status(List.of(), Wait.NONE, now).now()))
        .get(PATH + "/check", request -> onLoop(request.clientHasGone(), () -> check(now)))
        .on("PUT", PATH, request -> begin(request, now))
        .on("DELETE", PATH, request -> inTurn(request.clientHasGone(), () -> undo(request, now)))
        .on(
            "DELETE",
            "/api/v1/maintenance/{node}",
            request ->
                endMaintenance(request.pathParam("node"), request.clientHasGone())
                    .thenApply(had ->
                        had
                            ? Response.empty(204)
                            : Response.problem(404, "That host isn't in maintenance.")));
  }

  private <T> CompletionStage<T> onLoop(
      BooleanSupplier clientHasGone, Supplier<CompletionStage<T>> task) {
    return node.work().submit(Ticket.of(Lane.OPERATIONS), clientHasGone, task);
  }

  /**
   * After the changes before it, so that an undo doesn't overtake the drain that it is meant for.
   */
  private <T> CompletionStage<T> inTurn(
      BooleanSupplier clientHasGone, Supplier<CompletionStage<T>> change) {
    return onLoop(
        clientHasGone,
        () -> {
          CompletableFuture<T> next =
              lastChange.handle((done, failed) -> "").thenCompose(any -> change.get());
          lastChange = next;
          return next.copy();
        });
  }

  private static boolean isSafe(Request request) {
    String safe = request.query().first("safe").orElse("false");
    if (!safe.matches("true|false|")) {
      throw HttpProblem.invalidParameter("safe", "\"safe\" must be true or false.");
    }
    return !safe.equals("false");
  }

  /** Asks all hosts and the stores what would stop without this host. */
  private CompletionStage<Impact> impact(Supplier<Snapshot> now) {
    return cluster
        .map(it -> it.reports.refresh())
        .orElse(CompletableFuture.completedFuture(null))
        .thenCombine(
            stores.check(),
            (done, ofStores) -> outlook(work::current).ofSelf(now.get()).and(ofStores));
  }

  private CompletionStage<Response> check(Supplier<Snapshot> now) {
    return impact(now)
        .thenApply(it ->
            Json.response(
                200,
                new Check(
                    it.stopsAndLocks().isEmpty(),
                    it.moves(),
                    it.stopsAndLocks(),
                    it.locks(),
                    it.unknown())));
  }

  private CompletionStage<Response> begin(Request request, Supplier<Snapshot> now) {
    if (!isSafe(request)) {
      return inTurn(request.clientHasGone(), () -> drain(request, /* isSafe= */ false, now));
    }
    Duration length =
        request
            .query()
            .first("for")
            .map(GoDuration::parse)
            .orElse(Optional.of(DEFAULT_LENGTH))
            .filter(it -> it.toSeconds() >= 1 && it.compareTo(MAX_LENGTH) <= 0)
            .orElseThrow(() ->
                HttpProblem.invalidParameter(
                    "for", "\"for\" must be a duration from 1s to 720h, such as 90m."));
    SafeDrain safe =
        cluster
            .map(InCluster::safeDrain)
            .orElseThrow(() ->
                new HttpProblem(
                    409,
                    "A safe drain needs gossip between the daemons, and a ring that elects a leader. With etcd or Consul, set memberlist.join_through_store."));
    return inTurn(
        request.clientHasGone(),
        () ->
            safe.refusal(now.get())
                .map(why -> Response.problem(409, why).now())
                .orElseGet(() ->
                    safe.attempt(now, () -> impact(now), length)
                        .thenCompose(wait -> drainUnless(request, wait, now))));
  }

  private CompletionStage<Response> drainUnless(
      Request request, Wait wait, Supplier<Snapshot> now) {
    return wait.reasons().isEmpty()
        ? drain(request, /* isSafe= */ true, now)
        : status(List.of(), wait, now).now();
  }

  private CompletionStage<Response> drain(Request request, boolean isSafe, Supplier<Snapshot> now) {
    Drained next = state.afterDrain(isSafe, node.world().nanoTime());
    watch.onDrain(next);
    return setAndSave(request, next, now);
  }

  /** A host that stays drained won't return soon, so no other host waits for it. */
  private CompletionStage<Response> undo(Request request, Supplier<Snapshot> now) {
    boolean onlySafe = isSafe(request);
    Optional<String> reported =
        request.query().first("failed").map(it -> Printable.text(it, MAX_FAILURE, ' '));
    failure = onlySafe && reported.isEmpty() ? failure : reported;
    DrainState next = state.afterUndo(onlySafe);
    return cluster
        .<CompletionStage<?>>map(it ->
            next instanceof Drained || maintenanceUntil().isEmpty()
                ? it.maintenance.end(node.self().name())
                : it.hostReturn.advance(/* isDrained= */ false, now))
        .orElse(CompletableFuture.completedFuture(null))
        .handle((done, failed) -> "") // tick() tries again
        .thenCompose(any -> setAndSave(request, next, now));
  }

  @Override
  public CompletionStage<Boolean> endMaintenance(String host, BooleanSupplier clientHasGone) {
    return inTurn(clientHasGone, () -> endMaintenance(host));
  }

  private CompletionStage<Boolean> endMaintenance(String host) {
    Absences known = absences();
    return cluster
        .filter(
            any -> known.in(State.GRANTED).containsKey(host) || known.returning().containsKey(host))
        .map(it -> it.maintenance.write(host, State.ENDED, Duration.ZERO).thenApply(done -> true))
        .orElse(CompletableFuture.completedFuture(false));
  }

  private void tick(InCluster parts, Supplier<Snapshot> now) {
    if (lastChange.isDone()) {
      lastChange = parts.hostReturn.advance(state instanceof Drained, now).toCompletableFuture();
    }
    parts.maintenance.endOutdated();
  }

  /** This host leaves for good. Never fails. Any thread. */
  public CompletionStage<Void> onRetirement() {
    return node.work()
        .submit(
            Ticket.of(Lane.OPERATIONS),
            () -> false,
            () ->
                cluster
                    .map(it -> it.maintenance.retire())
                    .orElse(CompletableFuture.completedFuture(Absences.NONE)))
        .handle((done, failed) -> null);
  }

  /** A broken disk is a reason to drain a host, so it is only a warning. */
  private CompletionStage<Response> setAndSave(
      Request request, DrainState next, Supplier<Snapshot> now) {
    if ((next instanceof Drained) != (state instanceof Drained)) {
      String what = next instanceof Drained ? "was drained" : "had its drain undone";
      rings.values().forEach(ring -> ring.member().noteRequest("drain", what, request.actor()));
      applications.noteRequest("drain", what, request.actor());
    }
    set(next);
    return next.save(node.dataDir())
        .handle((saved, failed) ->
            Stream.ofNullable(failed)
                .map(it ->
                    "A restart undoes this, because it can't be saved: " + Failures.message(it))
                .toList())
        .thenApplyAsync(
            warnings -> status(warnings, Wait.NONE, now),
            step -> node.work().execute(Lane.OPERATIONS, step));
  }

  private Optional<Instant> maintenanceUntil() {
    return Optional.ofNullable(absences().in(State.GRANTED).get(node.self().name()));
  }

  private Response status(List<String> more, Wait wait, Supplier<Snapshot> now) {
    Optional<Instant> until = maintenanceUntil();
    Progress progress =
        state instanceof Drained drained
            ? watch.of(drained, until.isPresent(), now)
            : watch.ofWork();
    if (state instanceof Drained && until.isPresent() && progress.isFinished()) {
      failure = Optional.empty();
    }
    return Json.response(
        200,
        new Status(
            state instanceof Drained,
            progress.remaining(),
            Stream.concat(more.stream(), progress.warnings().stream()).toList(),
            progress.unconfirmed(),
            until.map(Json::time).orElse(null),
            wait.reasons(),
            wait.isInTurn()));
  }

  @Override
  public CompletionStage<Void> stop() {
    return CompletableFuture.completedFuture(null);
  }
}
