package io.ringdaemon.gossip.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.Sample;
import io.ringdaemon.election.LeaderRecord;
import io.ringdaemon.election.LeaderRecordCodec;
import io.ringdaemon.gossip.replica.Directive.Contacted;
import io.ringdaemon.gossip.replica.Directive.Send;
import io.ringdaemon.gossip.replica.Message.Gone;
import io.ringdaemon.gossip.replica.Message.Summary;
import io.ringdaemon.gossip.replica.Replica.EventTime;
import io.ringdaemon.gossip.wire.MessageCodec;
import io.ringdaemon.kv.Key;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.model.RingCodec;
import io.ringdaemon.model.RingDesc;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.token.Tokens;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Replicas that compare what they hold, every message as bytes. */
class AntiEntropyTest {
  private static final Instant NOW = Instant.ofEpochSecond(100_000);
  private static final Key<RingDesc> RING = new Key<>("ring", RingCodec.INSTANCE);
  private static final Key<LeaderRecord> LEADER =
      new Key<>("ring/leader", LeaderRecordCodec.INSTANCE);

  private final Net net = new Net();

  static LongStream seeds() {
    String replay = System.getProperty("seed");
    return replay == null ? Sample.seeds(0, 100) : LongStream.of(Long.parseLong(replay));
  }

  /** Replicas and what is on its way between them. */
  static final class Net {
    @SuppressWarnings("ArrayRecordComponent") // never compared
    record Envelope(NodeLife from, NodeLife to, byte[] bytes) {}

    final MessageCodec codec =
        new MessageCodec(List.of(RingCodec.INSTANCE, LeaderRecordCodec.INSTANCE));
    final Map<NodeLife, Replica> replicas = new TreeMap<>();
    final Deque<Envelope> envelopes = new ArrayDeque<>();
    final Map<String, Integer> bytes = new HashMap<>();
    final List<NodeLife> contacted = new ArrayList<>();
    final Map<NodeLife, List<Gone>> gone = new HashMap<>();
    final List<Summary> answers = new ArrayList<>();
    Instant now = NOW;
    long nanos = 1;

    Replica add(String name) {
      Replica replica =
          new Replica(
              new Replica.Retention(Duration.ofHours(10), 100),
              List.of(RingCodec.INSTANCE, LeaderRecordCodec.INSTANCE),
              () -> new GoneProcesses(gone.getOrDefault(peer(name), List.of()), nanos));
      replicas.put(peer(name), replica);
      return replica;
    }

    static NodeLife peer(String name) {
      return new NodeLife(name, 1);
    }

    void execute(NodeLife by, List<Directive> todo) {
      for (Directive directive : todo) {
        if (directive instanceof Send send) {
          byte[] encoded = codec.encode(send.message(), now);
          bytes.merge(send.message().kind(), encoded.length, Integer::sum);
          envelopes.add(new Envelope(by, send.to(), encoded));
        } else if (directive instanceof Contacted) {
          contacted.add(by);
        }
      }
    }

    void deliver(Envelope envelope) {
      Message message = codec.decode(envelope.bytes);
      if (message instanceof Summary summary && summary.answer()) {
        answers.add(summary);
      }
      execute(
          envelope.to,
          replicas.get(envelope.to).onMessage(envelope.from, message, new EventTime(now, nanos)));
    }

    /** Everything arrives, in order. */
    void settle() {
      settle(envelope -> true);
    }

    void settle(Predicate<Envelope> arrives) {
      for (int i = 0; !envelopes.isEmpty(); i++) {
        assertThat(i).as("messages of one comparison").isLessThan(10_000);
        Envelope envelope = envelopes.poll();
        if (arrives.test(envelope)) {
          deliver(envelope);
        }
      }
    }

    void exchange(String from, String to) {
      execute(peer(from), replicas.get(peer(from)).exchange(peer(to), nanos));
    }

    void compare(String from, String to) {
      execute(peer(from), replicas.get(peer(from)).compare(peer(to)));
    }

    void later(Duration time) {
      now = now.plus(time);
      nanos += time.toNanos();
    }

    int total() {
      return bytes.values().stream().mapToInt(Integer::intValue).sum();
    }
  }

