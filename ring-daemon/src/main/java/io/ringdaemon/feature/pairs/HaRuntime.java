package io.ringdaemon.feature.pairs;

import io.ringdaemon.daemon.config.HaConfig;
import io.ringdaemon.daemon.config.HostPort;
import io.ringdaemon.hatracker.ClusterId;
import io.ringdaemon.hatracker.Elections;
import io.ringdaemon.hatracker.HaTracker;
import io.ringdaemon.hatracker.HaTracker.Change;
import io.ringdaemon.hatracker.HaTracker.ClusterStatus;
import io.ringdaemon.internal.Heap;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.text.Failures;
import io.ringdaemon.time.World;
import io.ringdaemon.time.internal.Lane;
import io.ringdaemon.time.internal.Ticket;
import io.ringdaemon.time.internal.WorkQueue;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.http.CannotListenException;
import io.ringdaemon.web.http.HttpLimits;
import io.ringdaemon.web.http.HttpProblem;
import io.ringdaemon.web.http.HttpServer;
import java.lang.System.Logger.Level;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * All that a daemon runs for Prometheus pairs: the elections, and the proxy with its listener.
 *
 * <p><b>Threading:</b> created and stopped on the loop; then any thread.
 */
final class HaRuntime implements PairSource {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon.ha");
  private static final Comparator<ClusterStatus> BY_NAME =
      Comparator.comparing((ClusterStatus one) -> one.id().tenant())
          .thenComparing(one -> one.id().cluster());

  /** More changes at once are logged as one. */
  private static final int LOGGED_CHANGES = 10;

  /** How long a page waits for the other daemons. */
  private static final Duration REFRESH_WAIT = Duration.ofMillis(150);

  /** Prometheus keeps idle connections for 5 minutes. */
  private static final Duration IDLE_TIMEOUT = Duration.ofMinutes(6);

  /** Starts to follow elections, on the loop. */
  @FunctionalInterface
  public interface ElectionsStart {
    /**
     * Tells {@code tracker} and {@code listener} of elections from now on.
     *
     * @param memory that they may take, in bytes
     */
    Elections start(HaTracker tracker, Elections.Listener listener, long memory);
  }

  private final World world;
  private final HaConfig config;
  private final List<Finding> ofConfiguration;
  private final HaTracker tracker;
  private final Elections elections;
  private final Receivers receivers;
  private final RemoteWriteProxy proxy;
  private final HttpServer server;
  private final Executor executor;

  /**
   * Starts to follow elections.
   *
   * @param ofConfiguration problems that last until a restart
   * @param allUpgraded whether no daemon of 0.12.0 is among the peers; any thread
   * @param world the world of the store
   * @param receivers closed when this stops
   * @param executor continues requests that waited for an election
   */
  HaRuntime(
      HaConfig config,
      List<Finding> ofConfiguration,
      BooleanSupplier allUpgraded,
      World world,
      ElectionsStart start,
      Receivers receivers,
      Executor executor,
      Metrics metrics) {
    long heap = Heap.FOR_LIMITS;
    long forClusters = heap / 8; // half of what gossip keeps, so that rings have room
    this.world = world;
    this.config = config;
    this.ofConfiguration = ofConfiguration;
    this.executor = executor;
    this.tracker =
        new HaTracker(
            new HaTracker.Settings(
                config.failoverTimeout(),
                config.useSampleTime(),
                config.maxClusters(),
                forClusters));
    this.elections = start.start(tracker, HaRuntime::log, forClusters);
    this.receivers = receivers;
    this.proxy =
        new RemoteWriteProxy(
            world,
            new RemoteWriteProxy.Settings(
                new WriteRequest.Labels(config.clusterLabel(), config.replicaLabel()),
                config.tenantHeader(),
                allUpgraded),
            tracker,
            (tenant, source, arrival) ->
                onLoop(() -> elections.settle(tenant, source.cluster(), source.replica(), arrival)),
            receivers,
            executor,
            heap / 3,
            metrics);
    this.server =
        new HttpServer(proxy, new ListenerMetrics(metrics), limits(heap), Optional::empty);
  }

