package io.ringdaemon.hatracker;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.Sample;
import io.ringdaemon.hatracker.HaTracker.Verdict;
import io.ringdaemon.hatracker.TestNodes.Node;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

class ReplicaElectionsTest {
  private static final Duration SCRAPE = Duration.ofSeconds(5);
  private static final Duration ROUND = Duration.ofSeconds(1);

  /** A Prometheus that sends to one node, or to any if a load balancer is between. */
  private record Server(String cluster, String replica, Node to) {}

  private record Accepted(String replica, long nanos) {}

  static LongStream seeds() {
    return Sample.seeds(0, 100);
  }

  /**
   * Servers crash and return at random, and messages are lost. Never are two replicas of a cluster
   * accepted within the timeout, and never is a cluster without samples for longer than the timeout
   * and a scrape while a replica runs all the time.
   */
  @ParameterizedTest
  @MethodSource("seeds")
  @Tag("slow")
  void oneReplicaIsAcceptedAndAnotherTakesOver(long seed) {
    SplittableRandom chance = new SplittableRandom(seed);
    TestNodes all = new TestNodes(1 + chance.nextInt(3), seed, TestNodes.settings());
    all.loss = chance.nextInt(2) * 0.1;
    List<Server> servers = new ArrayList<>();
    for (int i = 0; i < 5; i++) {
      for (int j = 0; j < 2 + i % 2; j++) {
        Node to = chance.nextBoolean() ? all.nodes.get(chance.nextInt(all.nodes.size())) : null;
        servers.add(new Server("c" + i, "r" + j, to));
      }
    }
    Map<String, Accepted> last = new HashMap<>();
    Map<Server, Long> downUntil = new HashMap<>();
    for (int scrape = 0; scrape < 120; scrape++) {
      for (Server server : servers) {
        boolean mayCrash = !server.replica.equals("r1"); // one always runs
        if (mayCrash && chance.nextInt(60) == 0) {
          downUntil.put(server, all.time.nanoTime() + Duration.ofSeconds(90).toNanos());
        }
        if (downUntil.getOrDefault(server, 0L) <= all.time.nanoTime()) {
          Node to = server.to == null ? all.nodes.get(chance.nextInt(all.nodes.size())) : server.to;
          all.time.after(
              Duration.ofMillis(chance.nextInt(1_000)),
              () -> to.samples(server.cluster, server.replica, it -> check(all, last, server, it)));
        }
      }
      all.time.runFor(SCRAPE);
      if (scrape % 3 == 0) {
        all.nodes.forEach(Node::exchangeAll);
      }
      for (Accepted accepted : last.values()) {
        assertThat(Duration.ofNanos(all.time.nanoTime() - accepted.nanos))
            .isLessThan(TestNodes.TIMEOUT.plus(SCRAPE).plus(SCRAPE).plus(ROUND));
      }
    }
    assertThat(last).hasSize(5);
  }

  @Test
  void aRefreshTellsAnIdleNodeWhetherTheElectedReplicaSends() {
    TestNodes all = new TestNodes(3, 1, TestNodes.settings());
    Node busy = all.nodes.get(0);
    Node idle = all.nodes.get(2);
    for (int scrape = 0; scrape < 20; scrape++) {
      busy.samples("prod", "a", verdict -> {});
      all.time.runFor(SCRAPE);
    }
    assertThat(idle.tracker.clusters(idle.loop.nanoTime()).get(0).lastSeen())
        .isGreaterThan(TestNodes.TIMEOUT);

    assertThat(refreshed(all, idle).lastSeen()).isLessThan(SCRAPE.multipliedBy(2));
    assertThat(refreshed(all, idle).isAssumed()).isFalse();

    idle.enter(elections -> elections.elect(new ClusterId("t", "prod"), "mistyped"));
    all.time.runFor(SCRAPE);
    busy.samples("prod", "a", verdict -> {});
    assertThat(refreshed(all, idle).isAssumed()).isTrue();
    assertThat(idle.elected("prod")).isEqualTo("mistyped");
  }