  private static InstanceDesc entry(int i, int tokens, long timestamp) {
    return InstanceDesc.of("instance-%04d".formatted(i), "10.0.0.1:9095", "zone-" + i % 3)
        .withState(InstanceState.ACTIVE)
        .withTokens(Tokens.ofInts(new SplittableRandom(i).ints(tokens)))
        .withTimestamp(timestamp, 1);
  }

  private static void put(Replica replica, InstanceDesc entry) {
    replica.onLocalUpdate(RING, replica.get(RING).with(entry), NOW);
  }

  private static void fill(Replica replica, int instances, int tokens) {
    List<InstanceDesc> entries = new ArrayList<>();
    for (int i = 0; i < instances; i++) {
      entries.add(entry(i, tokens, 1_000));
    }
    replica.onLocalUpdate(RING, RingDesc.of(entries), NOW);
  }

  private void assertEqual(Replica one, Replica other) {
    assertThat(other.get(RING)).isEqualTo(one.get(RING));
    assertThat(other.get(LEADER)).isEqualTo(one.get(LEADER));
  }

  @Test
  void equalReplicasDoNotAnswerARootAndSendLittleInAnExchange() {
    fill(net.add("a"), 100, 8);
    fill(net.add("b"), 100, 8);
    net.compare("a", "b");
    net.settle();
    assertThat(net.bytes.keySet()).containsExactly("root");
    assertThat(net.total()).isLessThan(20);
    net.exchange("a", "b");
    net.settle();
    assertThat(net.bytes.keySet()).containsExactlyInAnyOrder("root", "summary");
    assertThat(net.total()).isLessThan(160);
    assertThat(net.contacted).containsExactly(Net.peer("a"));
  }

  @Test
  void aNewNodeFetchesEveryEntryOnceFromThreePeersAndDoesNotBroadcastIt() {
    for (String name : List.of("b", "c", "d")) {
      fill(net.add(name), 300, 64);
    }
    Replica a = net.add("a");
    for (String name : List.of("b", "c", "d")) {
      net.exchange("a", name);
      net.exchange(name, "a");
    }
    net.settle();
    assertEqual(net.replicas.get(Net.peer("b")), a);
    assertThat(net.contacted).contains(Net.peer("a"));
    int whole = RingCodec.INSTANCE.encode(a.get(RING)).length;
    assertThat(net.bytes.get("updates")).isBetween(whole / 2, whole * 5 / 4);
    assertThat(a.queued()).isZero();
  }

  @Test
  void contactedFollowsTheLastNewerEntryOfThePeer() {
    fill(net.add("b"), 300, 64);
    Replica a = net.add("a");
    net.exchange("a", "b");
    while (!net.envelopes.isEmpty()) {
      assertThat(net.contacted).isEmpty();
      net.deliver(net.envelopes.poll());
    }
    assertThat(net.contacted).containsExactly(Net.peer("a"));
    assertThat(a.get(RING).content()).hasSize(300);
  }

  @Test
  void contactedAlsoFollowsWithEmptyPeersAndPeersWithFewerEntries() {
    Replica b = net.add("b");
    fill(net.add("a"), 30, 4);
    net.exchange("a", "b");
    net.settle();
    assertThat(net.contacted).containsExactly(Net.peer("a"));
    assertThat(b.get(RING).content()).hasSize(30);

    net.add("c");
    net.add("d");
    net.exchange("c", "d");
    net.settle();
    assertThat(net.contacted).contains(Net.peer("c"));
  }

  @Test
  void oneDifferentEntryInAThousandCausesLittleTraffic() {
    Replica a = net.add("a");
    Replica b = net.add("b");
    fill(a, 1_000, 16);
    fill(b, 1_000, 16);
    put(b, entry(500, 16, 2_000).withState(InstanceState.LEAVING));
    net.compare("a", "b");
    net.settle();
    assertEqual(a, b);
    assertThat(net.total()).isLessThan(3_000);
  }

