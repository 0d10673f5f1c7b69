package io.ringdaemon.daemon.assembly;

import io.ringdaemon.daemon.config.ConfigCheck;
import io.ringdaemon.daemon.config.DaemonConfig;
import io.ringdaemon.daemon.config.HostName;
import io.ringdaemon.daemon.config.HostPort;
import io.ringdaemon.daemon.config.PartitionRingConfig;
import io.ringdaemon.daemon.config.ServerConfig;
import io.ringdaemon.daemon.disk.CheckedLines;
import io.ringdaemon.daemon.disk.DataDir;
import io.ringdaemon.daemon.local.NettyLoop;
import io.ringdaemon.daemon.local.Watchdog;
import io.ringdaemon.daemon.peers.StorePeerWarnings;
import io.ringdaemon.daemon.runtime.ApplicationRings;
import io.ringdaemon.daemon.runtime.EtcdClusters;
import io.ringdaemon.daemon.runtime.Gossip;
import io.ringdaemon.daemon.runtime.KeptFileWarnings;
import io.ringdaemon.daemon.runtime.LoneGossip;
import io.ringdaemon.daemon.runtime.LostTables;
import io.ringdaemon.daemon.runtime.NodeContext;
import io.ringdaemon.daemon.runtime.PartitionRuntime;
import io.ringdaemon.daemon.runtime.RingRuntime;
import io.ringdaemon.daemon.runtime.RingStore;
import io.ringdaemon.daemon.runtime.RingValue;
import io.ringdaemon.daemon.runtime.StoreWarnings;
import io.ringdaemon.daemon.runtime.Stores;
import io.ringdaemon.daemon.runtime.Voters;
import io.ringdaemon.feature.dns.Dns;
import io.ringdaemon.feature.drain.Drain;
import io.ringdaemon.feature.hosts.HostChanges;
import io.ringdaemon.feature.jobs.Jobs;
import io.ringdaemon.feature.jobs.RefusedJobs;
import io.ringdaemon.feature.locks.Locks;
import io.ringdaemon.feature.pairs.Pairs;
import io.ringdaemon.feature.registrations.Registrations;
import io.ringdaemon.feature.snapshots.Snapshots;
import io.ringdaemon.feature.targets.Targets;
import io.ringdaemon.gossip.mesh.Peer;
import io.ringdaemon.hatracker.ElectedReplicasCodec;
import io.ringdaemon.kv.Codec;
import io.ringdaemon.lock.LockKeeper;
import io.ringdaemon.member.RingMember;
import io.ringdaemon.model.ApplicationRingCodec;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.partition.PartitionRingCodec;
import io.ringdaemon.time.World;
import io.ringdaemon.vote.VoteStore;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.api.PrometheusMetrics;
import io.ringdaemon.web.api.WebRoutes;
import io.ringdaemon.web.http.ConsulDialect;
import io.ringdaemon.web.http.CsrfGuard;
import io.ringdaemon.web.http.Gate;
import io.ringdaemon.web.http.HttpHandler;
import io.ringdaemon.web.http.HttpLimits;
import io.ringdaemon.web.http.HttpServer;
import io.ringdaemon.web.http.Request;
import io.ringdaemon.web.http.Response;
import io.ringdaemon.web.page.BarePage;
import java.lang.System.Logger.Level;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Clock;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Puts a daemon together. It is a list of parts, started in this order: data directory,
 * credentials, loop, HTTP, gossip, stores, rings and features. They stop in reverse order, also
 * when the start fails halfway.
 */
public final class Startup {

  private static final System.Logger LOG = System.getLogger("io.ringdaemon");

  private static final int MAX_LOCK_CLIENTS = 16_384;

  /** Every kind of value in gossip. A node also passes on those of features that it doesn't run. */
  static final List<Codec<?>> GOSSIPED =
      Stream.<Codec<?>>concat(
              RingValue.ALL.stream().map(RingValue::codec),
              Stream.of(
                  ApplicationRingCodec.INSTANCE,
                  RingValue.POOLS.codec(),
                  PartitionRingCodec.INSTANCE,
                  ElectedReplicasCodec.INSTANCE))
          .toList();

  private Startup() {}