  private static HttpLimits limits(long heap) {
    HttpLimits usual = HttpLimits.DEFAULTS;
    return new HttpLimits(
        usual.line(),
        usual.headers(),
        usual.headerCount(),
        (int) Math.min(64 << 20, heap / 16),
        heap / 4,
        usual.unsent(),
        usual.connections(),
        usual.handshake(),
        IDLE_TIMEOUT,
        usual.writeTimeout(),
        usual.grace(),
        usual.streams(),
        usual.heartbeat());
  }

  private static void log(List<Change> changes) {
    changes.stream()
        .limit(LOGGED_CHANGES)
        .forEach(change ->
            LOG.log(
                Level.INFO,
                "A replica was elected. replica={0} cluster={1} before={2} silent={3}s",
                change.after(),
                change.id().key(),
                change.before(),
                change.silence().toSeconds()));
    if (changes.size() > LOGGED_CHANGES) {
      LOG.log(
          Level.INFO,
          "Replicas were elected in {0} more clusters.",
          changes.size() - LOGGED_CHANGES);
    }
  }

  /** Listens; completes with the address, or fails with what to do in the message. */
  public CompletionStage<InetSocketAddress> listen() {
    HostPort address = HostPort.parse(config.listenAddress()).orElseThrow();
    return server
        .start(address.host(), address.port())
        .exceptionally(failure -> {
          throw new CannotListenException(
              "cannot listen on %s for remote write: %s; choose another ha.listen_address"
                  .formatted(address, reason(Failures.unwrapped(failure))),
              address.port(),
              failure);
        });
  }

  private static String reason(Throwable failure) {
    Throwable cause = failure.getCause() == null ? failure : failure.getCause();
    return String.valueOf(cause.getMessage());
  }

  /** Answers the requests in progress, then stops. */
  @Override
  public CompletionStage<Void> stop() {
    return server
        .stop()
        .thenRun(() -> {
          receivers.close();
          world.loop().execute(elections::stop);
        });
  }

  /** Every cluster and its elected replica. */
  @Override
  public Optional<HaStatus> status() {
    return Optional.of(
        new HaStatus(
            tracker.clusters(world.nanoTime()).stream().sorted(BY_NAME).toList(),
            config.failoverTimeout(),
            elections.trouble(),
            proxy.problem(),
            false,
            world.now()));
  }

  @Override
  public Optional<List<Finding>> problems() {
    List<Finding> ofDelivery =
        PairsPage.problems(elections.trouble(), proxy.problem(), world.now());
    return Optional.of(
        Stream.of(ofDelivery, proxy.collisions(), ofConfiguration).flatMap(List::stream).toList());
  }

  @Override
  public CompletionStage<Boolean> refresh() {
    return onLoop(
            () -> {
              CompletableFuture<Boolean> known = elections.refresh().toCompletableFuture().copy();
              world.loop().after(REFRESH_WAIT, () -> known.complete(false));
              return known;
            })
        .handleAsync((known, overloaded) -> overloaded == null && known, executor);
  }

  @Override
  public CompletionStage<Boolean> change(ClusterId cluster, String replica) {
    return onLoop(
            () -> replica.isEmpty() ? elections.forget(cluster) : elections.elect(cluster, replica))
        .handleAsync(
            (known, failure) -> {
              if (failure != null) {
                throw new HttpProblem(503, "Not done: " + Failures.message(failure));
              }
              return known;
            },
            executor);
  }

  private <T> CompletionStage<T> onLoop(Supplier<CompletionStage<T>> work) {
    return WorkQueue.of(world.loop()).submit(Ticket.of(Lane.OPERATIONS), () -> false, work);
  }
}