  /** With so many changes that each bucket has some. */
  @Test
  void everyBucketOfALargeRingIsCompared() {
    Replica a = net.add("a");
    Replica b = net.add("b");
    fill(a, 2_000, 4);
    fill(b, 2_000, 4);
    RingDesc changed = b.get(RING);
    for (int i = 0; i < 2_000; i += 2) {
      changed = changed.with(entry(i, 4, 2_000).withState(InstanceState.LEAVING));
    }
    b.onLocalUpdate(RING, changed, NOW);
    for (int i = 0; i < 3; i++) {
      net.later(Duration.ofSeconds(30)); // no longer among what changed lately
      net.exchange("a", "b");
      net.settle();
    }
    assertEqual(a, b);
    assertThat(net.bytes).containsKey("buckets");
  }

  @Test
  void unansweredExchangesAreDropped() {
    Exchanges exchanges = new Exchanges();
    NodeLife peer = new NodeLife("silent", 1);
    for (int i = 1; i <= 100; i++) {
      assertThat(exchanges.start(peer, i)).isEqualTo(i);
    }
    assertThat(exchanges.onSummary(36, peer, List.of(), 100)).isNegative();
    assertThat(exchanges.onSummary(37, peer, List.of(), 100)).isEqualTo(63);
  }

  /** An instance that changes twice within a second dates both entries alike. */
  @Test
  void entriesThatDifferOnlyInTheirSequenceConverge() {
    for (String asked : List.of("a", "b")) {
      Net one = new Net();
      Replica a = one.add("a");
      Replica b = one.add("b");
      fill(a, 100, 16);
      fill(b, 100, 16);
      for (int i = 0; i < 20; i++) {
        put(a, entry(i, 16, 1_000).withTimestamp(1_000, 2));
      }
      one.later(Duration.ofMinutes(1)); // no longer among the latest changes
      one.compare(asked.equals("a") ? "b" : "a", asked);
      one.settle();
      assertEqual(a, b);
    }
  }

  /** Who forgot an instance and who missed that must date its next entry alike. */
  @Test
  void entriesThatDifferOnlyInTheirTimestampsConverge() {
    Replica a = net.add("a");
    Replica b = net.add("b");
    fill(a, 100, 16);
    fill(b, 100, 16);
    put(a, entry(7, 16, 2_000));
    net.compare("b", "a");
    net.settle();
    assertEqual(a, b);
    assertThat(b.get(RING).entries().get(7).timestamp()).isEqualTo(2_000);
  }

  @Test
  void tombstonesAndDeletedKeysAreExchangedAfterAPartition() {
    Replica a = net.add("a");
    Replica b = net.add("b");
    fill(a, 100, 4);
    fill(b, 100, 4);
    a.onLocalUpdate(RING, a.get(RING).without("instance-0007"), NOW);
    net.compare("b", "a");
    net.settle();
    assertEqual(a, b);
    assertThat(b.get(RING).instance("instance-0007")).isEmpty();

    a.onLocalDelete(RING, NOW);
    put(b, entry(3, 4, 5_000));
    net.later(Duration.ofHours(9));
    net.compare("b", "a");
    net.settle();
    assertThat(a.get(RING)).isEqualTo(RingDesc.EMPTY);
    assertThat(b.get(RING)).isEqualTo(RingDesc.EMPTY);
    put(b, entry(3, 4, 6_000));
    net.compare("b", "a");
    net.settle();
    assertThat(a.get(RING).content()).containsExactly("instance-0003");
  }

  /** Else an entry dated between the two would be removed here and alive there. */
  @Test
  void theLaterOfTwoTombstonesWinsOnAllNodes() {
    Replica a = net.add("a");
    Replica b = net.add("b");
    fill(a, 100, 4);
    fill(b, 100, 4);
    a.onLocalUpdate(RING, a.get(RING).without("instance-0007"), NOW);
    b.onLocalUpdate(RING, b.get(RING).without("instance-0007"), NOW.plusSeconds(50));
    net.compare("a", "b");
    net.settle();
    assertEqual(a, b);
  }

  @Test
  void aDeletedKeyIsSentToNodesThatNeverHadIt() {
    Replica a = net.add("a");
    Replica b = net.add("b");
    fill(a, 10, 4);
    a.onLocalDelete(RING, NOW);
    net.exchange("a", "b");
    net.settle();
    assertThat(b.keyValues()).hasSize(1);
    net.bytes.clear();
    net.compare("a", "b");
    net.settle();
    assertThat(net.bytes.keySet()).containsExactly("root");
  }