  /**
   * Starts; returns when HTTP and gossip are bound and the rings begin to join. Throws what kept it
   * from starting, with what to do in the message. {@code bootstrap}: this is the first node of a
   * new cluster.
   */
  public static Daemon start(DaemonConfig config, boolean bootstrap) {
    Parts parts = new Parts();
    try {
      Daemon daemon = start(config, bootstrap, parts);
      LOG.log(
          Level.INFO,
          "started node={0} http={1} gossip={2} rings={3}",
          config.nodeName(),
          daemon.httpAddress(),
          daemon.gossipAddress(),
          String.join(",", config.rings().keySet()));
      return daemon;
    } catch (RuntimeException failed) {
      parts.stop();
      throw failed;
    }
  }

  private static Daemon start(DaemonConfig first, boolean bootstrap, Parts parts) {
    AtomicReference<DaemonConfig> config = new AtomicReference<>(first);
    PrometheusMetrics metrics = new PrometheusMetrics();
    NettyLoop loop = new NettyLoop(metrics);
    World world =
        new World(Clock.systemUTC(), loop, new SplittableRandom(new SecureRandom().nextLong()));
    NodeLife self = new NodeLife(first.nodeName(), world.now().toEpochMilli());
    DataDir dataDir =
        parts.add(DataDir.open(Path.of(first.dataDir()), loop, first.tableLog()), DataDir::close);
    HostChanges.refuseRetired(dataDir);
    if (dataDir.trouble().isEmpty()) {
      LOG.log(Level.INFO, "data_dir={0}", dataDir);
    } else {
      LOG.log(
          Level.WARNING,
          "{0}; this node can''t lead, and will have other tokens after a restart",
          dataDir.trouble());
    }

    if (bootstrap) {
      Gossip.bootstrap(dataDir, first.memberlist().clusterLabel());
    }

    ServerConfig server = first.server();
    warnOfPlainText(server);
    ConfigCheck.warnings(first).forEach(warning -> LOG.log(Level.WARNING, warning));
    HttpCredentials credentials =
        parts.add(
            new HttpCredentials(
                server.files(), () -> Objects.requireNonNull(config.get()).secretFiles(), metrics),
            HttpCredentials::stop);
    parts.add(loop, NettyLoop::stop);
    Watchdog watchdog = parts.add(new Watchdog(loop), Watchdog::stop);
    watchdog.start();

    CompletableFuture<HttpHandler> routes = new CompletableFuture<>();
    HttpServer http =
        parts.add(
            new HttpServer(
                handler(routes),
                metrics,
                limits(first),
                credentials::tls,
                server.httpBesideHttps()),
            it -> awaitBriefly(it.stop()));
    credentials.listen(http::closeStreams);
    InetSocketAddress bound =
        NodeContext.join(http.start(server.httpListenAddress(), server.httpListenPort()));
    String httpAddress = new HostPort(server.httpListenAddress(), bound.getPort()).toString();

    Optional<Gossip> gossip =
        first.gossips()
            ? Optional.of(
                parts.add(
                    Gossip.of(first, self.life(), httpAddress, world, dataDir, GOSSIPED, metrics),
                    it -> awaitBriefly(it.store().stop())))
            : Optional.empty();
    var clusters =
        new EtcdClusters(
            new CheckedLines(dataDir, dataDir.resolve("etcd-clusters")), first.memberlist().clusterLabel(), loop::nanoTime);
    Stores stores =
        parts.add(
            new Stores(
                world,
                gossip.map(Gossip::store),
                first.memberlist().joinThroughStore(),
                clusters::trustFor,
                metrics),
            Stores::stop);
    Map<String, RingStore> places = new LinkedHashMap<>();
    first
        .rings()
        .forEach(
            (name, ring) ->
                places.put(name, stores.open(name, ring.storeKey(name), ring.kvstore())));
    Map<String, RingStore> partitionPlaces = new LinkedHashMap<>();
    first
        .partitionRings()
        .forEach(
            (name, ring) ->
                partitionPlaces.put(name, stores.open(name, ring.storeKey(name), ring.kvstore())));

    dataDir.requireReadable(TableNames.inUse(first, places.values()));
    NodeContext node =
        new NodeContext(first, self, httpAddress, world, dataDir, gossip, metrics, answers());
    gossip.ifPresent(it -> NodeContext.join(node.create(it.store()::start)));
    List<Feature> features = new ArrayList<>();
    Consumer<Feature> run =
        feature -> features.add(parts.add(feature, it -> awaitBriefly(it.stop())));
    // Features that need no ring come first: if one can't start, no instance has registered yet.
    run.accept(new KeptFileWarnings(node));
    run.accept(Pairs.start(node, stores));
    Optional<StoreSearch> search = StoreSearch.start(node, stores);
    search.ifPresent(run);
    run.accept(new StoreWarnings(node, places.values(), stores));
    run.accept(node.create(() -> clusters.start(node)));
    Dns.start(first.dns(), metrics).ifPresent(run);

    Map<String, VoteStore.Saved> votes = new HashMap<>();
    places.keySet().forEach(name -> Voters.saved(node, name).ifPresent(it -> votes.put(name, it)));
    Map<String, RingRuntime> rings = node.create(() -> rings(node, places, votes));
    ApplicationRings applications = node.create(() -> new ApplicationRings(node));
    run.accept(
        Drain.start(
            node,
            rings,
            applications,
            features)); // first, so that a drained instance never gets keys
    Map<String, PartitionRuntime> partitionRings =
        node.create(() -> partitionRings(node, partitionPlaces, rings));
    run.accept(new LoneGossip(node, rings.values()));
    run.accept(
        new StorePeerWarnings(rings.values().stream().flatMap(it -> it.peers().stream()).toList()));
    Locks.start(node, rings).forEach(run);
    RefusedJobs refusedJobs = new RefusedJobs(loop::nanoTime, server.httpListenAddress());
    Jobs.start(node, rings, refusedJobs).forEach(run);
    PoolFeatures.start(node, rings, applications).forEach(run);
    run.accept(
        new LostTables(
            node,
            rings.values().stream().flatMap(it -> TableNames.onlyOnDisks(node, it)).toList()));
    run.accept(
        new Snapshots(
            node.clusterWorld(),
            node.answers(),
            rings.values().stream().map(RingRuntime::member).toList(),
            features));
    // Only now, because a leader that changed the voters any earlier would overlook their tables.
    loop.execute(() -> rings.values().forEach(ring -> ring.member().start()));
    run.accept(Targets.start(node, rings));
    run.accept(Registrations.start(node, applications));
    CompletableFuture<Daemon> started = new CompletableFuture<>();
    run.accept(HostChanges.start(node, rings, () -> started.join().reloadOnRequest()));

    Daemon daemon =
        node.create(
            () ->
                new Daemon(
                    config,
                    node,
                    rings,
                    partitionRings,
                    applications,
                    features,
                    credentials,
                    stores.credentials(),
                    loop,
                    parts));
    started.complete(daemon);
    parts.add(daemon, it -> loop.execute(it::stopRings));
    if (first.discoverRings()) {
      Discovery discovery = node.create(() -> new Discovery(node, stores, search, daemon));
      parts.add(discovery, it -> loop.execute(it::stop));
    }
    routes.complete(
        refusedJobs.watch(
            WebRoutes.of(daemon, metrics, guard(first), new Gate(credentials::accounts, metrics))));
    var unused = daemon.whenLoaded().thenRunAsync(watchdog::ready, node.answers());
    return daemon;
  }

