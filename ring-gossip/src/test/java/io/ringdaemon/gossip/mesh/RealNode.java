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
import java.nio.charset.StandardCharsets;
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

  /** With this ping interval, a node that stalls for a few seconds isn't declared dead. */
  static final Duration SLOW_PINGS = Duration.ofSeconds(2);

  private static final Duration SOON = Duration.ofMinutes(1);
  private static final Duration RESEND_INTERVAL = Duration.ofSeconds(5);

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
    return new RealNode(engine, options(name, seeds)).start();
  }

  /** The options of a node on a free port of the loopback interface. */
  public static TestMeshConfig options(String name, String... seeds) {
    return TestMeshConfig.of(name, System.nanoTime() / 1_000, "127.0.0.1", 0)
        .withSeeds(List.of(seeds));
  }

  public RealNode start() {
    mesh.start(seen).toCompletableFuture().orTimeout(1, TimeUnit.MINUTES).join();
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

  /** Waits until exactly these peers are alive. After a stall, any can be suspect for a moment. */
  public void awaitAlive(String... names) {
    Set<String> expected = Set.of(names);
    await(name() + " sees " + expected, SOON, () -> in(PeerState.ALIVE).equals(expected));
  }

  /** Sends a message until it arrives. It is lost if its connection times out during a stall. */
  public void deliver(RealNode to, String message) {
    String expected = name() + ": " + message;
    long[] due = {System.nanoTime()};
    await(
        "the message arrives",
        SOON,
        () -> {
          if (System.nanoTime() - due[0] >= 0) {
            mesh.send(to.mesh.self().id(), message.getBytes(StandardCharsets.UTF_8));
            due[0] = System.nanoTime() + RESEND_INTERVAL.toNanos();
          }
          return to.seen.messages.contains(expected);
        });
  }

  /** Waits until a frame was dropped for this reason. The peer may hear of it sooner. */
  public void awaitDropped(String reason) {
    await(name() + " counts " + reason, SOON, () -> dropped(reason) > 0);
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
    mesh.stop().toCompletableFuture().orTimeout(1, TimeUnit.MINUTES).join();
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
