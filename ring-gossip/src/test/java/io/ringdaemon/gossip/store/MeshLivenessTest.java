package io.ringdaemon.gossip.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.gossip.mesh.Mesh;
import io.ringdaemon.gossip.mesh.Peer;
import io.ringdaemon.gossip.replica.Message.Gone;
import io.ringdaemon.node.Liveness;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.time.VirtualTime;
import io.ringdaemon.time.internal.ClockStore;
import io.ringdaemon.time.internal.TrustedClock;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class MeshLivenessTest {
  private static final Mesh.Listener DEAF =
      new Mesh.Listener() {
        @Override
        public void peerChanged(Peer peer) {}

        @Override
        public void received(NodeLife from, byte[] message) {}
      };

  private final VirtualTime time = new VirtualTime(0);
  private final TestMesh net = new TestMesh(time, 0);

  @Test
  void aThousandReportedProcessesAreKept() {
    VirtualTime.Node loop = time.node();
    TestMesh.End self = net.join("self", loop);
    self.start(DEAF);
    MeshLiveness liveness =
        new MeshLiveness(
            loop.world(), self, new TrustedClock(loop.world(), ClockStore.NONE), new RestartAges());
    for (int i = 1; i <= 1_500; i++) {
      liveness.onReport(List.of(new Gone("n" + i, 1, false, 0)));
    }
    assertThat(liveness.of(new NodeLife("n500", 1)).state()).isEqualTo(Liveness.State.UNKNOWN);
    assertThat(liveness.of(new NodeLife("n501", 1)).state()).isEqualTo(Liveness.State.DEAD);
  }

  /** Whoever has come to the mesh only since then never met the earlier life. */
  @Test
  void anEarlierProcessOfAReachableNodeIsDead() {
    VirtualTime.Node loop = time.node();
    TestMesh.End self = net.join("self", loop);
    TestMesh.End other = net.join("other", time.node());
    self.start(DEAF);
    other.start(DEAF);
    time.runFor(Duration.ofSeconds(1));
    MeshLiveness liveness =
        new MeshLiveness(
            loop.world(), self, new TrustedClock(loop.world(), ClockStore.NONE), new RestartAges());
    NodeLife id = other.self().id();
    assertThat(liveness.of(id).state()).isEqualTo(Liveness.State.ALIVE);
    assertThat(liveness.of(new NodeLife(id.name(), id.life() - 1)).state())
        .isEqualTo(Liveness.State.DEAD);
    assertThat(liveness.of(new NodeLife(id.name(), id.life() + 1)).state())
        .isEqualTo(Liveness.State.UNKNOWN);
  }

  /** After a rolling restart, up to 1,000 processes that have ended are still listed. */
  @Test
  void onlyNodesThatAnswerFillTheMesh() {
    VirtualTime.Node loop = time.node();
    TestMesh.End self = net.join("self", loop);
    VirtualTime still = new VirtualTime(0); // the others needn't do anything
    List<TestMesh.End> others =
        IntStream.range(1, Mesh.MAX_MEMBERS)
            .mapToObj(i -> net.join("n" + i, still.node()))
            .toList();
    self.start(DEAF);
    others.forEach(other -> other.start(DEAF));
    time.runFor(Duration.ofSeconds(1));
    MeshLiveness liveness =
        new MeshLiveness(
            loop.world(), self, new TrustedClock(loop.world(), ClockStore.NONE), new RestartAges());
    assertThat(liveness.full()).isTrue();
    others.get(0).stop();
    time.runFor(Duration.ofSeconds(5));
    assertThat(liveness.full()).isFalse();
  }

  /** After a rolling restart nobody is left who saw it die. */
  @Test
  void reportsOfDeadNodesAreRelayed() {
    VirtualTime.Node loop = time.node();
    TestMesh.End self = net.join("self", loop);
    TestMesh.End other = net.join("other", time.node());
    self.start(DEAF);
    other.start(DEAF);
    time.runFor(Duration.ofSeconds(1));
    MeshLiveness liveness =
        new MeshLiveness(
            loop.world(), self, new TrustedClock(loop.world(), ClockStore.NONE), new RestartAges());
    long life = other.self().id().life();
    Gone dead = new Gone("dead", 7, false, 1_000);
    assertThat(liveness.onReport(List.of(dead, new Gone("other", life - 1, true, 0))))
        .containsExactly("dead", "other");
    assertThat(liveness.of(new NodeLife("dead", 7)).state()).isEqualTo(Liveness.State.DEAD);
    assertThat(liveness.gone().at(loop.world().nanoTime()))
        .as("who meets \"other\" knows")
        .containsExactly(dead);
    liveness.removeReport(new NodeLife("dead", 7));
    assertThat(liveness.gone().at(loop.world().nanoTime())).isEmpty();
  }

  @Test
  void peersThatWereLostADayAgoNoLongerCount() {
    VirtualTime.Node loop = time.node();
    TestMesh.End self = net.join("self", loop);
    List.of("a", "b", "c").forEach(name -> net.join(name, new VirtualTime(0).node()).start(DEAF));
    self.start(DEAF);
    time.runFor(Duration.ofSeconds(1));
    MeshLiveness liveness =
        new MeshLiveness(
            loop.world(), self, new TrustedClock(loop.world(), ClockStore.NONE), new RestartAges());
    net.linked = (from, to) -> to.equals("a");
    time.runFor(Duration.ofHours(23));
    assertThat(liveness.reachesMost()).isFalse();
    time.runFor(Duration.ofHours(2));
    assertThat(liveness.reachesMost()).isTrue();
  }
}