  /** On the loop. */
  private static Map<String, RingRuntime> rings(
      NodeContext node, Map<String, RingStore> places, Map<String, VoteStore.Saved> votes) {
    Map<String, RingRuntime> rings = new LinkedHashMap<>();
    places.forEach(
        (name, place) ->
            rings.put(
                name,
                new RingRuntime(
                    node,
                    place,
                    Objects.requireNonNull(node.config().rings().get(name)),
                    false,
                    Optional.ofNullable(votes.get(name)))));
    List<RingMember> members = rings.values().stream().map(RingRuntime::member).toList();
    node.gossip()
        .ifPresent(
            it -> {
              it.store().listenToPeers(Startup::log);
              it.store().listenToLiveness(peer -> members.forEach(ring -> ring.refresh(peer)));
              it.store()
                  .listenToReturns(
                      back ->
                          members.forEach(
                              ring -> ring.removedAgain(back.key(), back.id(), back.peer())));
              ForgottenPeers forgotten =
                  new ForgottenPeers(node.world().loop(), it.mesh(), members);
              members.forEach(ring -> ring.listen(forgotten::forgetSoon));
            });

    return rings;
  }

  /** Each client that waits for a lock has a connection. */
  private static HttpLimits limits(DaemonConfig config) {
    return config.locks().enabled()
        ? HttpLimits.DEFAULTS.withConnections(MAX_LOCK_CLIENTS)
        : HttpLimits.DEFAULTS;
  }