  @Test
  void goneProcessesAreSentOnceAndAgainOnlyAfterAChange() {
    net.add("a");
    net.add("b");
    net.gone.put(Net.peer("b"), List.of(new Gone("x", 7, true, 5)));
    for (int i = 0; i < 2; i++) {
      net.exchange("a", "b");
      net.settle();
    }
    net.gone.put(Net.peer("b"), List.of(new Gone("x", 7, true, 9), new Gone("y", 8, false, 5)));
    net.exchange("a", "b");
    net.settle();
    assertThat(net.answers.stream().map(answer -> answer.gone().size())).containsExactly(1, 0, 2);
  }

  @Test
  void goneProcessesAreNotSentToPeersThatKnowTheSame() {
    net.add("a");
    net.add("b");
    net.gone.put(Net.peer("a"), List.of(new Gone("x", 7, true, 5), new Gone("y", 8, false, 5)));
    net.gone.put(Net.peer("b"), List.of(new Gone("y", 8, false, 9), new Gone("x", 7, true, 1)));
    net.exchange("a", "b");
    net.settle();
    assertThat(net.answers).hasSize(1).allMatch(answer -> answer.gone().isEmpty());
  }

  @Test
  void answersToSmallRequestsAreLimited() {
    Replica a = net.add("a");
    net.add("b");
    fill(a, 1_000, 512);
    List<String> ids = a.get(RING).content();
    for (int i = 0; i < 50; i++) {
      net.execute(
          Net.peer("a"),
          a.onMessage(
              Net.peer("b"), new Message.EntryRequest("ring", ids), new EventTime(NOW, net.nanos)));
    }
    assertThat(net.total()).isLessThanOrEqualTo((int) AnswerLimit.BYTES_PER_SECOND);
    assertThat(a.withheldAnswers()).isPositive();
    net.envelopes.clear();
    net.later(Duration.ofSeconds(1));
    net.execute(
        Net.peer("a"),
        a.onMessage(
            Net.peer("b"),
            new Message.EntryRequest("ring", ids.subList(0, 10)),
            new EventTime(NOW, net.nanos)));
    assertThat(net.envelopes).isNotEmpty();
  }

  /**
   * Random changes on three replicas, comparisons whose messages get lost, doubled and mixed up.
   */
  @ParameterizedTest
  @MethodSource("seeds")
  @Tag("slow")
  void replicasConvergeWithLostReorderedAndDuplicatedMessages(long seed) {
    SplittableRandom chance = new SplittableRandom(seed);
    List<String> names = List.of("a", "b", "c");
    names.forEach(net::add);
    int instances = chance.nextInt(4) == 0 ? 200 : 12;
    for (int round = 0; round < 60; round++) {
      for (int i = chance.nextInt(8); i > 0; i--) {
        change(net.replicas.get(Net.peer(names.get(chance.nextInt(3)))), instances, chance);
      }
      int from = chance.nextInt(3);
      String to = names.get((from + 1 + chance.nextInt(2)) % 3);
      if (chance.nextBoolean()) {
        net.compare(names.get(from), to);
      } else {
        net.exchange(names.get(from), to);
      }
      List<Net.Envelope> mixed = new ArrayList<>(net.envelopes);
      Collections.shuffle(mixed, new Random(chance.nextLong()));
      net.envelopes.clear();
      for (Net.Envelope envelope : mixed) {
        if (chance.nextInt(10) > 2) {
          net.deliver(envelope);
        }
        if (chance.nextInt(10) == 0) {
          net.envelopes.add(envelope);
        }
      }
      net.later(Duration.ofMillis(chance.nextInt(2_000)));
    }
    net.envelopes.clear();
    for (int i = 0; i < 4; i++) {
      net.later(Duration.ofSeconds(2));
      for (String one : names) {
        for (String other : names) {
          if (!one.equals(other)) {
            net.exchange(one, other);
            net.settle();
          }
        }
      }
    }
    Replica first = net.replicas.get(Net.peer("a"));
    net.replicas.values().forEach(other -> assertEqual(first, other));
    net.bytes.clear();
    net.exchange("a", "b");
    net.settle();
    assertThat(net.bytes.keySet()).as("nothing is left to say").containsExactly("summary");
  }

