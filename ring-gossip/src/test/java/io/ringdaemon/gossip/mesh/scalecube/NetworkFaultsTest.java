package io.ringdaemon.gossip.mesh.scalecube;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.gossip.mesh.Peer;
import io.ringdaemon.gossip.mesh.PeerState;
import io.ringdaemon.gossip.mesh.peers.PeerMemory;
import io.ringdaemon.gossip.mesh.peers.TestMeshConfig;
import io.ringdaemon.gossip.mesh.scalecube.MemoryNetwork.Weather;
import io.ringdaemon.gossip.mesh.scalecube.VirtualCluster.Node;
import io.ringdaemon.node.NodeLife;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Partitions, broken links, lost and duplicated messages, in virtual time. */
class NetworkFaultsTest {
  private static final String SEED = VirtualCluster.address("n1");
  private static final Duration REJOIN = Duration.ofMinutes(1);

  private final VirtualCluster cluster = new VirtualCluster(11);

  @AfterEach
  void end() {
    cluster.close();
  }

  @Test
  void aNodeThatMissedAStartAsksThePeerWhoseGossipArrives() {
    cluster.gather(3); // so few that the newcomer starts no CatchUp
    Node missed = cluster.nodes.get("n3");
    String absent = VirtualCluster.address("n3");
    AtomicBoolean isNews = new AtomicBoolean(); // the frame that is being sent
    cluster.network.tap = frame -> isNews.set(frame.getSwim().hasGossip());
    cluster.network.weather((from, to, hello) ->
        to.equals(absent) && isNews.get() ? List.of() : List.of(Duration.ZERO));
    Node started = cluster.start("n4", SEED);
    cluster.time.runFor(Duration.ofSeconds(1));
    assertThat(missed.in(PeerState.ALIVE)).doesNotContain("n4");

    started.mesh.send(missed.id(), new byte[1]);
    cluster.time.runFor(Duration.ofMillis(2_500));

    assertThat(missed.in(PeerState.ALIVE)).contains("n4");
  }

  /** Who has which seeds; c: all have n1; x: each side has one of the other; p: a file of peers. */
  @ParameterizedTest
  @CsvSource({"5,2,c", "5,1,c", "5,4,c", "5,2,x", "5,2,p", "5,1,p", "20,1,c"})
  @Tag("slow")
  void aSplitHealsWithinTwoRejoinIntervals(int size, int left, String seeds) {
    List<String> file = new ArrayList<>();
    for (int i = 1; i <= size; i++) {
      file.add(VirtualCluster.address("n" + i));
    }
    if (seeds.equals("p")) {
      cluster.memory = remembering(file);
    }
    for (int i = 1; i <= size; i++) {
      String seed =
          switch (seeds) {
            case "c" -> SEED;
            case "x" -> VirtualCluster.address("n" + (i == 1 ? size : 1));
            default -> "";
          };
      cluster.start(
          "n" + i, config -> config.withSeeds(seed.isEmpty() ? List.of() : List.of(seed)));
    }
    cluster.untilConverged(Duration.ofSeconds(30));
    Set<String> side = new HashSet<>(file.subList(0, left));
    cluster.network.cut((from, to) -> side.contains(from) != side.contains(to));
    cluster.time.runFor(Duration.ofMinutes(3));
    assertThat(cluster.nodes.get("n1").in(PeerState.ALIVE)).hasSize(left - 1);
    cluster.running().forEach(node -> node.seen.changes.clear());
    cluster.network.cut((from, to) -> false);
    Duration took = cluster.untilConverged(REJOIN.multipliedBy(2));
    System.out.printf("virtual, split %d|%d %s: merged after %s%n", left, size - left, seeds, took);
    // Each hears of all across: that is what starts anti-entropy with them.
    for (Node node : cluster.running()) {
      boolean here = side.contains(node.mesh.self().address());
      assertThat(node.seen.changes)
          .filteredOn(peer -> peer.state() == PeerState.ALIVE)
          .extracting(Peer::address)
          .containsAll(file.stream().filter(one -> side.contains(one) != here).toList());
    }
  }

