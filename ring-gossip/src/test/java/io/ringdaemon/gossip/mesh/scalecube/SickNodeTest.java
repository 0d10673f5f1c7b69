package io.ringdaemon.gossip.mesh.scalecube;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.gossip.mesh.Peer;
import io.ringdaemon.gossip.mesh.PeerState;
import io.ringdaemon.gossip.mesh.scalecube.VirtualCluster.Node;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.proto.SwimGossip;
import io.ringdaemon.proto.SwimRumor;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A node that is ill itself harms nobody else, and recovers where it can. */
class SickNodeTest {
  private final VirtualCluster cluster = new VirtualCluster(6);

  @AfterEach
  void end() {
    cluster.close();
  }

  @Test
  void aNodeWithABlockedLoopSuspectsNoPeer() {
    cluster.ownThread = true;
    cluster.gather(6);
    Node slow = cluster.nodes.get("n3");
    for (int i = 0; i < 50; i++) {
      slow.loop.freeze(Duration.ofMillis(700));
      cluster.time.runFor(Duration.ofMillis(2_000 + 37 * i));
    }
    for (Node node : cluster.running()) {
      assertThat(node.seen.changes)
          .filteredOn(peer -> !peer.id().equals(slow.id()))
          .extracting(Peer::state)
          .containsOnly(PeerState.ALIVE);
    }
  }

  @Test
  void aNodeThatIsAlwaysLateStillNoticesThatItsOnlyPeerIsGone() {
    cluster.gather(2);
    Node late = cluster.nodes.get("n1");
    NodeLife gone = cluster.nodes.get("n2").id();
    cluster.vanish("n2");
    for (int i = 0; i < 60 && late.of(gone) != PeerState.DEAD; i++) {
      late.loop.freeze(Duration.ofMillis(400));
      cluster.time.runFor(Duration.ofMillis(500));
    }
    assertThat(late.of(gone)).isEqualTo(PeerState.DEAD);
  }

  @Test
  void aNodeThatIsOnTimeAgainDoesNotKeepADeadMemberForLong() {
    cluster.gather(6);
    Node late = cluster.nodes.get("n1");
    cluster.network.weather((from, to, hello) ->
        List.of(Duration.ofMillis(to.equals(VirtualCluster.address("n1")) ? 3_000 : 0)));
    for (int i = 0; i < 60; i++) {
      late.loop.freeze(Duration.ofMillis(400));
      cluster.time.runFor(Duration.ofMillis(400));
    }
    cluster.network.weather(MemoryNetwork.Weather.FAIR);
    cluster.time.runFor(Duration.ofSeconds(3));
    cluster.vanish("n6");
    cluster.untilConverged(Duration.ofSeconds(20));
  }

  @Test
  void aNodeThatReachesNobodySuspectsAllWithinSeconds() {
    cluster.gather(5);
    Node left = cluster.nodes.get("n1");
    for (int i = 2; i <= 5; i++) {
      cluster.vanish("n" + i);
    }
    cluster.time.runUntil(
        Duration.ofSeconds(4),
        () -> left.mesh.peers().stream().noneMatch(peer -> peer.state() == PeerState.ALIVE));
  }

  @Test
  void aBrokenEngineIsRestartedAndPeersDoNotNotice() {
    cluster.gather(5);
    cluster.time.runFor(Duration.ofMinutes(1));
    Node sick = cluster.nodes.get("n2");
    cluster.deafen("n2");
    cluster.time.runFor(Duration.ofSeconds(9)); // it may only be slow
    assertThat(sick.metrics.counter("ring_daemon_mesh_restarts_total", "").sum()).isZero();
    cluster.time.runFor(Duration.ofSeconds(21));
    assertThat(sick.metrics.counter("ring_daemon_mesh_restarts_total", "").sum()).isEqualTo(1);
    cluster.untilConverged(Duration.ofSeconds(20));
    cluster.time.runFor(Duration.ofMinutes(3));
    assertThat(cluster.converged()).isTrue();
    // It hears, gossips and notices as before.
    NodeLife victim = cluster.nodes.get("n5").id();
    cluster.vanish("n5");
    cluster.time.runUntil(
        Duration.ofSeconds(12),
        () -> cluster.running().stream().allMatch(node -> node.of(victim) == PeerState.DEAD));
    cluster.start("n6", VirtualCluster.address("n2"));
    cluster.untilConverged(Duration.ofSeconds(5));
    assertThat(sick.metrics.counter("ring_daemon_mesh_restarts_total", "").sum()).isEqualTo(1);
  }

  /** Breaks the engine of n2, and returns how long it takes until it is restarted. */
  private Duration breakEngine() {
    var restarts = cluster.nodes.get("n2").metrics.counter("ring_daemon_mesh_restarts_total", "");
    long before = restarts.sum();
    cluster.deafen("n2");
    Duration waited = cluster.time.runUntil(Duration.ofSeconds(80), () -> restarts.sum() > before);
    cluster.time.runFor(Duration.ofSeconds(1));
    return waited;
  }

