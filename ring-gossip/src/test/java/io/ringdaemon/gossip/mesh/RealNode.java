package io.ringdaemon.gossip.mesh;

import io.ringdaemon.gossip.mesh.peers.MeshConfig;
import io.ringdaemon.gossip.mesh.peers.PeerMemory;
import io.ringdaemon.gossip.mesh.peers.PeerMesh;
import io.ringdaemon.gossip.mesh.peers.TestMeshConfig;
import io.ringdaemon.gossip.mesh.scalecube.ScalecubeEngine;
import io.ringdaemon.gossip.mesh.security.Protection;
import io.ringdaemon.gossip.mesh.wire.Address;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;

/** A node with real sockets on loopback, its own loop and metrics. */
public final class RealNode implements AutoCloseable {
  /** Makes the mesh of a node. */
  public interface Engine {
    PeerMesh mesh(MeshConfig config, World world, Metrics metrics, PeerMemory memory);
  }

  public final TestLoop loop = new TestLoop();
  public final Metrics metrics = Metrics.noop();
  public final RecordingListener seen = new RecordingListener();
  public final PeerMesh mesh;
  public final Protection protection;

  /** A node with the engine that is the default. */
  public RealNode(TestMeshConfig options) {
    this(ScalecubeEngine::mesh, options);
  }

  public RealNode(Engine engine, TestMeshConfig options) {
    MeshConfig config = options.build();
    protection = config.security().protection();
    mesh = engine.mesh(config, loop.world(config.life()), metrics, PeerMemory.NONE);
  }

  public static RealNode named(String name, String... seeds) {
    return named(ScalecubeEngine::mesh, name, seeds);
  }

  public static RealNode named(Engine engine, String name, String... seeds) {
    return new RealNode(
            engine,
            TestMeshConfig.of(name, System.nanoTime() / 1_000, "127.0.0.1", 0)
                .withSeeds(List.of(seeds)))
        .start();
  }

  public RealNode start() {
    mesh.start(seen).toCompletableFuture().orTimeout(10, TimeUnit.SECONDS).join();
    return this;
  }

  public String name() {
    return mesh.self().id().name();
  }

  public String address() {
    return mesh.self().address();
  }

  public int port() {
    return Address.written(address()).orElseThrow().port();
  }

  public Set<String> in(PeerState state) {
    return mesh.peers().stream()
        .filter(peer -> peer.state() == state)
        .map(peer -> peer.id().name())
        .collect(Collectors.toSet());
  }

  public Peer peer(String name) {
    return mesh.peers().stream()
        .filter(peer -> peer.id().name().equals(name))
        .reduce((older, newer) -> newer)
        .orElseThrow();
  }

  public long dropped(String reason) {
    return metrics.counter("ring_daemon_mesh_dropped_frames_total", "", "reason", reason).sum();
  }

  @Override
  public void close() {
    mesh.stop().toCompletableFuture().orTimeout(10, TimeUnit.SECONDS).join();
    loop.close();
  }

  /** Waits until it is so; returns how long that took. */
  public static Duration await(String what, Duration limit, BooleanSupplier condition) {
    long began = System.nanoTime();
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() - began > limit.toNanos()) {
        throw new AssertionError("not within " + limit + ": " + what);
      }
      LockSupport.parkNanos(Duration.ofMillis(5).toNanos());
    }
    return Duration.ofNanos(System.nanoTime() - began);
  }
}
