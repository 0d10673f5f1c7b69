package io.ringdaemon.gossip.replica;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.ringdaemon.election.LeaderRecord;
import io.ringdaemon.election.LeaderRecordCodec;
import io.ringdaemon.gossip.replica.Message.Stamps;
import io.ringdaemon.gossip.replica.Message.Updates;
import io.ringdaemon.gossip.replica.Replica.EventTime;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.Quota;
import io.ringdaemon.lock.LockEntry;
import io.ringdaemon.lock.LockTable;
import io.ringdaemon.lock.LockTableCodec;
import io.ringdaemon.lock.LockedKey;
import io.ringdaemon.model.ApplicationRingCodec;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.model.RingCodec;
import io.ringdaemon.model.RingDesc;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.token.Tokens;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** However many instances peers send, a ring stays within its limits and its own go on. */
class CapacityTest {
  private static final Key<RingDesc> RING = new Key<>("ring", RingCodec.INSTANCE);
  private static final Instant NOW = Instant.ofEpochSecond(1_700_000_000);
  private static final NodeLife PEER = new NodeLife("peer", 1);

  private final Replica replica =
      new Replica(
          new Replica.Retention(Duration.ofDays(2), 10_000),
          List.of(RingCodec.INSTANCE),
          () -> new GoneProcesses(List.of(), 0));

  @Test
  @Tag("slow")
  void aFloodOfNewInstancesDoesNotBlockUpdatesOfKnownOnes() {
    replica.onLocalUpdate(RING, RingDesc.of(List.of(instance("own", 5))), NOW);
    receive(List.of(instance("peers", 5)));
    for (int from = 0; from < 100_000; from += 1_000) {
      receive(flood(from));
    }
    RingDesc full = replica.get(RING);
    assertThat(full.instances()).hasSize(RING.codec().maxEntries());
    assertThat(replica.refusedEntries()).isEqualTo(100_002 - RING.codec().maxEntries());

    receive(List.of(instance("peers", 9), instance("new", 9)));
    assertThat(replica.get(RING).instance("peers").orElseThrow().timestamp()).isEqualTo(stamp(9));
    assertThat(replica.get(RING).instance("new")).isEmpty();
    replica.onLocalUpdate(
        RING, replica.get(RING).with(instance("own", 9)).with(instance("own2", 9)), NOW);
    assertThat(replica.get(RING).instance("own").orElseThrow().timestamp()).isEqualTo(stamp(9));
    assertThat(replica.get(RING).instance("own2")).isPresent();
  }

  @Test
  void allKeysOfLocksArriveThatTheLeaderHasRoomFor() {
    Key<LockTable> locks = new Key<>("locks", LockTableCodec.INSTANCE);
    long index = NOW.toEpochMilli() * 1_000;
    var content = new LockedKey(ByteString.EMPTY, 0, "", 0, 1, 0);
    var keys =
        IntStream.range(0, 25_000)
            .mapToObj(i -> new LockEntry(LockEntry.key("k" + i), index, content));
    var update = new Update<>(locks, 0, LockTable.of(keys.toList()));
    replica.onMessage(PEER, new Updates(List.of(update)), new EventTime(NOW, 0));
    assertThat(replica.get(locks).entries()).hasSize(25_000);
  }

  @Test
  void tombstonesOfUnknownInstancesAreLimitedAndThoseOfKnownOnesAreNot() {
    receive(List.of(instance("known", 5)));
    for (int from = 0; from < 15_000; from += 1_000) {
      receive(
          flood(from).stream()
              .map(entry -> InstanceDesc.tombstone(entry.id(), NOW.getEpochSecond()))
              .toList());
    }
    assertThat(replica.get(RING).tombstones()).isEqualTo(Capacity.MAX_TOMBSTONES);
    assertThat(shown("new")).as("new instances are still requested").isNotEmpty();
    receive(List.of(InstanceDesc.tombstone("known", stamp(9))));
    assertThat(replica.get(RING).instances()).isEmpty();
  }

  @Test
  void allRingsOfApplicationsTogetherKeepOnlyTheLatestTombstones() {
    int kept = Quota.APPLICATIONS.maxTombstones();
    Key<RingDesc> early = ApplicationRingCodec.key("early");
    Key<RingDesc> late = ApplicationRingCodec.key("late");
    receive(early, tombstones(1_000, -600));
    receive(late, tombstones(kept, -300));
    receive(RING, tombstones(1_000, -900));

    replica.purge(NOW);
    assertThat(replica.forgottenTombstones()).isEqualTo(1_000);
    receive(early, tombstones(1_000, -600)); // from a peer that hasn't purged yet

    assertThat(replica.get(early).tombstones()).isZero();
    assertThat(replica.get(late).tombstones()).isEqualTo(kept);
    assertThat(replica.get(RING).tombstones()).isEqualTo(1_000);
  }