  @Test
  void theOtherNodesLearnThatTheReceiverStoresNothingAndThatItDoesAgain() {
    TestNodes all = new TestNodes(3, 1, TestNodes.settings());
    Node ofElected = all.nodes.get(0);
    Node ofStandby = all.nodes.get(1);
    Node idle = all.nodes.get(2);
    for (boolean stores : List.of(true, false, true)) {
      long end = all.time.nanoTime() + TestNodes.TIMEOUT.multipliedBy(2).toNanos();
      while (all.time.nanoTime() < end) {
        ofElected.samples(
            "prod",
            "a",
            verdict -> ofElected.tracker.attempted("t", "prod", stores, ofElected.loop.nanoTime()));
        all.time.runFor(ROUND);
        ofStandby.samples("prod", "b", verdict -> {});
        all.time.runFor(ROUND);
      }
      assertThat(refreshed(all, idle).undelivered().isZero()).isEqualTo(stores);
      for (Node node : all.nodes) {
        assertThat(node.tracker.undelivered(Duration.ofSeconds(10), node.loop.nanoTime()))
            .hasSize(stores ? 0 : 1);
      }
    }
  }

  @Test
  void aShortFailureThatAnotherNodeHasReportedNeverGrowsIntoALongOne() {
    TestNodes all = new TestNodes(2, 1, TestNodes.settings());
    Node busy = all.nodes.get(0);
    Node idle = all.nodes.get(1);
    busy.samples("prod", "a", verdict -> {});
    all.time.runFor(TestNodes.TIMEOUT);
    for (int attempt = 0; attempt < 2; attempt++) {
      busy.tracker.attempted("t", "prod", false, busy.loop.nanoTime());
      all.time.runFor(ROUND);
    }
    Duration reported = refreshed(all, idle).undelivered();
    assertThat(reported).isPositive().isLessThan(ROUND.multipliedBy(2));

    all.time.runFor(TestNodes.TIMEOUT);
    assertThat(idle.tracker.clusters(idle.loop.nanoTime()).get(0).undelivered())
        .isEqualTo(reported);
    all.time.runFor(TestNodes.TIMEOUT);
    assertThat(idle.tracker.clusters(idle.loop.nanoTime()).get(0).undelivered()).isZero();
  }

  private static HaTracker.ClusterStatus refreshed(TestNodes all, Node node) {
    List<Boolean> answers = new ArrayList<>();
    node.enter(elections -> elections.refresh().thenAccept(answers::add));
    all.time.runFor(ROUND);
    assertThat(answers).containsExactly(true);
    return node.tracker.clusters(node.loop.nanoTime()).get(0);
  }

  private static void check(
      TestNodes all, Map<String, Accepted> last, Server server, Verdict verdict) {
    if (verdict == Verdict.ACCEPT) {
      Accepted next = new Accepted(server.replica, all.time.nanoTime());
      Accepted before = last.put(server.cluster, next);
      if (before != null && !before.replica.equals(next.replica)) {
        assertThat(Duration.ofNanos(next.nanos - before.nanos))
            .as("%s of %s after %s", next.replica, server.cluster, before.replica)
            .isGreaterThanOrEqualTo(TestNodes.TIMEOUT.minus(ROUND));
      }
    } else {
      assertThat(verdict).isEqualTo(Verdict.DROP);
    }
  }

  @Test
  void replicasThatSendToDifferentNodesAtOnceDontBothWin() {
    TestNodes all = new TestNodes(3, 1, TestNodes.settings());
    all.time.runFor(Duration.ofSeconds(3));
    List<Verdict> verdicts = new ArrayList<>();
    all.nodes.get(0).samples("c", "b", verdicts::add);
    all.nodes.get(1).samples("c", "a", verdicts::add);
    all.nodes.get(2).samples("c", "c", verdicts::add);
    all.time.runFor(ROUND);
    assertThat(verdicts).containsExactlyInAnyOrder(Verdict.ACCEPT, Verdict.DROP, Verdict.DROP);
    assertThat(all.nodes).extracting(node -> node.elected("c")).containsOnly("a");
  }

