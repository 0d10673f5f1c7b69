package io.ringdaemon.gossip.mesh.scalecube;

import static io.ringdaemon.gossip.mesh.scalecube.VirtualCluster.address;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.gossip.mesh.PeerState;
import io.ringdaemon.gossip.mesh.peers.PeerMemory;
import io.ringdaemon.gossip.mesh.scalecube.VirtualCluster.Node;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * When a node belongs to its cluster, so that it may lead, for each way in which clusters start.
 */
class ClusterMembershipTest {
  private static final Duration MINUTE = Duration.ofMinutes(1);

  private final VirtualCluster cluster = new VirtualCluster(7);

  /** A disk that survives restarts. */
  private static final class Memory implements PeerMemory {
    private Saved saved = Saved.NOTHING;

    @Override
    public Saved load() {
      return saved;
    }

    @Override
    public void save(Saved now) {
      saved = now;
    }
  }

  @AfterEach
  void end() {
    cluster.close();
  }

  private Optional<String> trouble(Node node) {
    return node.mesh.clusterTrouble();
  }

  private Node start(String name, Memory memory, String... seeds) {
    cluster.memory = memory;
    return cluster.start(name, seeds);
  }

  @Test
  void nodeWithoutSeedsBeginsItsOwnCluster() {
    Node node = cluster.start("n1");
    assertThat(trouble(node)).isEmpty();
    cluster.time.runFor(MINUTE);
    assertThat(trouble(node)).isEmpty();
  }

  @Test
  void nodeThatIsItsOnlySeedBeginsItsOwnCluster() {
    Node node = cluster.start("n1", address("n1"));
    cluster.time.runFor(Duration.ofSeconds(2));
    assertThat(trouble(node)).isEmpty();
  }

  @Test
  void firstNodeWaitsForAnother() {
    Node first = cluster.start("n1", address("n1"), address("n2"));
    cluster.time.runFor(MINUTE);
    assertThat(trouble(first).orElseThrow()).contains("has ever answered");
    assertThat(first.mesh.problems().toString()).contains("running alone and not leading");
    Node second = cluster.start("n2", address("n1"), address("n2"));
    cluster.untilConverged(Duration.ofSeconds(10));
    assertThat(trouble(first)).isEmpty();
    assertThat(trouble(second)).isEmpty();
  }

  @Test
  void nodesThatStartTogetherAndListEachOther() {
    String[] all = {address("n1"), address("n2"), address("n3"), address("n9")}; // n9 never runs
    List<Node> nodes =
        List.of(cluster.start("n1", all), cluster.start("n2", all), cluster.start("n3", all));
    assertThat(nodes).allMatch(node -> trouble(node).isPresent());
    cluster.untilConverged(Duration.ofSeconds(10));
    assertThat(nodes).allMatch(node -> trouble(node).isEmpty());
  }

  @Test
  void survivorOfTwoBelongsToItsClusterAlsoAfterItsRestart() {
    Memory disk = new Memory();
    start("n1", disk, address("n2"));
    start("n2", new Memory(), address("n1"));
    cluster.untilConverged(Duration.ofSeconds(10));
    cluster.time.runFor(Duration.ofSeconds(10));
    cluster.leave("n2");
    cluster.time.runFor(MINUTE);
    assertThat(trouble(cluster.nodes.get("n1"))).isEmpty();
    assertThat(disk.saved.addresses()).isEmpty();
    cluster.crash("n1");
    Node restarted = start("n1", disk, address("n2"));
    cluster.time.runFor(MINUTE);
    assertThat(trouble(restarted)).isEmpty();
  }

  @Test
  void nodeThatItsSeedRefusesDoesNotBelongToTheClusterWhateverItsDiskSays() {
    cluster.start("n1", config -> config.withClusterLabel("blue"));
    Memory disk = new Memory();
    disk.saved = new PeerMemory.Saved(Optional.of(""), List.of(), Map.of());
    Node refused = start("n2", disk, address("n1"), address("n9"));
    cluster.time.runFor(MINUTE);
    assertThat(trouble(refused).orElseThrow()).contains("refuses");
    assertThat(refused.mesh.refusal()).isEqualTo(trouble(refused));
    cluster.crash("n1");
    cluster.time.runFor(MINUTE);
    assertThat(trouble(refused)).as("no seed answers any more").isEmpty();
    assertThat(refused.mesh.refusal()).isEmpty();
  }

