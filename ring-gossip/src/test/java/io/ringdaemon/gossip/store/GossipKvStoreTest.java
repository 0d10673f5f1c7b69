package io.ringdaemon.gossip.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.Sample;
import io.ringdaemon.gossip.mesh.PeerState;
import io.ringdaemon.gossip.replica.Message;
import io.ringdaemon.gossip.wire.MessageCodec;
import io.ringdaemon.kv.Quota;
import io.ringdaemon.model.ApplicationRingCodec;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.model.RingDesc;
import io.ringdaemon.node.NodeLife;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Gossip stores over a simulated mesh. */
class GossipKvStoreTest {
  private static final Duration SOON = Duration.ofSeconds(20);

  private static GossipNet started(long seed, boolean zones, List<String> names) {
    GossipNet net = new GossipNet(seed, zones);
    names.forEach(name -> net.new Node(name).beat(16, InstanceState.ACTIVE));
    net.time.runUntil(Duration.ofMinutes(1), () -> net.allSee(InstanceState.ACTIVE));
    return net;
  }

  private static List<String> zoned(int each) {
    return List.of("a", "b", "c").stream()
        .flatMap(zone -> IntStream.range(0, each).mapToObj(i -> zone + "-" + i))
        .toList();
  }

  /** Bytes of a change of everybody's state, until all know, and of those how many left a zone. */
  private static long[] cost(GossipNet net) {
    net.runFor(Duration.ofSeconds(30));
    net.mesh.bytes = 0;
    net.mesh.bytesAbroad = 0;
    for (GossipNet.Node node : net.nodes) {
      node.beat(16, InstanceState.LEAVING);
      net.runFor(Duration.ofMillis(500));
    }
    net.time.runUntil(SOON, () -> net.allSee(InstanceState.LEAVING));
    net.runFor(Duration.ofSeconds(3));
    return new long[] {net.mesh.bytes, net.mesh.bytesAbroad};
  }