  private void change(Replica replica, int instances, SplittableRandom chance) {
    RingDesc ring = replica.get(RING);
    int i = chance.nextInt(instances);
    String id = "instance-%04d".formatted(i);
    long timestamp = ring.timestampFor(id, net.now);
    switch (chance.nextInt(20)) {
      case 0 -> replica.onLocalDelete(RING, net.now);
      case 1, 2, 3 -> replica.onLocalUpdate(RING, ring.without(id), net.now);
      case 4 ->
          replica.onLocalUpdate(
              LEADER,
              new LeaderRecord(
                  replica.get(LEADER).claim(),
                  new TreeMap<>(),
                  chance.nextLong(1, 1_000),
                  LeaderRecord.Ended.NOTHING),
              net.now);
      case 5, 6, 7, 8, 9 ->
          ring.instance(id)
              .ifPresent(held ->
                  replica.onLocalUpdate(
                      RING, ring.with(held.withTimestamp(timestamp, chance.nextInt(5))), net.now));
      default ->
          replica.onLocalUpdate(
              RING,
              ring.with(
                  entry(i, 1 + chance.nextInt(3), timestamp)
                      .withState(
                          chance.nextBoolean() ? InstanceState.ACTIVE : InstanceState.LEAVING)),
              net.now);
    }
  }

  /** Whatever a peer says, a replica holds what it held and answers within its limits. */
  @Test
  @Tag("slow")
  void wrongDigestsDoNoHarm() {
    SplittableRandom chance = new SplittableRandom(5);
    Replica a = net.add("a");
    Replica b = net.add("b");
    fill(a, 200, 4);
    fill(b, 180, 4);
    put(b, entry(3, 4, 7_000));
    List<byte[]> seen = new ArrayList<>();
    net.exchange("a", "b");
    net.exchange("b", "a");
    net.settle(envelope -> {
      seen.add(envelope.bytes());
      return true;
    });
    RingDesc before = a.get(RING);
    int answered = 0;
    for (int i = 0; i < 20_000; i++) {
      byte[] bytes = seen.get(i % seen.size()).clone();
      int cut = chance.nextInt(4) == 0 ? chance.nextInt(bytes.length) : bytes.length;
      bytes = java.util.Arrays.copyOf(bytes, cut);
      for (int j = chance.nextInt(4); j > 0 && cut > 0; j--) {
        bytes[chance.nextInt(cut)] = (byte) chance.nextInt();
      }
      net.later(Duration.ofMillis(50));
      try {
        Message message = net.codec.decode(bytes);
        if (!(message instanceof Message.Updates)) {
          answered += a.onMessage(Net.peer("b"), message, new EventTime(net.now, net.nanos)).size();
        }
      } catch (io.ringdaemon.kv.MalformedValueException refused) {
        answered += 0;
      }
    }
    assertThat(answered).isPositive();
    assertThat(a.get(RING).content()).isEqualTo(before.content());
    assertThat(a.keyValues()).hasSize(1);
  }

  /** The foreign one's date is later than any removal can be. */
  @Test
  void aTombstoneForAnInstanceWithAWrongClockReachesAllNodes() {
    for (String name : List.of("a", "b")) {
      RingDesc ring = RingDesc.of(List.of(entry(1, 4, 1L << 53)));
      net.add(name)
          .onMessage(
              Net.peer("c"),
              new Message.Updates(List.of(new Update<>(RING, ring))),
              new EventTime(net.now, net.nanos));
    }
    Replica a = net.replicas.get(Net.peer("a"));
    Replica b = net.replicas.get(Net.peer("b"));
    assertThat(b.get(RING).instances()).hasSize(1);
    a.onLocalUpdate(RING, RingDesc.EMPTY, net.now);
    net.exchange("b", "a");
    net.settle();
    assertThat(b.get(RING)).isEqualTo(a.get(RING));
    assertThat(b.get(RING).instances()).isEmpty();
  }
}