  /** On the loop. */
  private static Map<String, PartitionRuntime> partitionRings(
      NodeContext node, Map<String, RingStore> places, Map<String, RingRuntime> rings) {
    Map<String, PartitionRuntime> partitionRings = new LinkedHashMap<>();
    places.forEach(
        (name, place) -> {
          PartitionRingConfig options =
              Objects.requireNonNull(node.config().partitionRings().get(name));
          RingMember instances = Objects.requireNonNull(rings.get(options.ring())).member();
          partitionRings.put(name, new PartitionRuntime(node, place, options, instances));
        });
    partitionRings.values().forEach(ring -> ring.member().start());
    return partitionRings;
  }

  private static ScheduledExecutorService answers() {
    ScheduledThreadPoolExecutor thread =
        new ScheduledThreadPoolExecutor(
            1,
            task -> {
              Thread made = new Thread(task, "http-answers");
              made.setDaemon(true);
              return made;
            });
    thread.setRemoveOnCancelPolicy(true);
    thread.setKeepAliveTime(10, TimeUnit.SECONDS);
    thread.allowCoreThreadTimeOut(true);
    return thread;
  }

  /** Browsers load the page again by themselves. */
  private static Response starting(Request early) {

    String detail = "this daemon is starting";
    return (early.accepts("text/html")
            ? Response.html(503, BarePage.render("Starting", detail)).with("Refresh", "1")
            : Response.problem(503, detail))
        .with("Retry-After", "1");
  }

  /** Consul's clients expect to wait, and try again only after status 500, some without a pause. */
  private static CompletionStage<Response> onceStarted(
      CompletableFuture<HttpHandler> routes, Request early) {
    return routes
        .copy()
        .completeOnTimeout(
            late -> Response.text(500, LockKeeper.NO_LEADER).now(), 7, TimeUnit.SECONDS)
        .thenCompose(handler -> handler.handle(early));
  }

  /** The routes, once they are there; until then only {@code /live} is answered. */
  private static HttpHandler handler(CompletableFuture<HttpHandler> routes) {
    HttpHandler starting =
        early ->
            (early.path().equals("/live") ? Response.text(200, "live\n") : starting(early)).now();
    return new HttpHandler() {
      @Override
      public CompletionStage<Response> handle(Request request) {
        return !routes.isDone() && ConsulDialect.appliesTo(request.path())
            ? onceStarted(routes, request)
            : routes.getNow(starting).handle(request);
      }

      @Override
      public boolean isUrgent(Request request) {
        return routes.getNow(starting).isUrgent(request);
      }
    };
  }

  private static void warnOfPlainText(ServerConfig server) {
    boolean exposed = !HostPort.isLoopback(server.httpListenAddress());
    if (exposed && server.credentials() && !server.tls()) {
      LOG.log(
          Level.WARNING,
          "credentials cross the network in plain text: set server.tls_cert_path, or put TLS before"
              + " HTTP");
    }
  }

  /**
   * Protects against DNS rebinding: always on loopback, elsewhere unless clients must authenticate.
   */
  private static CsrfGuard guard(DaemonConfig config) {
    ServerConfig server = config.server();
    Set<String> names = new LinkedHashSet<>(server.httpAllowedHosts());
    names.add(server.httpListenAddress());
    names.add(config.nodeName());
    HostName.find().ifPresent(names::add);
    names.add(config.memberlist().advertiseAddr());
    config.rings().values().forEach(ring -> names.add(ring.instanceAddr()));
    names.remove("");
    return server.credentials() && !HostPort.isLoopback(server.httpListenAddress())
        ? CsrfGuard.onlyHostsForLocalReaders(names)
        : CsrfGuard.onlyHosts(names);
  }

  private static void log(Peer peer) {
    LOG.log(
        Level.INFO,
        "peer name={0} address={1} state={2}",
        peer.id().name(),
        peer.address(),
        peer.state().name().toLowerCase(Locale.ROOT));
  }

  private static void awaitBriefly(CompletionStage<Void> stop) {
    stop.toCompletableFuture().orTimeout(2, TimeUnit.SECONDS).handle((done, failure) -> "").join();
  }
}