  /** Each side elects for itself; then one election wins, and the other replica is dropped. */
  @Test
  void afterAPartitionAllAgree() {
    TestNodes all = new TestNodes(2, 1, TestNodes.settings());
    Node left = all.nodes.get(0);
    Node right = all.nodes.get(1);
    all.time.runFor(Duration.ofSeconds(3));
    left.samples("c", "a", verdict -> {});
    all.time.runFor(ROUND);
    all.cutOff(right);
    for (int i = 0; i < 10; i++) {
      left.samples("c", "a", verdict -> assertThat(verdict).isEqualTo(Verdict.ACCEPT));
      right.samples("c", "b", verdict -> {});
      all.time.runFor(SCRAPE);
    }
    assertThat(left.elected("c")).isEqualTo("a");
    assertThat(right.elected("c")).isEqualTo("b");
    all.cutOff.clear();
    all.nodes.forEach(Node::exchangeAll);
    all.time.runFor(ROUND);
    assertThat(all.nodes).extracting(node -> node.elected("c")).containsOnly("b");
    assertThat(left.changes).extracting(HaTracker.Change::after).containsExactly("b");
  }

  @Test
  void anotherNodeWaitsForThePauseOfTheElectedReplica() {
    TestNodes all = two();
    Node here = all.nodes.get(0);
    Node there = all.nodes.get(1);
    there.samples("c", "a", verdict -> {});
    all.time.runFor(ROUND);
    there.tracker.failed(
        "t", "c", "a", Duration.ofSeconds(62), Duration.ZERO, there.loop.nanoTime());
    for (int second = 0; second < 100; second += 10) {
      here.samples("c", "b", verdict -> assertThat(verdict).isEqualTo(Verdict.DROP));
      all.time.runFor(Duration.ofSeconds(10));
    }
    assertThat(here.elected("c")).isEqualTo("a");
    assertThat(here.tracker.mustKeep("t", "c", here.arrival())).isTrue();
    here.samples("c", "b", verdict -> {});
    all.time.runFor(ROUND);
    assertThat(here.elected("c")).isEqualTo("b");
  }

  /** Else each restart of a daemon could elect another replica. */
  @Test
  void aReplicaWhoseNodeIsGoneGetsTheWholeTimeout() {
    TestNodes all = new TestNodes(2, 1, TestNodes.settings());
    Node here = all.nodes.get(0);
    Node there = all.nodes.get(1);
    all.time.runFor(Duration.ofSeconds(3));
    List<Verdict> verdicts = new ArrayList<>();
    for (int i = 0; i < 5; i++) {
      there.samples("c", "a", verdict -> {});
      here.samples("c", "b", verdicts::add);
      all.time.runFor(SCRAPE);
    }
    all.cutOff(there);
    for (int i = 0; i < 5; i++) {
      here.samples("c", "b", verdicts::add);
      all.time.runFor(SCRAPE);
    }
    assertThat(verdicts).hasSize(10).containsOnly(Verdict.DROP);
    all.time.runFor(SCRAPE);
    here.samples("c", "b", verdicts::add);
    all.time.runFor(SCRAPE);
    assertThat(verdicts).last().isEqualTo(Verdict.ACCEPT);
  }

  @Test
  void aReplicaWhoseSamplesAreRefusedIsReplaced() {
    TestNodes all = new TestNodes(1, 1, TestNodes.settings());
    Node node = all.nodes.get(0);
    List<Verdict> verdicts = new ArrayList<>();
    for (int i = 0; i < 8; i++) {
      node.samples("c", "a", verdict -> node.tracker.delivered("t", "c", "a", true, 0));
      all.time.runFor(SCRAPE);
      node.samples("c", "b", verdicts::add);
    }
    all.time.runFor(SCRAPE);
    assertThat(verdicts).startsWith(Verdict.DROP).endsWith(Verdict.ACCEPT);
  }

