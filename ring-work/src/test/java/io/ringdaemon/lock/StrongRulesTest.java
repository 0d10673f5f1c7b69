package io.ringdaemon.lock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import com.google.protobuf.ByteString;
import io.ringdaemon.lock.Operation.Verb;
import io.ringdaemon.lock.internal.Capacity;
import io.ringdaemon.table.internal.ChunkingCourier;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class StrongRulesTest {
  private static final long NOW = 1_000_000;

  private LockTable table = LockTable.EMPTY;
  private long index = NOW * 1_000;

  private LockResult apply(Verb verb, String key, int bytes) {
    var operation = new Operation(verb, key, ByteString.copyFrom(new byte[bytes]), 0, 0, "s");
    return apply(new LockCommand.Transaction(List.of(operation)));
  }

  private LockResult createSession(String id) {
    var session = new Session("", "node", Duration.ZERO, false, Duration.ZERO, false, 0, 0);
    return apply(new LockCommand.CreateSession(id, session));
  }

  /** With plain keys, until not even an empty one fits. */
  private void fill() {
    int count = table.entries().size();
    for (int bytes : new int[] {512 << 10, 30_000, 300, 0}) {
      while (apply(Verb.SET, "plain/" + count, bytes).done()) {
        count++;
      }
    }
  }

  private LockResult apply(LockCommand command) {
    var outcome =
        StrongRules.limited(
            table, command, LockRules.STRONG.apply(table, command, ++index, NOW), NOW);
    table = outcome.table();
    return outcome.result();
  }

  private static LockEntry key(String name, long second, String holder) {
    return new LockEntry(
        LockEntry.key(name),
        second * 1_000_000,
        new LockedKey(ByteString.EMPTY, 0, holder, 0, 0, 0));
  }

  @Test
  void aFullTableRefusesGrowthUntilSomethingIsRemoved() {
    for (int i = 0; i < 15; i++) {
      apply(Verb.SET, "other/" + i, 512 << 10);
    }
    assertThat(apply(Verb.SET, "a", 450 << 10).done()).isTrue();
    assertThat(apply(Verb.SET, "b", 100 << 10).failures().get(0).text()).contains("8 MiB");
    assertThat(table.key("b")).isEmpty();
    assertThat(apply(Verb.DELETE, "a", 0).done()).isTrue();
    assertThat(apply(Verb.SET, "b", 100 << 10).done()).isTrue();
  }

  @Test
  void plainWritesLeaveAQuarterForSessionsAndAcquisitions() {
    fill();
    assertThat(table.totals().bytes()).isBetween(Capacity.BYTES - 200L, (long) Capacity.BYTES);

    assertThat(createSession("s").done()).isTrue();
    assertThat(apply(Verb.LOCK, "data", 5 << 10).done()).as("no way around the limit").isFalse();
    int count = 0;
    while (apply(Verb.LOCK, "leader/" + count, 4 << 10).done()) {
      count++;
    }
    assertThat(table.totals().bytes()).isCloseTo(Capacity.BYTES * 5L / 4, within(5L << 10));
    assertThat(apply(Verb.UNLOCK, "leader/0", 0).done()).isTrue();
    assertThat(apply(Verb.GET_TREE, "", 0).results()).hasSameSizeAs(table.keys(""));
  }

  @Test
  void aMessageHasRoomForTheWholeTable() {
    assertThat(Capacity.MESSAGE_BYTES).isEqualTo(ChunkingCourier.MAX_MESSAGE);
  }

  @Test
  void removalsNeverFillTheTableOrLowerItsIndexOrEndALockDelay() {
    LockEntry delayed = new LockEntry(LockEntry.key("delayed"), 1, new LockEntry.Removed(NOW + 1));
    table = table.with(delayed);
    for (int i = 0; i < 400; i++) {
      String name = i + "x".repeat(1_000);
      assertThat(apply(Verb.SET, name, 0).done()).isTrue();
      apply(Verb.DELETE, name, 0);
      assertThat(table.index()).isEqualTo(index);
    }
    assertThat(Capacity.fits(table)).isTrue();
    assertThat(table.entries()).contains(delayed);
  }

  @Test
  void whatOnlyGossipHasIsOverwrittenThere() {
    LockTable strong = LockTable.of(List.of(key("held", 2, "a"), key("new", 2, "")));
    LockTable gossiped = LockTable.of(List.of(key("held", 3, "b"), key("deleted", 1, "")));

    strong = strong.merge(StrongRules.corrections(strong, gossiped, 4_000_000)).value();
    gossiped = gossiped.merge(StrongRules.unpublished(strong, gossiped)).value();

    assertThat(gossiped).isEqualTo(strong);
    assertThat(gossiped.key("held").orElseThrow().session()).isEqualTo("a");
    assertThat(gossiped.key("deleted")).isEmpty();
    assertThat(StrongRules.corrections(strong, gossiped, 5_000_000).entries()).isEmpty();
  }
}
