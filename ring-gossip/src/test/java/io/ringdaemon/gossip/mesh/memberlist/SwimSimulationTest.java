package io.ringdaemon.gossip.mesh.memberlist;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.Sample;
import io.ringdaemon.gossip.mesh.memberlist.SimulatedCluster.Node;
import io.ringdaemon.gossip.mesh.memberlist.StreamMessage.NodeState;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Whole clusters from a seed: start, crash, loss, a split, and leaving. */
class SwimSimulationTest {
  private static final SwimSettings FAST = SwimSettings.fast(Duration.ofMillis(500));

  private static final int NODES = 40;

  @ParameterizedTest
  @ValueSource(ints = {3, 10, 50})
  @Tag("slow")
  void allSeeACrashAndNobodyElseIsLost(int size) {
    SimulatedCluster cluster = new SimulatedCluster(size, FAST);
    cluster.gather(size);
    Duration started = Duration.ofNanos(cluster.time.nanoTime());
    cluster.time.runFor(Duration.ofMinutes(1));
    long before = cluster.bytes;
    cluster.time.runFor(Duration.ofMinutes(1));
    long atRest = (cluster.bytes - before) / 60 / size;
    Node victim = cluster.nodes.get(size - 1);
    victim.loop.kill();
    Duration dead = cluster.untilConverged(Duration.ofSeconds(20));
    System.out.printf(
        "virtual, %d nodes: all see all %s, crash known %s, at rest %d bytes/s each%n",
        size, started, dead, atRest);
    assertThat(dead).isLessThan(Duration.ofMillis(3_100));
    cluster.time.runFor(Duration.ofMinutes(2));
    assertThat(cluster.log)
        .filteredOn(line -> line.endsWith("DEAD"))
        .allSatisfy(line -> assertThat(line).contains("sees " + victim.name + " "));
  }

  /**
   * As in hashicorp/memberlist, a suspicion counts without a probe. So a node that was cut off
   * makes the others suspect each other for a moment.
   */
  @Test
  void aHealedCutCausesSuspicionsButKillsNobody() {
    SimulatedCluster cluster = new SimulatedCluster(1, SwimSettings.LAN);
    cluster.gather(10);
    Node lonely = cluster.nodes.get(9);
    cluster.cut((from, to) -> from == lonely || to == lonely);
    cluster.time.runFor(Duration.ofSeconds(3));
    cluster.cut((from, to) -> false);
    cluster.time.runFor(Duration.ofMinutes(1));
    assertThat(cluster.log)
        .filteredOn(line -> !line.contains(lonely.name))
        .anyMatch(line -> line.endsWith("SUSPECT"))
        .noneMatch(line -> line.endsWith("DEAD"));
  }

  @Test
  @Tag("slow")
  void lossAloneKillsNobody() {
    for (SwimSettings settings : List.of(SwimSettings.LAN, FAST)) {
      SimulatedCluster cluster = new SimulatedCluster(2, settings);
      cluster.gather(NODES);
      cluster.lose(0.1);
      cluster.time.runFor(Duration.ofMinutes(5));
      assertThat(cluster.log).noneMatch(line -> line.endsWith("DEAD"));
      cluster.lose(0);
      cluster.untilConverged(Duration.ofSeconds(60));
    }
  }

  @Test
  @Tag("slow")
  void manyThatStartAtOnceFindEachOtherWithinSeconds() {
    for (int seed : Sample.of(IntStream.range(0, 10).boxed().toList(), 10, 0)) {
      SimulatedCluster cluster = new SimulatedCluster(seed, FAST);
      cluster.gather(55);
      assertThat(Duration.ofNanos(cluster.time.nanoTime())).isLessThan(Duration.ofSeconds(5));
    }
  }

  @Test
  @Tag("slow")
  void aShortSplitHealsByItselfAndALongOneByOneContact() {
    SimulatedCluster cluster = new SimulatedCluster(3, SwimSettings.LAN);
    cluster.gather(NODES);
    List<Node> half = cluster.nodes.subList(0, NODES / 2);
    for (Duration split : List.of(Duration.ofSeconds(5), Duration.ofMinutes(5))) {
      cluster.cut((from, to) -> half.contains(from) != half.contains(to));
      cluster.time.runFor(split);
      cluster.cut((from, to) -> false);
      if (split.toMinutes() > 0) {
        assertThat(half.get(0).seen.values())
            .filteredOn(state -> state == NodeState.ALIVE)
            .hasSize(NODES / 2 - 1);
        half.get(0).join(cluster.nodes.get(NODES - 1));
      }
      Duration healed = cluster.untilConverged(Duration.ofMinutes(2));
      System.out.println("virtual, 40 nodes split for " + split + ": healed after " + healed);
    }
  }

  @Test
  void whoeverLeavesIsNeverTakenForDead() {
    SimulatedCluster cluster = new SimulatedCluster(4, SwimSettings.LAN);
    cluster.gather(NODES);
    cluster.nodes.get(7).leave();
    cluster.time.runUntil(Duration.ofSeconds(1), cluster::converged);
    cluster.time.runFor(Duration.ofMinutes(2));
    assertThat(cluster.running())
        .allSatisfy(node -> assertThat(node.seen).containsEntry("n8", NodeState.LEFT));
  }

  @Test
  void theSameSeedGivesTheSameRun() {
    assertThat(run(5)).isEqualTo(run(5)).isNotEqualTo(run(6));
  }

  private static List<String> run(long seed) {
    SimulatedCluster cluster = new SimulatedCluster(seed, SwimSettings.LAN);
    cluster.gather(12);
    cluster.lose(0.3);
    cluster.nodes.get(3).loop.kill();
    cluster.time.runFor(Duration.ofSeconds(30));
    return cluster.log;
  }
}