  @Test
  void nothingIsSentWhileTheElectedReplicaSendsHere() {
    TestNodes all = new TestNodes(2, 1, TestNodes.settings());
    Node node = all.nodes.get(0);
    node.samples("c", "a", verdict -> {});
    all.time.runFor(Duration.ofSeconds(3));
    int before = node.messages;
    for (int i = 0; i < 100; i++) {
      node.samples("c", "a", verdict -> assertThat(verdict).isEqualTo(Verdict.ACCEPT));
      node.samples("c", "b", verdict -> assertThat(verdict).isEqualTo(Verdict.DROP));
      all.time.runFor(SCRAPE);
    }
    assertThat(node.messages).isEqualTo(before);
  }

  @Test
  void operatorsElectAndForgetAndIdleClustersGo() {
    TestNodes all = new TestNodes(2, 1, TestNodes.settings());
    Node node = all.nodes.get(0);
    ClusterId id = new ClusterId("t", "c");
    List<Boolean> known = new ArrayList<>();
    node.enter(elections -> elections.elect(id, "b").thenAccept(known::add));
    node.samples("c", "a", verdict -> {});
    all.time.runFor(Duration.ofSeconds(3));
    node.enter(elections -> elections.elect(id, "b").thenAccept(known::add));
    all.time.runFor(ROUND);
    assertThat(all.nodes).extracting(one -> one.elected("c")).containsOnly("b");
    assertThat(node.tracker.clusters(0)).extracting(HaTracker.ClusterStatus::changes).contains(1L);
    node.enter(elections -> elections.forget(id).thenAccept(known::add));
    all.time.runFor(ROUND);
    assertThat(all.nodes).extracting(one -> one.elected("c")).containsOnly("");
    assertThat(known).containsExactly(false, true, true);

    node.samples("idle", "a", verdict -> {});
    for (int i = 0; i < 50; i++) {
      all.nodes.get(1).samples("busy", "a", verdict -> {});
      all.time.runFor(Duration.ofMinutes(1));
    }
    assertThat(all.nodes).extracting(one -> one.elected("idle")).containsOnly("");
    assertThat(all.nodes).extracting(one -> one.elected("busy")).containsOnly("a");
  }

  @Test
  void clustersAreLimitedForEachTenantAndInAll() {
    TestNodes all = new TestNodes(1, 1, new HaTracker.Settings(TestNodes.TIMEOUT, false, 2, 600));
    Node node = all.nodes.get(0);
    Map<String, Verdict> verdicts = new HashMap<>();
    for (String cluster : List.of("a", "b", "c")) {
      node.samples(cluster, "r", verdict -> verdicts.put(cluster, verdict));
    }
    all.time.runFor(Duration.ofSeconds(3));
    assertThat(verdicts.values())
        .containsExactlyInAnyOrder(Verdict.ACCEPT, Verdict.ACCEPT, Verdict.TOO_MANY_CLUSTERS);
    assertThat(node.tracker.check("u", "a", "r", node.arrival())).isEqualTo(Verdict.UNDECIDED);
    node.tracker.memory(600);
    assertThat(node.tracker.check("u", "a", "r", node.arrival()))
        .isEqualTo(Verdict.TOO_MANY_CLUSTERS);
  }

  /** Clusters that nobody meant to have, because a label differs between all servers. */
  @ParameterizedTest
  @CsvSource({"0, 2000000", "100, 1000000000"})
  @Tag("slow")
  void oneHundredThousandClustersDontTakeMoreThanAllowed(int perTenant, long memory) {
    TestNodes all =
        new TestNodes(1, 1, new HaTracker.Settings(TestNodes.TIMEOUT, false, perTenant, memory));
    Node node = all.nodes.get(0);
    Map<Verdict, Integer> verdicts = new EnumMap<>(Verdict.class);
    for (int i = 0; i < 100_000; i++) {
      node.samples("c-" + i, "r", verdict -> verdicts.merge(verdict, 1, Integer::sum));
      if (i % 1_000 == 999) {
        all.time.runFor(ROUND);
      }
    }
    int accepted = node.tracker.clusters(0).size();
    assertThat(verdicts)
        .containsOnly(
            Map.entry(Verdict.ACCEPT, accepted),
            Map.entry(Verdict.TOO_MANY_CLUSTERS, 100_000 - accepted));
    assertThat(node.memory()).isLessThan(memory + 50_000);
    assertThat(perTenant == 0 ? accepted > 5_000 : accepted == perTenant).isTrue();
  }