  @Test
  void howeverManyTombstonesThereAreEachGetsAMinuteToSpread() {
    Key<RingDesc> pods = ApplicationRingCodec.key("pods");
    int count = Quota.APPLICATIONS.maxTombstones();
    receive(pods, tombstones(count, 0));
    receive(ApplicationRingCodec.key("more"), tombstones(1, 0));

    replica.purge(NOW.plusSeconds(60));
    assertThat(replica.get(pods).tombstones()).isEqualTo(count);
    replica.purge(NOW.plusSeconds(61));
    assertThat(replica.get(pods).tombstones()).isZero();
  }

  @Test
  void theTombstonesOfApplicationsFitBesideTheirInstancesInTheDefaultHeap() {
    Quota quota = Quota.APPLICATIONS;
    double share =
        (double) (quota.maxBytesWithTombstones() - quota.maxBytes())
            / Runtime.getRuntime().maxMemory();
    assertThat(RingDesc.of(tombstones(quota.maxTombstones() * 3 / 2, 0)).memory())
        .isLessThan((long) (share * (128 << 20)));
  }

  @Test
  void refusedEntriesAreNotRequestedAgainBeforeAPurge() {
    for (int from = 0; from < 21_000; from += 1_000) {
      receive(flood(from));
    }
    assertThat(shown("new")).isEmpty();
    replica.purge(NOW);
    assertThat(shown("new")).isNotEmpty();
  }

  @Test
  void memoryIsLimitedForAllKeysTogether() {
    Slot<RingDesc> slot = new Slot<>(RING, NOW);
    slot.set(RingDesc.of(List.of(instance("held", 5))), NOW);
    RingDesc arriving = RingDesc.of(List.of(instance("held", 9), instance("new", 9)));
    Capacity capacity = new Capacity(1_000);
    assertThat(capacity.admitted(slot, arriving, 1_000)).isSameAs(arriving);
    assertThat(capacity.admitted(slot, arriving, 1_500).content()).containsExactly("held");
    assertThat(capacity.admitted(slot, arriving, 1_501).content()).isEmpty();
    assertThat(capacity.refused()).isEqualTo(3);
    Tokens tokens = Tokens.ofInts(IntStream.range(0, 1_000));
    assertThat(RingDesc.of(List.of(instance("i", 5).withTokens(tokens))).memory())
        .isBetween(10_000L, 40_000L);
  }

  @Test
  void aReplacedEntryGivesItsMemoryBack() {
    RingDesc ring = RingDesc.of(List.of(instance("held", 5)));
    long before = ring.memory();
    RingDesc renewed = RingDesc.of(List.of(instance("held", 9)));
    assertThat(ring.merge(renewed).value().memory()).isEqualTo(before);
  }

  @Test
  void valuesOfAnotherTypeThanThisNodeUsesAreDropped() {
    Key<LeaderRecord> other = new Key<>("ring", LeaderRecordCodec.INSTANCE);
    LeaderRecord record =
        new LeaderRecord(Optional.empty(), new TreeMap<>(), 7, LeaderRecord.Ended.NOTHING);
    Updates foreign = new Updates(List.of(new Update<>(other, record)));
    replica.onMessage(PEER, foreign, new EventTime(NOW, 0));
    assertThat(replica.get(other)).isEqualTo(record);
    replica.use(RING);
    replica.onMessage(PEER, foreign, new EventTime(NOW, 0));
    assertThat(replica.keyValues()).isEmpty();
    assertThat(replica.foreignValues()).isEqualTo(2);
    receive(List.of(instance("peers", 5)));
    replica.onLocalUpdate(RING, replica.get(RING).with(instance("own", 5)), NOW);
    assertThat(replica.get(RING).instances()).hasSize(2);
  }

  private List<Directive> shown(String id) {
    Stamps stamps =
        new Stamps(
            0,
            "ring",
            "ringDesc",
            0,
            0,
            List.of(),
            false,
            0,
            1,
            List.of(new Stamp(id, stamp(1), 1)));
    return replica.onMessage(PEER, stamps, new EventTime(NOW, 0));
  }

  private static List<InstanceDesc> tombstones(int count, int seconds) {
    return IntStream.range(0, count)
        .mapToObj(i -> InstanceDesc.tombstone("pods-7d9c5b6f48-" + i, stamp(seconds)))
        .toList();
  }

  private void receive(List<InstanceDesc> entries) {
    receive(RING, entries);
  }

  private void receive(Key<RingDesc> key, List<InstanceDesc> entries) {
    Updates updates = new Updates(List.of(new Update<>(key, RingDesc.of(entries))));
    replica.onMessage(PEER, updates, new EventTime(NOW, 0));
  }

  private static List<InstanceDesc> flood(int from) {
    List<InstanceDesc> entries = new ArrayList<>();
    for (int i = from; i < from + 1_000; i++) {
      entries.add(instance("i-" + i, 5));
    }
    return entries;
  }

  private static long stamp(int seconds) {
    return NOW.getEpochSecond() + seconds;
  }

  private static InstanceDesc instance(String id, int seconds) {
    return InstanceDesc.of(id, "10.0.0.1:1", "")
        .withState(InstanceState.ACTIVE)
        .withTimestamp(stamp(seconds), 0);
  }
}
