package io.ringdaemon.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.kv.FailingStore;
import io.ringdaemon.kv.InMemoryKvStore;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.kv.SharedStore;
import io.ringdaemon.partition.OwnerDesc;
import io.ringdaemon.partition.PartitionDesc;
import io.ringdaemon.partition.PartitionRingCodec;
import io.ringdaemon.partition.PartitionRingDesc;
import io.ringdaemon.partition.PartitionState;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.ring.Rings;
import io.ringdaemon.time.VirtualTime;
import java.time.Duration;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** How long owners must have been there, and how long what nobody needs is kept. */
class PartitionOwnershipTest {
  private static final Key<PartitionRingDesc> KEY =
      new Key<>("partitions", PartitionRingCodec.INSTANCE);

  private final VirtualTime time = new VirtualTime(1);
  private final VirtualTime.Node node = time.node();
  private final FailingStore store = new FailingStore(new InMemoryKvStore(node.world()));
  private Ring ring = Rings.of("a:ACTIVE:1 b:ACTIVE:2", 1, false);
  private boolean leads = true;
  private PartitionOwnership ownership;

  @BeforeEach
  void start() {
    start(store, List.of(1), Duration.ofMinutes(5), /* remove= */ true);
  }

  private void start(KvStore in, List<Integer> own, Duration deleteAfter, boolean remove) {
    var config =
        new PartitionMember.Ownership("a", own, 2, Duration.ofSeconds(10), deleteAfter, remove);
    ownership =
        new PartitionOwnership(node.world(), in, KEY, config, () -> ring, () -> leads, () -> false);
    node.enter(ownership::start);
    time.runFor(Duration.ofSeconds(4));
  }

  private PartitionRingDesc partitions() {
    return store.get(KEY);
  }

  private void change(UnaryOperator<PartitionRingDesc> update) {
    node.enter(() -> store.cas(KEY, update));
  }

  private PartitionState state() {
    return partitions().partition(1).orElseThrow().state();
  }

  private OwnerDesc owner(String instance, int partition) {
    return OwnerDesc.of(instance, partition, time.now().getEpochSecond());
  }

  @Test
  void aPartitionIsActiveOnceEnoughOwnersHaveBeenThereLongEnough() {
    time.runFor(Duration.ofMinutes(1));
    assertThat(state()).isEqualTo(PartitionState.PENDING);
    change(all -> all.with(owner("b", 1)));
    time.runFor(Duration.ofSeconds(9));
    assertThat(state()).isEqualTo(PartitionState.PENDING);
    time.runFor(Duration.ofSeconds(5));
    assertThat(state()).isEqualTo(PartitionState.ACTIVE);

    PartitionDesc active = partitions().partition(1).orElseThrow();
    change(all -> all.with(active.withState(PartitionState.INACTIVE, active.stateSince() + 1)));
    time.runFor(Duration.ofMinutes(1));
    assertThat(state()).as("an operator's change stays").isEqualTo(PartitionState.INACTIVE);
  }

  @Test
  void anOwnerWithoutAnInstanceIsRemovedAfterTenSeconds() {
    change(all -> all.with(owner("c", 1)));
    time.runFor(Duration.ofSeconds(9));
    assertThat(partitions().owner("c")).isPresent();
    time.runFor(Duration.ofSeconds(6));
    assertThat(partitions().owner("c")).isEmpty();
  }

  /** Another program returns with its next heartbeat, but doesn't register as an owner again. */
  @Test
  void anOwnerOfAnotherProgramIsRemovedTenMinutesAfterItsInstanceWasForgotten() {
    change(all -> all.with(owner("b", 1)));
    time.runFor(Duration.ofMinutes(1));
    ring = Rings.of("a:ACTIVE:1", 1, false);
    time.runFor(Duration.ofMinutes(9));
    assertThat(partitions().owner("b")).isPresent();
    time.runFor(Duration.ofMinutes(2));
    assertThat(partitions().owner("b")).isEmpty();
  }

  @Test
  void onlyTheLeaderRemovesAnOwnerAndItWaitsTenMinutesOnlyOnce() {
    leads = false;
    change(all -> all.with(owner("b", 1)));
    time.runFor(Duration.ofSeconds(5));
    ring = Rings.of("a:ACTIVE:1", 1, false);
    time.runFor(Duration.ofMinutes(11));
    assertThat(partitions().owner("b")).isPresent();
    leads = true;
    time.runFor(Duration.ofSeconds(6));
    assertThat(partitions().owner("b")).isEmpty();
    change(all -> all.with(owner("b", 1)));
    time.runFor(Duration.ofSeconds(15));
    assertThat(partitions().owner("b")).isEmpty();
  }