  @Test
  void anEngineThatKeepsBreakingIsRestartedOnceAMinuteAndLeavesNoTimer() {
    cluster.gather(3);
    for (int i = 0; i < 3; i++) {
      assertThat(breakEngine()).isGreaterThan(Duration.ofSeconds(50));
    }
    cluster.leave("n2");
    cluster.time.runFor(Duration.ofMinutes(2));
    assertThat(cluster.nodes.get("n2").loop.waiting()).isZero();
  }

  @Test
  void aRestartedEngineWatchesItsPeersAtOnce() {
    cluster.gather(2);
    breakEngine();
    cluster.vanish("n1");
    Node sick = cluster.nodes.get("n2");
    cluster.time.runUntil(Duration.ofSeconds(4), () -> sick.in(PeerState.ALIVE).isEmpty());
  }

  @Test
  void aReplacedEngineLeavesNoThread() {
    cluster.gather(2);
    var restarts = cluster.nodes.get("n2").metrics.counter("ring_daemon_mesh_restarts_total", "");
    cluster.deafen("n2");
    cluster.time.runUntil(Duration.ofSeconds(80), () -> restarts.sum() > 0);
    cluster.schedulers.recover(); // a broken engine's thread still runs tasks
    cluster.time.runFor(Duration.ofSeconds(1));
    assertThat(cluster.schedulers.running()).isEqualTo(2);
  }

  /** Peers drop a rumor whose number they have already seen from that member. */
  @Test
  void gossipSequenceNumbersContinueAfterEachRestart() {
    cluster.gather(3);
    List<Long> before = sequenceNumbersWhileJoining("n4");
    for (String newcomer : List.of("n5", "n6")) {
      breakEngine();
      List<Long> after = sequenceNumbersWhileJoining(newcomer);
      assertThat(Collections.min(after)).isGreaterThan(Collections.max(before));
      before = after;
    }
  }

  /** Lets a node join through n2, and returns the numbers of the rumors that n2 starts. */
  private List<Long> sequenceNumbersWhileJoining(String newcomer) {
    String address = VirtualCluster.address("n2");
    List<Long> numbers = new ArrayList<>();
    cluster.network.tap =
        frame -> {
          SwimGossip gossip = frame.getSwim().getGossip();
          if (frame.getSwim().getSender().equals(address)) {
            gossip.getRumorsList().stream()
                .filter(rumor -> rumor.getGossiper().equals(gossip.getFrom()))
                .map(SwimRumor::getSequence)
                .forEach(numbers::add);
          }
        };
    cluster.start(newcomer, address);
    cluster.time.runFor(Duration.ofSeconds(20));
    cluster.network.tap = null;
    assertThat(numbers).as("rumors of n2 while %s joins", newcomer).isNotEmpty();
    return numbers;
  }

  @Test
  void aReplacedEngineThatKeepsRunningSendsNothing() {
    cluster.gather(2);
    Node sick = cluster.nodes.get("n2");
    var restarts = sick.metrics.counter("ring_daemon_mesh_restarts_total", "");
    cluster.schedulers.runOnlyTimers(sick.loop);
    cluster.time.runUntil(Duration.ofSeconds(80), () -> restarts.sum() > 0);
    // The old engine never learns of n3, so its regular SYNC would have another digest.
    cluster.start("n3", VirtualCluster.address("n1"));
    cluster.time.runFor(Duration.ofSeconds(30));

    List<Long> digests = new ArrayList<>();
    cluster.network.tap =
        frame -> {
          if (frame.hasMembersDigest()) {
            digests.add(frame.getMembersDigest());
          }
        };
    cluster.time.runFor(Duration.ofMinutes(1));

    assertThat(cluster.schedulers.running()).as("three engines and the old one").isEqualTo(4);
    assertThat(digests.stream().distinct()).as("digests of the members").hasSize(1);
  }

  @Test
  void peersHaveTimeToAnswerARestartedEngine() {
    cluster.gather(3);
    Node sick = cluster.nodes.get("n2");
    cluster.deafen("n2");
    cluster.network.cut((from, to) -> true);
    breakEngine();
    cluster.time.runFor(Duration.ofSeconds(5));
    assertThat(sick.in(PeerState.DEAD)).isEmpty();
  }

  @Test
  void aPeerThatWasLostInARestartReturnsOverASlowNetwork() {
    cluster.gather(2);
    cluster.deafen("n2");
    cluster.vanish("n1");
    breakEngine();
    cluster.time.runFor(Duration.ofSeconds(30));
    cluster.network.weather((from, to, hello) -> List.of(Duration.ofMillis(hello ? 1_100 : 0)));
    cluster.start("n1");
    cluster.untilConverged(Duration.ofMinutes(1));
  }

  @Test
  void peersThatDiedWhileTheEngineWasBrokenAreDetected() {
    cluster.gather(4);
    cluster.time.runFor(Duration.ofMinutes(1));
    Node sick = cluster.nodes.get("n2");
    List<NodeLife> dead = List.of(cluster.nodes.get("n3").id());
    cluster.deafen("n2");
    cluster.vanish("n3");
    cluster.time.runFor(Duration.ofSeconds(60));
    assertThat(dead).allMatch(id -> sick.of(id) == PeerState.DEAD);
    assertThat(cluster.converged()).isTrue();
  }
}
