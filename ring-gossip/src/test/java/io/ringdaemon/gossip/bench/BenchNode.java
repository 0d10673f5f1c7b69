package io.ringdaemon.gossip.bench;

import io.ringdaemon.election.LeaderRecordCodec;
import io.ringdaemon.gossip.mesh.PeerState;
import io.ringdaemon.gossip.mesh.TestLoop;
import io.ringdaemon.gossip.mesh.peers.MeshConfig;
import io.ringdaemon.gossip.mesh.peers.PeerMemory;
import io.ringdaemon.gossip.mesh.peers.PeerMesh;
import io.ringdaemon.gossip.mesh.peers.TestMeshConfig;
import io.ringdaemon.gossip.mesh.scalecube.ScalecubeEngine;
import io.ringdaemon.gossip.sim.Disk;
import io.ringdaemon.gossip.store.GossipConfig;
import io.ringdaemon.gossip.store.GossipKvStore;
import io.ringdaemon.kv.Key;
import io.ringdaemon.lifecycle.LifecyclerConfig;
import io.ringdaemon.member.AutoForget;
import io.ringdaemon.member.RingMember;
import io.ringdaemon.member.RingMember.ElectionRules;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.model.RingCodec;
import io.ringdaemon.model.RingDesc;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.ring.RingOptions;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** A whole node but for its pages: mesh on loopback, store, lifecycle and election. */
final class BenchNode implements AutoCloseable {
  static final Key<RingDesc> RING = new Key<>("collectors/bench", RingCodec.INSTANCE);

  final String name;
  final TestLoop loop = new TestLoop();
  private final PeerMesh mesh;
  private final GossipKvStore store;
  private final RingMember member;

  /** Starts it; completes when it is bound. */
  BenchNode(String name, int tokens, List<String> seeds, Metrics metrics) {
    this.name = name;
    World world = loop.world(System.nanoTime());
    MeshConfig config =
        TestMeshConfig.of(name, world.now().toEpochMilli(), "127.0.0.1", 0)
            .withSeeds(seeds)
            .build();
    mesh = ScalecubeEngine.mesh(config, world, metrics, PeerMemory.NONE);
    store =
        new GossipKvStore(
            world,
            mesh,
            GossipConfig.DEFAULTS,
            List.of(RingCodec.INSTANCE, LeaderRecordCodec.INSTANCE),
            metrics);
    LifecyclerConfig lifecycle =
        new LifecyclerConfig(
            name,
            name + ":80",
            "",
            new NodeLife(name, config.life()),
            tokens,
            Duration.ofSeconds(1),
            Duration.ZERO,
            Duration.ofSeconds(2),
            true);
    Disk disk = new Disk();
    member =
        new RingMember(
            new RingMember.Config(
                new RingOptions("bench", 3, false, Duration.ofMinutes(1)),
                RING.name(),
                name,
                Optional.of(lifecycle),
                Optional.of(ElectionRules.DEFAULTS),
                new AutoForget(false, Duration.ofMinutes(10), false, false)),
            new RingMember.Context(
                world,
                store,
                store.liveness(),
                disk.tokenStore(),
                disk.epochStore(),
                mesh::probe,
                store.courier(),
                null,
                metrics,
                event -> {}));
    loop.execute(() -> {
      store.listenToLiveness(member::refresh);
      store.start().thenRun(member::start);
    });
  }

  String address() throws InterruptedException {
    while (mesh.self().address().endsWith(":0")) {
      TimeUnit.MILLISECONDS.sleep(5);
    }
    return mesh.self().address();
  }

  /** Whether it sees {@code count} instances, all well and ACTIVE, their nodes, and a leader. */
  boolean complete(int count) {
    return mesh.peers().stream().filter(peer -> peer.state() == PeerState.ALIVE).count()
            == count - 1
        && member.ring().instances().size() == count
        && member.ring().instances().stream()
            .allMatch(one -> one.state() == InstanceState.ACTIVE && one.health().well())
        && member.leadership().orElseThrow().leaderAt(loop.nanoTime()).isPresent();
  }

  /** Calls {@code watcher} on this node's loop whenever the ring changes here. */
  void watch(Consumer<RingDesc> watcher) {
    loop.execute(() -> store.watch(RING, watcher));
  }

  /** Changes its entry and tells the others. */
  void readOnly(boolean on) {
    member.lifecycler().orElseThrow().readOnly(on, ring -> true);
  }

  InstanceDesc entry() {
    return member.ring().instance(name).orElseThrow().desc();
  }

  @Override
  public void close() {
    mesh.stop().toCompletableFuture().orTimeout(10, TimeUnit.SECONDS).join();
    loop.close();
  }
}