  @Test
  void anOwnerWhoseInstanceIsMissingNowAndThenIsKept() {
    change(all -> all.with(owner("b", 1)));
    Ring both = ring;
    for (int i = 0; i < 5; i++) {
      ring = Rings.of("a:ACTIVE:1", 1, false);
      time.runFor(Duration.ofSeconds(7));
      ring = both;
      time.runFor(Duration.ofSeconds(5));
    }
    time.runFor(Duration.ofMinutes(11)); // longer than any owner may be missing
    assertThat(partitions().owner("b")).isPresent();
  }

  @Test
  void anOwnerThatWasRemovedRegistersAgainOnceItIsInTheRingAndCanWrite() {
    Ring both = ring;
    ring = Rings.of("b:ACTIVE:2", 1, false);
    change(all -> all.without(owner("a", 1).id()));
    time.runFor(Duration.ofSeconds(5));
    ring = Rings.of("a:JOINING:1 b:ACTIVE:2", 1, false);
    time.runFor(Duration.ofSeconds(5));
    store.fails = true;
    ring = both;
    time.runFor(Duration.ofSeconds(5));
    assertThat(partitions().owner("a")).isEmpty();
    store.fails = false;
    time.runFor(Duration.ofSeconds(3));
    assertThat(partitions().owner("a")).isPresent();
  }

  @Test
  void aSlowWriteKeepsAnOwnerThatRegisteredMeanwhile() {
    var shared = new SharedStore(time);
    shared.way(Duration.ofSeconds(5));
    KvStore slow = shared.from(node);
    node.enter(() -> slow.cas(KEY, all -> all.with(owner("b", 1))));
    start(slow, List.of(1), Duration.ZERO, /* remove= */ true);
    time.runFor(Duration.ofMinutes(1));
    assertThat(slow.get(KEY).owners()).map(OwnerDesc::instance).containsExactly("a", "b");
  }

  @Test
  void anOwnerGivesUpThePartitionsOfAnEarlierConfiguration() {
    change(all -> all.with(owner(OwnerDesc.nameOf("a", 2), 2)));
    time.runFor(Duration.ofSeconds(3));
    assertThat(partitions().owners()).map(OwnerDesc::partition).containsExactly(1);
  }

  /** However old the partition is. */
  @Test
  void aPartitionWithoutOwnersIsDeletedFiveMinutesAfterItBecameInactive() {
    PartitionDesc old = PartitionEditor.newPartition(partitions(), 7, node.world());
    change(all -> all.with(old));
    time.runFor(Duration.ofMinutes(10));
    change(all -> all.with(old.withState(PartitionState.INACTIVE, time.now().getEpochSecond())));
    time.runFor(Duration.ofMinutes(4));
    assertThat(partitions().partition(7)).isPresent();
    time.runFor(Duration.ofMinutes(2));
    assertThat(partitions().partition(7)).isEmpty();
  }

  @Test
  void anInactivePartitionIsKeptWhileItHasAnOwnerOrDeletionIsOff() {
    PartitionDesc other = PartitionEditor.newPartition(partitions(), 7, node.world());
    long now = time.now().getEpochSecond();
    change(all -> all.with(other.withState(PartitionState.INACTIVE, now)).with(owner("b", 7)));
    time.runFor(Duration.ofMinutes(10));
    assertThat(partitions().partition(7)).isPresent();

    node.enter(ownership::stop);
    change(all -> all.without(owner("b", 7).id()));
    start(store, List.of(1), Duration.ZERO, /* remove= */ true);
    assertThat(partitions().partition(7)).as("zero means never").isPresent();
  }

  @Test
  void aNodeThatLeavesGivesUpAllItsPartitionsOrNoneAsConfigured() {
    node.enter(ownership::stop);
    for (boolean remove : List.of(false, true)) {
      start(store, List.of(1, 2), Duration.ZERO, remove);
      node.enter(ownership::leave);
      assertThat(partitions().owners()).hasSize(remove ? 0 : 2);
    }
  }

  @Test
  void aNodeThatHasLeftDoesNotClaimItsPartitionAgain() {
    assertThat(partitions().owner("a")).isPresent();
    node.enter(ownership::leave);
    time.runFor(Duration.ofMinutes(1));
    assertThat(partitions().owner("a")).isEmpty();
    assertThat(node.waiting()).isZero();
  }
}
