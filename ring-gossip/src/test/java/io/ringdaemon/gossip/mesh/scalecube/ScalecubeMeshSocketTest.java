package io.ringdaemon.gossip.mesh.scalecube;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.util.NetUtil;
import io.ringdaemon.gossip.mesh.MeshContract;
import io.ringdaemon.gossip.mesh.MeshException;
import io.ringdaemon.gossip.mesh.PeerState;
import io.ringdaemon.gossip.mesh.RealNode;
import io.ringdaemon.gossip.mesh.RecordingListener;
import io.ringdaemon.gossip.mesh.TestLoop;
import io.ringdaemon.gossip.mesh.peers.PeerMemory;
import io.ringdaemon.gossip.mesh.peers.PeerMesh;
import io.ringdaemon.gossip.mesh.peers.TestMeshConfig;
import io.ringdaemon.gossip.mesh.scalecube.link.NettyWire;
import io.ringdaemon.gossip.mesh.security.PeerCheck;
import io.ringdaemon.gossip.mesh.wire.HostNetwork;
import io.ringdaemon.metrics.Metrics;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The contract of a mesh, and what is special about scalecube's, over real sockets. */
@Tag("slow")
class ScalecubeMeshSocketTest extends MeshContract {
  ScalecubeMeshSocketTest() {
    super(ScalecubeEngine::mesh);
  }

  @Test
  void withoutAnAddressToAdvertiseTheStartSaysWhatToDo() {
    HostNetwork none =
        new HostNetwork() {
          @Override
          public Optional<InetAddress> sourceAddress(InetAddress to) {
            return Optional.empty();
          }

          @Override
          public List<InterfaceAddress> interfaceAddresses() {
            return List.of();
          }
        };
    try (TestLoop loop = new TestLoop()) {
      PeerMesh mesh =
          ScalecubeEngine.mesh(
              TestMeshConfig.of("a", 1, "0.0.0.0", 0).build(),
              loop.world(1),
              Metrics.noop(),
              PeerMemory.NONE,
              new NettyWire(loop, PeerCheck.ANYBODY),
              none);
      assertThatThrownBy(() ->
              mesh.start(new RecordingListener()).toCompletableFuture().get(1, TimeUnit.MINUTES))
          .cause()
          .isInstanceOf(MeshException.class)
          .hasMessageContaining("0.0.0.0")
          .hasMessageContaining("memberlist.advertise_addr");
      mesh.stop().toCompletableFuture().orTimeout(1, TimeUnit.MINUTES).join();
    }
  }

  @Test
  void differentLabelsRefuseEachOtherAndBothSaySo() {
    try (RealNode a =
            new RealNode(TestMeshConfig.of("a", 1, "127.0.0.1", 0).withClusterLabel("red"))
                .start();
        RealNode b =
            new RealNode(
                    TestMeshConfig.of("b", 2, "127.0.0.1", 0)
                        .withClusterLabel("blue")
                        .withSeeds(List.of(a.address())))
                .start()) {
      RealNode.await("b says why", SOON, () -> b.mesh.problems().toString().contains("\"red\""));
      RealNode.await("a says why", SOON, () -> a.mesh.problems().toString().contains("\"blue\""));
      assertThat(b.mesh.problems().toString())
          .contains("can't reach any seed node", a.address(), "refused");
      assertThat(a.mesh.peers()).isEmpty();
      assertThat(b.mesh.peers()).isEmpty();
      assertThat(a.dropped("label")).isPositive();
      assertThat(b.dropped("label")).isPositive();
    }
  }

  @Test
  void garbageIsCountedAndItsConnectionClosedWhileTheNodeLivesOn() throws IOException {
    SplittableRandom chance = new SplittableRandom(7);
    try (RealNode a = RealNode.named("a");
        RealNode b = RealNode.named("b", a.address())) {
      RealNode.await("they meet", SOON, () -> a.in(PeerState.ALIVE).contains("b"));
      for (int i = 0; i < 20; i++) {
        byte[] garbage = new byte[104];
        chance.nextBytes(garbage);
        garbage[0] = (byte) (i % 2 == 0 ? 0x7f : 0); // a length beyond the cap, and one within it
        garbage[1] = 0;
        garbage[2] = 0;
        garbage[3] = 100;
        assertThat(closedAfter(a.port(), garbage)).isTrue();
      }
      RealNode.await("oversized counted", SOON, () -> a.dropped("oversized") == 10);
      RealNode.await("malformed counted", SOON, () -> a.dropped("malformed") == 10);
      a.awaitAlive("b");
      b.deliver(a, "still there");
      RealNode.await("a answers", SOON, () -> probe(b, a));
    }
  }

  @Test
  void idleCallersAreClosedAfterTheHandshakeTimeout() throws IOException {
    try (RealNode a = RealNode.named("a")) {
      assertThat(closedAfter(a.port(), new byte[0])).isTrue();
      RealNode.await("counted", SOON, () -> a.dropped("handshake_timeout") == 1);
    }
  }

  private static boolean closedAfter(int port, byte[] bytes) throws IOException {
    try (Socket socket = new Socket(NetUtil.LOCALHOST4, port)) {
      socket.setSoTimeout(20_000);
      OutputStream out = socket.getOutputStream();
      out.write(bytes);
      out.flush();
      InputStream in = socket.getInputStream();
      try {
        return in.read() < 0;
      } catch (java.net.SocketException e) {
        return true; // a reset closes it, too
      }
    }
  }
}