  /** As in Promscale: timestamps count, so late samples of the elected replica do no harm. */
  @Test
  void sampleTimesCanDecide() {
    TestNodes all =
        new TestNodes(1, 1, new HaTracker.Settings(TestNodes.TIMEOUT, true, 0, 1 << 20));
    Node node = all.nodes.get(0);
    node.samples("c", "a", verdict -> {});
    all.time.runFor(Duration.ofSeconds(3));
    long newest = all.time.now().toEpochMilli();
    long timeout = TestNodes.TIMEOUT.toMillis();
    HaTracker tracker = node.tracker;
    assertThat(tracker.check("t", "c", "a", new Arrival(0, newest - 9, newest)))
        .isEqualTo(Verdict.ACCEPT);
    assertThat(tracker.check("t", "c", "b", new Arrival(0, newest, newest + 2 * timeout)))
        .as("its earliest sample would overlap")
        .isEqualTo(Verdict.DROP);
    assertThat(tracker.check("t", "c", "b", new Arrival(0, newest + timeout, newest + timeout)))
        .isEqualTo(Verdict.UNDECIDED);
  }

  private static TestNodes two() {
    TestNodes all = new TestNodes(2, 1, TestNodes.settings());
    all.time.runFor(Duration.ofSeconds(3));
    for (int i = 0; i < 2; i++) { // both know that the other one takes part
      all.nodes.get(i).samples("first-" + i, "a", verdict -> {});
      all.time.runFor(ROUND);
    }
    return all;
  }

  @Test
  void anElectionDoesNotWaitForANodeThatIsGone() {
    TestNodes all = two();
    Node node = all.nodes.get(0);
    List<Verdict> verdicts = new ArrayList<>();
    all.loss = 1;
    node.samples("c", "a", verdicts::add);
    all.time.runFor(ROUND);
    assertThat(verdicts).isEmpty();
    all.cutOff(all.nodes.get(1));
    all.time.runFor(Duration.ofMillis(200));
    assertThat(verdicts).containsExactly(Verdict.ACCEPT);
  }

  @Test
  void afterAFailedWriteTheNextSamplesCauseAnotherElection() {
    TestNodes all = two();
    Node node = all.nodes.get(0);
    List<Verdict> verdicts = new ArrayList<>();
    node.store.fails = true;
    node.samples("c", "a", verdicts::add);
    all.time.runFor(ROUND);
    node.store.fails = false;
    node.samples("c", "a", verdicts::add);
    all.time.runFor(ROUND);
    assertThat(verdicts).containsExactly(Verdict.UNDECIDED, Verdict.ACCEPT);
  }

  @Test
  void aClusterIsNotRemovedWhileAnotherNodeMaySeeItsSamples() {
    TestNodes all = two();
    Node node = all.nodes.get(0);
    all.nodes.get(1).samples("c", "a", verdict -> {});
    all.time.runFor(ROUND);
    all.loss = 1;
    all.time.runFor(Duration.ofMinutes(50));
    assertThat(node.elected("c")).isEqualTo("a");
  }

  @Test
  void samplesThatWaitAreAnsweredWhenTheElectionsStop() {
    TestNodes all = two();
    Node node = all.nodes.get(0);
    List<Verdict> verdicts = new ArrayList<>();
    all.loss = 1;
    node.samples("c", "a", verdicts::add);
    all.time.runFor(ROUND);
    int watches = node.store.watches;
    node.enter(ReplicaElections::stop);
    assertThat(verdicts).containsExactly(Verdict.UNDECIDED);
    all.time.runFor(Duration.ofMinutes(10));
    assertThat(node.loop.waiting()).isZero();
    assertThat(node.receivers).isEmpty();
    assertThat(watches - node.store.watches).isEqualTo(ReplicaElections.KEYS);
  }