  static LongStream seeds() {
    return Sample.seeds(1, 5);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  @Tag("slow")
  void zoneAwareGossipReachesAllNodesWithLessCrossZoneTraffic(long seed) {
    long[] everywhere = cost(started(seed, false, zoned(10)));
    long[] byZones = cost(started(seed, true, zoned(10)));
    assertThat(byZones[1]).as("across zones").isLessThan(everywhere[1] / 3);
    assertThat(byZones[0]).as("in all").isLessThan(everywhere[0] * 3 / 2);
  }

  @Test
  void deadBridgesAreReplaced() {
    GossipNet net = started(4, true, zoned(4));
    for (String name : List.of("b-0", "b-1")) {
      GossipNet.Node bridge = node(net, name);
      bridge.loop.kill();
      var _ = bridge.end.stop();
      net.nodes.remove(bridge);
    }
    net.runFor(Duration.ofSeconds(10));
    node(net, "a-3").beat(16, InstanceState.LEAVING);
    net.time.runUntil(SOON, () -> leaving(net, "b-3", "a-3") && leaving(net, "b-2", "a-3"));
  }

  @Test
  @Tag("slow")
  void aRingAtItsLimitOfTombstonesCausesLittleMoreTrafficThanOneBelowIt() {
    int limit = Quota.APPLICATIONS.maxTombstones();

    assertThat(bytesWhileProcessesLeave(limit + 100))
        .isLessThan(bytesWhileProcessesLeave(limit / 2) * 3 / 2);
  }

  /** Ten processes leave in each second, for two minutes. */
  private static long bytesWhileProcessesLeave(int earlierTombstones) {
    GossipNet net = started(6, false, List.of("a", "b", "c"));
    long now = net.time.now().getEpochSecond();
    var earlier =
        IntStream.range(0, earlierTombstones)
            .mapToObj(i -> InstanceDesc.tombstone("earlier-" + i, now - 100 - i / 10))
            .toList();
    net.nodes.forEach(node -> write(node, earlier));
    net.runFor(Duration.ofMinutes(1));

    net.mesh.bytes = 0;
    for (int i = 0; i < 1_200; i++) {
      long second = net.time.now().getEpochSecond();
      write(net.nodes.get(i % 3), List.of(InstanceDesc.tombstone("later-" + i, second)));
      net.runFor(Duration.ofMillis(100));
    }
    return net.mesh.bytes;
  }

  private static void write(GossipNet.Node node, List<InstanceDesc> entries) {
    node.loop.execute(() ->
        node.store.cas(
            ApplicationRingCodec.key("pods"), ring -> ring.merge(RingDesc.of(entries)).value()));
  }

  @Test
  void aStoppedStoreHasNoTimers() {
    GossipNet net = started(5, false, zoned(1));
    GossipNet.Node stopped = node(net, "a-0");
    stopped.beat(16, InstanceState.LEAVING);
    stopped.loop.execute(stopped.store::stop);
    net.runFor(Duration.ofMinutes(5));
    assertThat(stopped.loop.waiting()).isZero();
  }

  @Test
  void drainingWaitsForChangesThatNeedSeveralRounds() {
    GossipNet net = started(5, false, List.of("a", "b"));
    GossipNet.Node leaving = node(net, "a");
    long now = net.time.now().getEpochSecond();
    var entries = IntStream.range(0, 500).mapToObj(i -> InstanceDesc.of("i" + i, "i:80", ""));
    RingDesc many = RingDesc.of(entries.map(entry -> entry.withTimestamp(now, 1)).toList());
    leaving.loop.execute(() ->
        leaving
            .store
            .cas(GossipNet.RING, ring -> ring.merge(many).value())
            .thenCompose(done -> leaving.store.drained())
            .thenRun(leaving.end::stop));
    net.time.runUntil(SOON, () -> node(net, "b").end.peers().get(0).state() == PeerState.DEAD);
    assertThat(net.equal()).isTrue();
  }

  private static GossipNet.Node node(GossipNet net, String name) {
    return net.nodes.stream().filter(node -> node.name.equals(name)).findFirst().orElseThrow();
  }

  private static boolean leaving(GossipNet net, String seenBy, String instance) {
    return node(net, seenBy)
        .ring()
        .instance(instance)
        .filter(one -> one.state() == InstanceState.LEAVING)
        .isPresent();
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void replicasConvergeSoonAfterALongPartition(long seed) {
    GossipNet net = started(seed, false, zoned(4));
    net.mesh.linked = (a, b) -> (a.compareTo("b-2") < 0) == (b.compareTo("b-2") < 0);
    for (int minute = 0; minute < 10; minute++) {
      net.runFor(Duration.ofMinutes(1));
      net.nodes.forEach(one ->
          one.beat(16, one.name.endsWith("3") ? InstanceState.LEAVING : InstanceState.ACTIVE));
    }
    forget(net, "a-0", "b-2");
    forget(net, "c-0", "a-1");
    net.runFor(Duration.ofSeconds(10));
    net.mesh.linked = (a, b) -> true;
    net.time.runUntil(SOON, net::equal);
    RingDesc ring = net.nodes.get(0).ring();
    assertThat(ring.tombstones()).isEqualTo(2);
    assertThat(ring.instances()).hasSize(10);
  }

  private static void forget(GossipNet net, String by, String id) {
    GossipNet.Node node = node(net, by);
    node.loop.execute(() -> {
      var _ = node.store.cas(GossipNet.RING, ring -> ring.without(id));
    });
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void lostUpdatesAreRepairedWithinSeconds(long seed) {
    GossipNet net = started(seed, false, zoned(7));
    net.mesh.loss = 0.4;
    List<Duration> took = new ArrayList<>();
    for (GossipNet.Node node : net.nodes) {
      node.beat(16, InstanceState.LEAVING);
      took.add(
          net.time.runUntil(
              SOON,
              () -> net.nodes.stream().allMatch(other -> leaving(net, other.name, node.name))));
    }
    assertThat(took).allSatisfy(one -> assertThat(one).isLessThan(Duration.ofSeconds(15)));
  }

  /** The periodic round has a random phase. With this seed it doesn't come in the first 35 ms. */
  @Test
  void afterEachQuietTimeAChangeIsSentAtOnceAndThenRepeated() {
    GossipNet net = started(2, false, zoned(5));
    GossipNet.Node node = node(net, "a-0");
    for (int i = 0; i < 3; i++) {
      net.runFor(Duration.ofMinutes(1));
      node.beat(16, InstanceState.ACTIVE);
      net.runFor(Duration.ofMillis(35));
      assertThat(net.nodes).filteredOn(one -> one.ring().equals(node.ring())).hasSizeGreaterThan(3);
      assertThat(node.store.queued()).isPositive();
      net.runFor(Duration.ofSeconds(2));
      assertThat(node.store.queued()).isZero();
    }
  }

  /** Nodes compare often for half a minute after a change, and then every half minute. */
  @ParameterizedTest
  @CsvSource({"5, 2", "60, 40"})
  void aChangeWhoseBroadcastsWereAllLostArrivesLater(int lossSeconds, int repairSeconds) {
    GossipNet net = started(1, false, List.of("a-0", "a-1"));
    for (int i = 0; i < 5; i++) {
      net.runFor(Duration.ofMinutes(1));
      net.mesh.loss = 1;
      node(net, "a-0").beat(16, InstanceState.ACTIVE);
      net.runFor(Duration.ofSeconds(lossSeconds));
      assertThat(net.equal()).isFalse();
      net.mesh.loss = 0;
      net.time.runUntil(Duration.ofSeconds(repairSeconds), net::equal);
    }
  }

  @Test
  void theFirstExchangeIsRepeatedUntilItSucceeds() {
    GossipNet net = new GossipNet(1, false);
    net.mesh.loss = 1;
    List<GossipNet.Node> nodes = List.of(net.new Node("a"), net.new Node("b"));
    CompletableFuture<Void> contact = nodes.get(0).store.firstContact().toCompletableFuture();
    net.runFor(Duration.ofSeconds(40));
    assertThat(contact).isNotDone();
    net.mesh.loss = 0;
    net.time.runUntil(Duration.ofSeconds(2), contact::isDone);
  }

  @Test
  void aSlowWatcherSkipsChangesButAlwaysGetsTheLast() {
    GossipNet net = started(1, false, List.of("a-0", "a-1"));
    GossipNet.Node slow = node(net, "a-1");
    List<RingDesc> seen = new ArrayList<>();
    Consumer<RingDesc> watcher =
        ring -> {
          seen.add(ring);
          slow.loop.work(Duration.ofMillis(200));
        };
    slow.loop.enter(() -> slow.store.watch(GossipNet.RING, watcher));
    for (int burst = 0; burst < 3; burst++) {
      seen.clear();
      for (int i = 0; i < 5; i++) {
        node(net, "a-0").beat(16, InstanceState.ACTIVE);
        net.runFor(Duration.ofMillis(150));
      }
      net.runFor(Duration.ofSeconds(5));
      assertThat(seen).hasSizeLessThan(5).endsWith(node(net, "a-0").ring());
    }
  }

  @Test
  void tombstonesArePurgedAfterTheirRetentionPeriod() {
    GossipNet net = started(1, false, List.of("a-0"));
    GossipNet.Node node = node(net, "a-0");
    forget(net, "a-0", "a-0");
    net.runFor(Duration.ofMinutes(5));
    assertThat(node.ring().tombstones()).isOne();
    node.loop.freeze(GossipConfig.DEFAULTS.tombstoneRetention());
    net.runFor(GossipConfig.DEFAULTS.tombstoneRetention().plusMinutes(2));
    assertThat(node.store.keyValues()).isEmpty();
  }

  @Test
  void aDeletedKeyIsDeletedOnAllNodesAlsoAfterAPartition() {
    GossipNet net = started(6, false, zoned(2));
    net.mesh.linked = (a, b) -> a.equals("c-1") == b.equals("c-1");
    net.runFor(Duration.ofSeconds(10));
    GossipNet.Node first = net.nodes.get(0);
    first.loop.execute(() -> {
      var _ = first.store.delete(GossipNet.RING);
    });
    net.runFor(Duration.ofSeconds(10));
    assertThat(node(net, "c-0").ring()).isEqualTo(RingDesc.EMPTY);
    assertThat(node(net, "c-1").ring()).isNotEqualTo(RingDesc.EMPTY);
    net.mesh.linked = (a, b) -> true;
    net.time.runUntil(SOON, () -> node(net, "c-1").ring().equals(RingDesc.EMPTY));
    net.runFor(Duration.ofMinutes(2));
    assertThat(net.nodes).allSatisfy(one -> assertThat(one.ring()).isEqualTo(RingDesc.EMPTY));
  }

  @Test
  void theDelayOfChangesIsMeasuredEvenIfClocksDiffer() {
    GossipNet net = started(7, false, zoned(3));
    net.nodes.get(1).loop.skew(Duration.ofHours(1));
    net.nodes.get(2).loop.skew(Duration.ofHours(-1));
    for (int i = 0; i < 30; i++) {
      net.nodes.get(i % net.nodes.size()).beat(16, InstanceState.ACTIVE);
      net.runFor(Duration.ofSeconds(10));
    }
    for (GossipNet.Node node : net.nodes) {
      assertThat(node.store.delay().count()).isBetween(10L, 60L);
      assertThat(node.store.delay().p50()).isBetween(0.005, 0.2);
      assertThat(node.store.delay().max()).isLessThan(3);
    }
  }

  /** Otherwise a few strangers could keep every node from leading, even after they have gone. */
  @Test
  void onlyTheClocksOfMembersCount() {
    GossipNet net = started(9, false, List.of("a-0", "a-1"));
    GossipNet.Node node = node(net, "a-0");
    NodeLife member = node(net, "a-1").end.self().id();
    byte[] ahead =
        new MessageCodec(List.of())
            .encode(new Message.Root(1), net.time.now().plus(Duration.ofDays(3)));
    node.loop.execute(() -> {
      for (int i = 0; i < 9; i++) {
        node.store.received(new NodeLife("stranger-" + i, 1), ahead);
      }
      node.store.received(new NodeLife("a-1", member.life() + 1), ahead);
    });
    net.runFor(Duration.ofMillis(1));
    assertThat(node.store.clockTrouble()).isEmpty();
    assertThat(node.store.liveness().clockAhead("a-1").orElse(0)).isLessThan(5);
    net.mesh.linked = (a, b) -> false; // noticed after up to 3 s
    net.runFor(Duration.ofMillis(50));
    node.loop.execute(() -> node.store.received(member, ahead));
    net.runFor(Duration.ofMillis(1));
    assertThat(node.store.liveness().clockAhead("a-1").orElseThrow()).isGreaterThan(86_400);
    assertThat(node.store.clockTrouble()).as("the member's clock has jumped").isEmpty();
    net.runFor(Duration.ofSeconds(4));
    assertThat(node.store.liveness().clockAhead("a-1")).as("the member has gone").isEmpty();
  }

  @Test
  void theHistoryShowsMessagesAndTheKeysTheyChanged() {
    GossipNet net = started(8, false, List.of("a-0", "a-1"));
    node(net, "a-0").beat(16, InstanceState.LEAVING);
    net.runFor(Duration.ofMillis(300));
    Optional<MessageHistory.Entry> news =
        node(net, "a-1").store.history().newest().stream()
            .filter(noted -> !noted.sent() && noted.changed().contains("collectors/ring"))
            .findFirst();
    assertThat(news).isPresent();
    assertThat(news.get().peer().name()).isEqualTo("a-0");
    net.runFor(Duration.ofMinutes(10));
    assertThat(node(net, "a-1").store.history().newest()).hasSizeLessThanOrEqualTo(200);
  }
}