  @Test
  @Tag("slow")
  void aCutLinkBetweenTwoOfSixHarmsNobodyThoughAHelperIsSlow() {
    cluster.gather(6);
    String one = VirtualCluster.address("n2");
    String other = VirtualCluster.address("n3");
    String slow = VirtualCluster.address("n4");
    cluster.network.cut((from, to) -> Set.of(from, to).equals(Set.of(one, other)));
    cluster.network.weather((from, to, hello) ->
        List.of(
            Set.of(from, to).equals(Set.of(one, slow)) ? Duration.ofMillis(400) : Duration.ZERO));
    forget();
    cluster.time.runFor(Duration.ofMinutes(5));
    assertThat(ever(PeerState.DEAD)).isEmpty();
    assertThat(cluster.nodes.get("n5").in(PeerState.ALIVE)).hasSize(5);
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 3, 6})
  @Tag("slow")
  void connectionsThatAFirewallHasForgottenAreReplacedBeforeAnybodyIsSuspected(int size) {
    cluster.gather(size);
    Node sender = cluster.nodes.get("n1");
    Node receiver = cluster.nodes.get("n2");
    forget();

    for (int round = 1; round <= 5; round++) {
      cluster.network.forgetConnections();
      cluster.time.runFor(Duration.ofMillis(20_000 + 130 * round));
      sender.mesh.send(receiver.id(), new byte[] {1});
      cluster.time.runFor(Duration.ofSeconds(1));
      assertThat(receiver.seen.messages).hasSize(round);
    }

    assertThat(ever(PeerState.SUSPECT)).isEmpty();
  }

  @Test
  void aLinkCutOneWayHarmsNobody() {
    cluster.gather(5);
    cluster.network.cut((from, to) ->
        from.equals(VirtualCluster.address("n2")) && to.equals(VirtualCluster.address("n3")));
    forget();
    cluster.time.runFor(Duration.ofMinutes(3));
    assertThat(ever(PeerState.DEAD)).isEmpty();
  }

  @Test
  void aNodeWithAClosedPortKnowsThatOthersCantReachIt() {
    cluster.gather(3);
    Node closed = cluster.nodes.get("n2");
    cluster.time.runFor(Duration.ofMinutes(2));
    cluster.network.close(closed.mesh.self().address());
    cluster.time.runUntil(
        Duration.ofSeconds(15), () -> closed.mesh.oneWay().toString().contains("10.0.0.2"));
    cluster.time.runFor(Duration.ofMinutes(5));
    assertThat(closed.mesh.oneWay()).isPresent();
    assertThat(closed.mesh.problems().toString())
        .contains("n1, n3 can't connect to this node at 10.0.0.2:7946", "advertise_addr");
    assertThat(ever(PeerState.DEAD)).isEmpty();
    cluster.network.close("");
    cluster.time.runUntil(Duration.ofSeconds(10), () -> closed.mesh.oneWay().isEmpty());
    cluster.untilConverged(REJOIN);
  }

  @Test
  @Tag("slow")
  void aNodeThatCannotCallItsOnlyPeerIsFineOnceThatHasGone() {
    cluster.gather(2);
    Node caller = cluster.nodes.get("n1");
    cluster.time.runFor(Duration.ofMinutes(2));
    cluster.network.close(cluster.nodes.get("n2").mesh.self().address());
    cluster.time.runUntil(Duration.ofSeconds(10), () -> caller.mesh.oneWay().isPresent());
    cluster.crash("n2");
    cluster.time.runUntil(Duration.ofSeconds(20), () -> caller.mesh.oneWay().isEmpty());
  }

  @Test
  void aNodeThatReturnedIsSuspectedAgainBeforeItIsRemoved() {
    cluster.gather(2);
    Node observer = cluster.nodes.get("n1");
    NodeLife id = cluster.nodes.get("n2").id();
    cluster.network.cut((from, to) -> true);
    cluster.time.runFor(Duration.ofMinutes(1));
    assertThat(observer.of(id)).isEqualTo(PeerState.DEAD);
    cluster.network.cut((from, to) -> false);
    cluster.untilConverged(REJOIN.multipliedBy(2));
    forget();

    cluster.vanish("n2");
    cluster.time.runUntil(Duration.ofMinutes(1), () -> observer.of(id) == PeerState.DEAD);

    assertThat(ever(PeerState.SUSPECT)).containsKey(id);
  }

  @Test
  void anUnreachableNodeIsRemovedAndReturns() {
    cluster.gather(5);
    String lonely = VirtualCluster.address("n3");
    cluster.network.cut((from, to) -> to.equals(lonely));
    cluster.time.runFor(Duration.ofMinutes(2));
    assertThat(cluster.nodes.get("n1").in(PeerState.DEAD)).containsExactly("n3");
    cluster.network.cut((from, to) -> false);
    cluster.untilConverged(REJOIN.multipliedBy(2));
  }

  @ParameterizedTest
  @CsvSource({
    "0.05, 0, 0, 0",
    "0.20, 0, 0, 0",
    "0, 0.3, 0, 60", // duplicates and reordering
    "0.05, 0.1, 20, 60",
    "0, 0, 300, 400" // above the ping timeout
  })
  @Tag("slow")
  void aBadNetworkCausesNoStormOfSuspicion(double loss, double twice, long least, long most) {
    int size = 6;
    cluster.gather(size);
    forget();
    AtomicInteger gossip = new AtomicInteger();
    cluster.network.tap = frame -> gossip.addAndGet(frame.getSwim().hasGossip() ? 1 : 0);
    cluster.network.weather(
        Weather.bad(5, loss, twice, Duration.ofMillis(least), Duration.ofMillis(most)));
    cluster.time.runFor(Duration.ofMinutes(3));
    int perSecondAndNode = gossip.get() / 180 / size;
    System.out.printf(
        "virtual, 6 nodes, 3 min of loss %s, twice %s, %d-%d ms: %d gossips a second and node,"
            + " suspected %d, dead %d%n",
        loss,
        twice,
        least,
        most,
        perSecondAndNode,
        ever(PeerState.SUSPECT).size(),
        ever(PeerState.DEAD).size());
    assertThat(perSecondAndNode).isLessThan(50);
    if (loss <= 0.05 && least < 250) {
      assertThat(ever(PeerState.DEAD)).isEmpty();
    }
    cluster.network.weather(Weather.FAIR);
    cluster.untilConverged(REJOIN.multipliedBy(2));
    // No subscription was lost: everybody still hears and notices.
    NodeLife victim = cluster.nodes.get("n6").id();
    cluster.time.runFor(Duration.ofSeconds(10));
    cluster.vanish("n6");
    cluster.time.runUntil(
        Duration.ofSeconds(12),
        () -> cluster.running().stream().allMatch(node -> node.of(victim) == PeerState.DEAD));
    for (Node node : cluster.running()) {
      assertThat(node.metrics.counter("ring_daemon_mesh_restarts_total", "").sum()).isZero();
      assertThat(node.metrics.counter("ring_daemon_mesh_failures_total", "").sum()).isZero();
    }
  }

  /**
   * When scalecube had to ask a suspect once more, one in seven of these clusters lost a member.
   */
  @Test
  @Tag("slow")
  void lostMessagesDontUndoRefutations() {
    for (int seed = 0; seed < 40; seed++) {
      try (VirtualCluster lossy = new VirtualCluster(seed)) {
        lossy.gather(6);
        lossy.running().forEach(node -> node.seen.changes.clear());
        lossy.network.weather(Weather.bad(seed, 0.05, 0, Duration.ZERO, Duration.ZERO));
        lossy.time.runFor(Duration.ofMinutes(3));
        assertThat(lossy.running())
            .flatExtracting(node -> node.seen.changes)
            .extracting(Peer::state)
            .doesNotContain(PeerState.DEAD);
      }
    }
  }

  @ParameterizedTest
  @Tag("slow")
  @ValueSource(ints = {10, 50})
  void everyNodeDetectsACrash(int size) {
    UnaryOperator<TestMeshConfig> settings =
        config -> config.withSeeds(List.of(SEED)).withRejoinInterval(REJOIN);
    for (int i = 1; i <= size; i++) {
      cluster.start("n" + i, settings);
      cluster.time.runFor(Duration.ofMillis(100));
    }
    cluster.untilConverged(Duration.ofSeconds(60));
    cluster.time.runFor(Duration.ofSeconds(10));
    forget();
    NodeLife victim = cluster.nodes.get("n" + size).id();
    cluster.vanish("n" + size); // in silence: the detector alone must find out
    List<Node> left = cluster.running();
    Duration suspected =
        cluster.time.runUntil(
            Duration.ofSeconds(10), // most often 2; whom a node asks is chance without a seed
            () -> left.stream().allMatch(node -> node.of(victim) != PeerState.ALIVE));
    Duration limit = ScalecubeMeshTest.TIMING.suspicion(size).plusSeconds(3);
    Duration dead =
        cluster.time.runUntil(
            limit, () -> left.stream().allMatch(node -> node.of(victim) == PeerState.DEAD));
    System.out.printf(
        "virtual, %d nodes: suspect %s, dead %s%n", size, suspected, suspected.plus(dead));
    assertThat(ever(PeerState.DEAD)).containsOnlyKeys(victim);
  }

  private void forget() {
    cluster.running().forEach(node -> node.seen.changes.clear());
  }

  /** Who was ever in this state on a running node since {@link #forget}, and how often. */
  private Map<NodeLife, Integer> ever(PeerState state) {
    Map<NodeLife, Integer> found = new LinkedHashMap<>();
    for (Node node : cluster.running()) {
      node.seen.changes.stream()
          .filter(peer -> peer.state() == state)
          .forEach(peer -> found.merge(peer.id(), 1, Integer::sum));
    }
    return found;
  }

  private static PeerMemory remembering(List<String> file) {
    return new PeerMemory() {
      @Override
      public Saved load() {
        return new Saved(Optional.empty(), file, Map.of());
      }

      @Override
      public void save(Saved saved) {}
    };
  }
}
