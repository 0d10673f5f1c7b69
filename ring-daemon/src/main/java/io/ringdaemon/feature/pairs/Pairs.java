package io.ringdaemon.feature.pairs;

import io.prometheus.metrics.model.registry.MultiCollector;
import io.ringdaemon.daemon.config.HaConfig;
import io.ringdaemon.daemon.config.KvStoreConfig;
import io.ringdaemon.daemon.config.SharedTargets;
import io.ringdaemon.daemon.disk.ValueFile;
import io.ringdaemon.daemon.node.Gossip;
import io.ringdaemon.daemon.node.NodeContext;
import io.ringdaemon.daemon.runtime.Stores;
import io.ringdaemon.gossip.mesh.Mesh;
import io.ringdaemon.gossip.mesh.Peer;
import io.ringdaemon.hatracker.ElectedReplicas;
import io.ringdaemon.hatracker.ElectedReplicasCodec;
import io.ringdaemon.hatracker.Elections;
import io.ringdaemon.hatracker.HaTracker;
import io.ringdaemon.hatracker.ReplicaDescCodec;
import io.ringdaemon.hatracker.ReplicaElections;
import io.ringdaemon.hatracker.StoredElections;
import io.ringdaemon.internal.Build;
import io.ringdaemon.internal.Heap;
import io.ringdaemon.internal.ProtocolLevel;
import io.ringdaemon.time.World;
import io.ringdaemon.web.DaemonState;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.http.Router;
import io.ringdaemon.web.page.FeatureRoutes;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/** Stores the samples of a Prometheus pair once (docs/prometheus-ha.md). */
public final class Pairs implements Feature {
  /** After a longer pause it is unlikely that the same replicas still run. */
  private static final Duration MAX_RESTART = Duration.ofMinutes(5);

  private final PairSource source;
  private final Supplier<CompletionStage<Void>> stop;

  Pairs(PairSource source) {
    this(source, source::stop);
  }

  private Pairs(PairSource source, Supplier<CompletionStage<Void>> stop) {
    this.source = source;
    this.stop = stop;
  }

  /** Starts the proxy if it is enabled. Otherwise shows the pairs of a Mimir in gossip. Blocks. */
  public static Feature start(NodeContext node, Stores stores, String fileName) {
    HaConfig config = node.config().ha();
    if (!config.enabled()) {
      Optional<Gossip> observed = node.gossip().filter(any -> node.config().discoverRings());
      return new Pairs(() ->
          observed.flatMap(it -> MimirPairs.status(it.store().keyValues(), node.world().now())));
    }
    World world = node.gossip().map(it -> it.store().world()).orElse(node.world());
    var file = ValueFile.of(node.world(), node.dataDir(), fileName, ElectedReplicasCodec.INSTANCE);
    HaRuntime.ElectionsStart elections =
        config.kvstore().store() == KvStoreConfig.Store.MEMBERLIST
            ? gossipedAndSaved(node, config, file)
            : (tracker, listener, memory) ->
                new StoredElections(
                    world,
                    stores.map(config.kvstore(), ReplicaDescCodec.INSTANCE, memory),
                    tracker,
                    listener,
                    node.metrics());
    Receivers receivers = Receivers.of(config);
    HaRuntime runtime =
        node.create(() ->
            new HaRuntime(
                config,
                SharedTargets.warning(node.config()).stream().toList(),
                () -> node.gossip().map(Pairs::allUpgraded).orElse(true),
                world,
                elections,
                receivers,
                node.answers(),
                node.metrics()));
    try {
      runtime.listen().toCompletableFuture().join();
    } catch (RuntimeException portTaken) {
      runtime.stop();
      throw portTaken;
    }
    return new Pairs(runtime, () -> runtime.stop().thenRunAsync(file::stop, node.world().loop()));
  }

  private static boolean allUpgraded(Gossip gossip) {
    return gossip.mesh().peers().stream()
        .filter(peer -> peer.state().reachable())
        .flatMap(peer -> Build.parse(peer.release()).protocolLevel().stream())
        .allMatch(ProtocolLevel.RELEASE_0_13::isSupportedBy);
  }

  private static HaRuntime.ElectionsStart gossipedAndSaved(
      NodeContext node, HaConfig config, ValueFile<ElectedReplicas> file) {
    ElectedReplicas saved =
        file.load(node.config().memberlist().tombstoneRetention(), Heap.FOR_LIMITS / 16)
            .filter(it -> it.until().plus(MAX_RESTART).isAfter(node.world().now()))
            .map(ValueFile.Saved::value)
            .orElse(ElectedReplicas.EMPTY);
    return (tracker, listener, memory) -> {
      ReplicaElections elections = gossiped(node, config, tracker, listener);
      elections.keep(saved, file::save);
      return elections;
    };
  }

  private static ReplicaElections gossiped(
      NodeContext node, HaConfig config, HaTracker tracker, Elections.Listener listener) {
    Gossip gossip = node.gossip().orElseThrow();
    boolean hasSeeds = node.config().memberlist().looksForPeers();
    ReplicaElections.Peers peers =
        new ReplicaElections.Peers(
            gossip.store().courier(),
            () ->
                gossip.mesh().peers().stream()
                    .filter(peer -> peer.state().reachable())
                    .map(Peer::id)
                    .toList(),
            hasSeeds ? config.failoverTimeout() : node.waitForPeer());
    ReplicaElections elections =
        new ReplicaElections(
            gossip.store().world(),
            gossip.store(),
            config.kvstore().prefix(),
            tracker,
            peers,
            listener,
            node.metrics());
    gossip
        .store()
        .listenToPeers(peer -> {
          if (!peer.state().reachable() && !Mesh.isOtherProgram(peer.id())) {
            elections.lost(peer.id());
          }
        });
    return elections;
  }

  @Override
  public Optional<Summary> summary() {
    return source.problems().map(PairsPage::summary);
  }

  @Override
  public void routes(Router router, DaemonState state) {
    PairsPage content = new PairsPage(source);
    var page = new FeatureRoutes(state, request -> source.refresh().thenApply(content::show));
    router
        .get(
            "/ha",
            request ->
                request.accepts("application/json")
                    ? source.refresh().thenApply(any -> HaApi.clusters(content.status()))
                    : page.handle(request))
        .post("/ha", page.form(content::change));
  }

  @Override
  public Optional<MultiCollector> metrics() {
    return Optional.of(new HaMetrics(source::status));
  }

  @Override
  public CompletionStage<Void> stop() {
    return stop.get();
  }
}
