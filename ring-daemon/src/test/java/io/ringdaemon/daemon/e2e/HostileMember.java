package io.ringdaemon.daemon.e2e;

import com.google.protobuf.ByteString;
import io.ringdaemon.daemon.harness.DaemonProcess;
import io.ringdaemon.daemon.local.NettyLoop;
import io.ringdaemon.gossip.mesh.Mesh;
import io.ringdaemon.gossip.mesh.Peer;
import io.ringdaemon.gossip.mesh.peers.MeshConfig;
import io.ringdaemon.gossip.mesh.peers.PeerMemory;
import io.ringdaemon.gossip.mesh.peers.PeerMesh;
import io.ringdaemon.gossip.mesh.peers.TestMeshConfig;
import io.ringdaemon.gossip.mesh.scalecube.ScalecubeEngine;
import io.ringdaemon.gossip.wire.SnappyBlock;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.proto.GossipMessage;
import io.ringdaemon.proto.KeyValuePair;
import io.ringdaemon.time.World;
import java.time.Clock;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;

/** A member of the mesh that sends what no daemon would. */
final class HostileMember implements AutoCloseable {
  private final NettyLoop loop = new NettyLoop(Metrics.noop());
  private final PeerMesh mesh;

  /** Joins the mesh of the daemon that gossips at {@code port}. */
  HostileMember(int port) {
    MeshConfig config =
        TestMeshConfig.of("hostile", System.currentTimeMillis(), "127.0.0.1", 0)
            .withClusterLabel("ring-daemon")
            .withSeeds(List.of("127.0.0.1:" + port))
            .build();
    World world = new World(Clock.systemUTC(), loop, new SplittableRandom(0));
    mesh = ScalecubeEngine.mesh(config, world, Metrics.noop(), PeerMemory.NONE);
    mesh.start(new Deaf()).toCompletableFuture().orTimeout(1, TimeUnit.MINUTES).join();
  }

  boolean sees(DaemonProcess node) {
    return mesh.peers().stream()
        .anyMatch(peer -> peer.id().name().equals(node.name) && peer.state().reachable());
  }

  /** Sends {@code value} as the value of {@code key}. */
  void update(DaemonProcess to, String key, String codec, byte[] value) {
    KeyValuePair pair =
        KeyValuePair.newBuilder()
            .setKey(key)
            .setCodec(codec)
            .setValue(ByteString.copyFrom(SnappyBlock.compress(value)))
            .setUpdateTimeMillis(System.currentTimeMillis())
            .build();
    GossipMessage.Builder message = GossipMessage.newBuilder();
    message.getUpdatesBuilder().addPairs(pair);
    byte[] bytes = message.build().toByteArray();
    mesh.peers().stream()
        .map(Peer::id)
        .filter(peer -> peer.name().equals(to.name))
        .forEach(peer -> mesh.send(peer, bytes));
  }

  @Override
  public void close() {
    mesh.stop().toCompletableFuture().orTimeout(1, TimeUnit.MINUTES).join();
    loop.stop();
  }

  private static final class Deaf implements Mesh.Listener {
    @Override
    public void peerChanged(Peer peer) {}

    @Override
    public void received(NodeLife from, byte[] message) {}
  }
}