  @Test
  void recordOfAnotherClusterDoesNotCountAndIsKept() {
    Memory disk = new Memory();
    disk.saved = new PeerMemory.Saved(Optional.of("blue"), List.of(address("n8")), Map.of());
    Node node = start("n1", disk, address("n2"));
    cluster.time.runFor(MINUTE);
    assertThat(trouble(node)).isPresent();
    assertThat(disk.saved.cluster()).contains("blue");
  }

  /** n1 and n2 form a cluster with n3, whose disk is returned. n7 is another cluster. */
  private Memory twoClusters() {
    Memory disk = new Memory();
    start("n1", new Memory(), address("n1"), address("n3"));
    start("n2", new Memory(), address("n1"));
    start("n3", disk, address("n1"), address("n3"));
    cluster.untilConverged(Duration.ofSeconds(10));
    start("n7", new Memory());
    cluster.time.runFor(Duration.ofSeconds(15));
    return disk;
  }

  private Set<String> peersOf(String name) {
    return cluster.nodes.get(name).in(PeerState.ALIVE);
  }

  /** The old cluster keeps calling it, as a seed and as a lost peer. */
  @Test
  void hostThatMovesToAnotherClusterDoesNotJoinTheTwoAlsoAfterItsNextRestart() {
    Memory disk = twoClusters();

    for (int starts = 0; starts < 2; starts++) {
      cluster.crash("n3");
      Node moved = start("n3", disk, address("n7"), address("n3"));
      cluster.time.runFor(MINUTE.multipliedBy(3));

      assertThat(peersOf("n1")).containsExactly("n2");
      assertThat(peersOf("n7")).containsExactly("n3");
      assertThat(trouble(moved)).isEmpty();
      assertThat(cluster.running()).allMatch(node -> node.mesh.problems().isEmpty());
    }

    cluster.nodes.get("n3").mesh.join(List.of(address("n1")));
    cluster.untilConverged(MINUTE);
  }

  @Test
  void newSeedOfTheSameClusterLeadsToAllItsPeers() {
    Memory disk = twoClusters();
    cluster.crash("n7");
    cluster.crash("n3");
    start("n4", new Memory(), address("n1"));
    cluster.time.runFor(Duration.ofSeconds(15));

    start("n3", disk, address("n4"));

    cluster.untilConverged(Duration.ofSeconds(10));
    cluster.time.runFor(Duration.ofSeconds(15));
    assertThat(disk.saved.former()).isEmpty();
  }

  @Test
  void allHostsCanGetANameForTheirSeedsAtOnce() {
    List<Memory> disks = List.of(new Memory(), new Memory());
    start("n1", disks.get(0), address("n2"));
    start("n2", disks.get(1), address("n1"));
    cluster.time.runFor(Duration.ofSeconds(15));
    cluster.crash("n1");
    cluster.crash("n2");
    cluster.network.name("ring", "10.0.0.1", "10.0.0.2");

    start("n1", disks.get(0), "ring:7946");
    start("n2", disks.get(1), "ring:7946");

    cluster.untilConverged(Duration.ofSeconds(5));
  }

  @Test
  void typingErrorInTheSeedsIsReportedAndLosesNothing() {
    Memory disk = twoClusters();
    PeerMemory.Saved before = disk.saved;
    cluster.crash("n3");

    Node node = start("n3", disk, address("n9"));
    cluster.time.runFor(MINUTE.multipliedBy(2));

    assertThat(trouble(node).orElseThrow()).contains("its seeds have changed");
    assertThat(peersOf("n3")).isEmpty();
    assertThat(disk.saved).isEqualTo(before);
  }
}