  @Test
  void aStandbyStaysOneAfterAllNodesHaveRestarted() {
    AtomicReference<ElectedReplicas> disk = new AtomicReference<>(ElectedReplicas.EMPTY);
    for (String firstToSend : List.of("b", "a")) {
      TestNodes all = new TestNodes(1, 1, TestNodes.settings());
      Node node = all.nodes.get(0);
      node.enter(elections -> elections.keep(disk.get(), now -> disk.set(now.get())));
      node.samples("c", firstToSend, verdict -> {});
      all.time.runFor(SCRAPE);
      assertThat(node.elected("c")).isEqualTo("b");
    }
  }

  /** The verdicts that samples get within {@code wait}. */
  private static List<Verdict> verdicts(
      TestNodes all, String cluster, String replica, Duration wait) {
    List<Verdict> verdicts = new ArrayList<>();
    all.nodes.get(0).samples(cluster, replica, verdicts::add);
    all.time.runFor(wait);
    return verdicts;
  }

  @Test
  void aPeerIsWaitedForOnlyOnceItHasAnsweredAndNotForever() {
    TestNodes all = new TestNodes(2, 1, TestNodes.settings());
    all.time.runFor(Duration.ofSeconds(3));
    all.loss = 1;
    assertThat(verdicts(all, "unanswered", "a", ROUND)).containsExactly(Verdict.ACCEPT);
    all.loss = 0;
    all.nodes.get(1).samples("answered", "a", verdict -> {});
    all.time.runFor(ROUND);

    all.loss = 1;
    List<Verdict> waiting = verdicts(all, "c", "a", SCRAPE);
    assertThat(waiting).isEmpty();
    all.time.runFor(SCRAPE);
    assertThat(waiting).containsExactly(Verdict.ACCEPT);
  }

  @Test
  void aNodeThatComesAndGoesDelaysAFailoverOnlyOnce() {
    TestNodes all = two();
    all.nodes.get(1).samples("c", "a", verdict -> {});
    for (int i = 0; i < 8; i++) {
      all.time.runFor(SCRAPE);
      all.cutOff(all.nodes.get(1));
      all.cutOff.clear();
    }
    assertThat(verdicts(all, "c", "b", ROUND)).containsExactly(Verdict.ACCEPT);
  }

  @Test
  void anElectionWhoseGossipWasLostIsLearnedFromTheAnswer() {
    TestNodes all = two();
    all.loss = 1;
    all.nodes.get(1).samples("c", "b", verdict -> {});
    all.time.runFor(Duration.ofSeconds(10));
    all.loss = 0;
    assertThat(verdicts(all, "c", "a", ROUND)).containsExactly(Verdict.DROP);
  }

  @Test
  void memoryThatTheStoreNoLongerNeedsCanBeUsedAgain() {
    TestNodes all = two();
    all.nodes.get(0).tracker.memory(TestNodes.settings().memory());
    assertThat(verdicts(all, "c", "a", Duration.ofMinutes(10)))
        .containsExactly(Verdict.TOO_MANY_CLUSTERS);
    assertThat(verdicts(all, "c", "a", ROUND)).containsExactly(Verdict.ACCEPT);
  }

  @Test
  void aNodeThatFindsNoPeerElectsAloneAfterAWhile() {
    TestNodes all = new TestNodes(1, 1, TestNodes.settings());
    Node node = all.nodes.get(0);
    node.samples("c", "a", verdict -> {});
    assertThat(all.time.runUntil(SCRAPE, () -> node.elected("c").equals("a")))
        .isBetween(TestNodes.ALONE_AFTER, TestNodes.ALONE_AFTER.plus(ROUND));
  }
}
