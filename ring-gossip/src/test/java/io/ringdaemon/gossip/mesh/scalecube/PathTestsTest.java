package io.ringdaemon.gossip.mesh.scalecube;

import static io.ringdaemon.gossip.mesh.scalecube.VirtualCluster.address;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.Sample;
import io.ringdaemon.gossip.mesh.Peer;
import io.ringdaemon.gossip.mesh.PeerState;
import io.ringdaemon.gossip.mesh.scalecube.VirtualCluster.Node;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.BiPredicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The follower n1 sends requests to the leader n2, and has the path tested as the courier does. */
@Tag("slow")
class PathTestsTest {
  private static final Set<String> ENDS = Set.of(address("n1"), address("n2"));

  /** What happens to the path. */
  enum Fault {
    CUT,
    FOLLOWER_CANT_CALL,
    LEADER_CANT_CALL,
    SWALLOWS,
    LOSES_LARGE_PACKETS,
    LOSES_PACKETS
  }

  private VirtualCluster cluster;
  private int requests;
  private String padding = "";

  @AfterEach
  void close() {
    cluster.close();
  }

  private Node node(int number) {
    return cluster.nodes.get("n" + number);
  }

  private void gather(int size, long seed) {
    cluster = new VirtualCluster(seed);
    cluster.gather(size);
    assertThat(isAnswered()).isTrue();
  }

  private void cause(Fault fault) {
    BiPredicate<String, String> path = (from, to) -> ENDS.contains(from) && ENDS.contains(to);
    switch (fault) {
      case CUT -> cluster.network.cut(path);
      case FOLLOWER_CANT_CALL ->
          cluster.network.blockCalls(path.and((from, to) -> from.equals(address("n1"))));
      case LEADER_CANT_CALL ->
          cluster.network.blockCalls(path.and((from, to) -> from.equals(address("n2"))));
      case SWALLOWS -> cluster.network.swallows = path;
      case LOSES_LARGE_PACKETS -> {
        cluster.network.losesLargePackets = path;
        padding = " ".repeat(2_000);
      }
      case LOSES_PACKETS -> {
        cluster.network.lossyPaths = Optional.of(path);
        cluster.network.loss = new PacketLoss(0.4, new SplittableRandom(cluster.time.nanoTime()));
      }
    }
  }

  private boolean arrives(Node from, Node to) {
    String text = "message " + requests++ + padding;
    from.mesh.send(to.id(), text.getBytes(StandardCharsets.UTF_8));
    cluster.time.runFor(Duration.ofMillis(350));
    return to.seen.messages.contains(from.id().name() + ": " + text);
  }

  /** Takes up to 700 ms. */
  private boolean isAnswered() {
    boolean isAnswered = arrives(node(1), node(2)) && arrives(node(2), node(1));
    if (!isAnswered) {
      cluster.time.after(
          Duration.ofMillis(350),
          () -> node(1).loop.execute(() -> node(1).mesh.testPath(node(2).id())));
    }
    return isAnswered;
  }

  private Duration longestPause(Duration during) {
    long end = cluster.time.nanoTime() + during.toNanos();
    long answeredAt = cluster.time.nanoTime();
    long longest = 0;
    while (cluster.time.nanoTime() < end) {
      boolean isAnswered = isAnswered();
      longest = Math.max(longest, cluster.time.nanoTime() - answeredAt);
      answeredAt = isAnswered ? cluster.time.nanoTime() : answeredAt;
    }
    return Duration.ofNanos(longest);
  }

  static Stream<Arguments> cases() {
    return Stream.of(3, 10, 30, 60, 100)
        .flatMap(size ->
            Stream.of(Fault.values())
                .filter(it -> it != Fault.LOSES_PACKETS)
                .map(it -> Arguments.of(size, it)));
  }

  static List<Arguments> sample() {
    return Sample.of(cases().toList(), 4, 0);
  }

  @ParameterizedTest
  @MethodSource("sample")
  void messagesFlowAgainWithinSixSecondsAndNobodyIsSuspected(int size, Fault fault) {
    gather(size, size);
    cause(fault);
    Duration pause = longestPause(Duration.ofSeconds(30));
    System.out.printf("%d hosts, %s: %d ms%n", size, fault, pause.toMillis());
    assertThat(pause).isLessThan(Duration.ofSeconds(size == 3 ? 5 : 6));
    assertThat(node(1).seen.ever("n2", PeerState.SUSPECT)).isFalse();
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void aPathThatLosesPacketsGetsADetourThatLasts(long seed) {
    gather(3, seed);
    cause(Fault.LOSES_PACKETS);
    assertThat(longestPause(Duration.ofSeconds(60)))
        .as("less than a default lease may rest")
        .isLessThan(Duration.ofSeconds(10));
    assertThat(longestPause(Duration.ofMinutes(3))).isLessThan(Duration.ofSeconds(1));
  }

  @Test
  void theNextRelayTakesOverAtOnceWithoutAFalseReport() {
    gather(5, 1);
    cause(Fault.CUT);
    longestPause(Duration.ofSeconds(20));
    Peer leader =
        node(1).mesh.peers().stream()
            .filter(it -> it.id().name().equals("n2"))
            .findAny()
            .orElseThrow();
    cluster.crash(node(1).mesh.relayTo(leader).orElseThrow());
    cluster.time.afterEach(
        any -> assertThat(node(1).mesh.problems().toString()).doesNotContain("no peer can relay"));
    assertThat(longestPause(Duration.ofSeconds(20))).isLessThan(Duration.ofSeconds(2));
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void connectionsThatAFirewallHasForgottenNeedNoDetour(long seed) {
    gather(6, seed);
    for (int i = 0; i < 3; i++) {
      cluster.network.forgetConnections();
      for (int second = 0; second < 20; second++) {
        longestPause(Duration.ofSeconds(1));
        assertThat(node(1).mesh.peers()).allMatch(it -> node(1).mesh.relayTo(it).isEmpty());
      }
      assertThat(isAnswered()).isTrue();
    }
  }

  @Test
  void aLeaderThatKeepsStallingGetsNoDetour() {
    gather(5, 1);
    for (int i = 0; i < 30; i++) {
      node(2).loop.freeze(Duration.ofMillis(1_200));
      longestPause(Duration.ofSeconds(2));
      assertThat(node(1).mesh.peers()).allMatch(it -> node(1).mesh.relayTo(it).isEmpty());
    }
  }
}
