package io.ringdaemon.table.internal;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.ringdaemon.kv.Codec;
import io.ringdaemon.kv.EntryMap;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.lock.LockEntry;
import io.ringdaemon.lock.LockTable;
import io.ringdaemon.lock.LockTableCodec;
import io.ringdaemon.lock.LockedKey;
import io.ringdaemon.lock.internal.ExecutedIds;
import io.ringdaemon.lock.internal.Revision;
import io.ringdaemon.lock.internal.RevisionCodec;
import io.ringdaemon.lock.internal.Revisions;
import io.ringdaemon.proto.PoolRecord;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class DeltasTest {
  private static final RevisionCodec<LockTable> REVISIONS =
      new RevisionCodec<>(LockTableCodec.INSTANCE);

  private final SplittableRandom chance = new SplittableRandom(1);
  private long index = 1_000_000;

  private ByteString bytes(int length) {
    byte[] bytes = new byte[length];
    if (chance.nextBoolean()) {
      chance.nextBytes(bytes);
    }
    return ByteString.copyFrom(bytes);
  }

  private LockEntry key(String name, ByteString value) {
    return new LockEntry(LockEntry.key(name), ++index, new LockedKey(value, 0, "", 0, 0, 0));
  }

  /** Drops or removes a key, or replaces a part of its value. */
  private LockTable edited(LockTable table) {
    String name = "" + chance.nextInt(40);
    ByteString old =
        table.key(name).map(LockedKey::value).orElseGet(() -> bytes(chance.nextInt(4_000)));
    int from = chance.nextInt(old.size() + 1);
    int to = Math.min(old.size(), from + chance.nextInt(50));
    return switch (chance.nextInt(8)) {
      case 0 -> table.without(LockEntry.key(name));
      case 1 -> table.with(key(name, old).tombstone(1));
      default ->
          table.with(
              key(
                  name,
                  old.substring(0, from)
                      .concat(bytes(chance.nextInt(50)))
                      .concat(old.substring(to))));
    };
  }

  private static <V extends EntryMap<?, V>> int roundTrip(Codec<V> codec, V base, V next) {
    Deltas<V> deltas = Deltas.of(codec);
    ByteString delta = deltas.between(base, next);
    V received = base.after(deltas.read(base, delta).orElseThrow());
    assertThat(Arrays.equals(codec.encode(received), codec.encode(next))).isTrue();
    assertThat(received.totals()).isEqualTo(codec.decode(codec.encode(next)).totals());
    return delta.size();
  }

  private static Revisions<LockTable> revision(long number, LockTable table) {
    ExecutedIds executed =
        ExecutedIds.NONE.with(LongStream.range(Math.max(0, number - 100), number).boxed().toList());
    return REVISIONS.empty().with(new Revision<>(5, number, true, table, executed));
  }

  @Test
  void aDeltaMakesATableIntoItsNextVersionAndCarriesItsTotals() {
    LockTable table = LockTable.EMPTY;
    for (int number = 1; number < 400; number += 2) {
      LockTable next = edited(edited(edited(table)));
      roundTrip(LockTableCodec.INSTANCE, table, next);
      roundTrip(REVISIONS, revision(number, table), revision(number + 2, next));
      table = next;
    }
    roundTrip(REVISIONS, REVISIONS.empty(), revision(1, table));
    roundTrip(REVISIONS, revision(1, table), REVISIONS.empty());
    roundTrip(REVISIONS, revision(500, table), revision(501, table));
    assertThat(
            roundTrip(
                REVISIONS, revision(500, table), revision(501, table.with(key("a", bytes(5))))))
        .isLessThan(100);
  }

  @Test
  void aDeltaIsNotAppliedToAnotherVersion() {
    LockTable base = LockTable.of(List.of(key("a", ByteString.copyFromUtf8("ab".repeat(1_000)))));
    LockTable next = base.with(key("a", ByteString.copyFromUtf8("ab".repeat(1_001))));
    LockTable other = base.with(key("a", ByteString.copyFromUtf8("ba".repeat(1_000))));
    Deltas<LockTable> deltas = Deltas.of(LockTableCodec.INSTANCE);

    assertThat(deltas.read(other, deltas.between(base, next))).isEmpty();
    assertThat(deltas.read(LockTable.EMPTY, deltas.between(base, next))).isEmpty();
    assertThat(
            REVISIONS.read(
                revision(2, base), REVISIONS.between(revision(1, base), revision(3, base))))
        .isEmpty();
  }

  @Test
  void aDamagedDeltaThrowsNothingButMalformedValues() {
    LockTable base = LockTable.of(List.of(key("a", bytes(2_000)), key("b", bytes(5))));
    LockTable next =
        base.with(key("a", base.key("a").orElseThrow().value().substring(9)))
            .without(LockEntry.key("b"));
    byte[] delta = REVISIONS.between(revision(7, base), revision(8, next)).toByteArray();
    int refused = 0;
    for (int bit = 0; bit < 8 * delta.length; bit++) {
      byte[] damaged = delta.clone();
      damaged[bit / 8] ^= (byte) (1 << bit % 8);
      try {
        refused +=
            REVISIONS.read(revision(7, base), ByteString.copyFrom(damaged)).isEmpty() ? 1 : 0;
      } catch (MalformedValueException noticed) {
        refused++;
      }
    }
    assertThat(refused).isPositive();
  }

  /** The entry of a pool repeats itself, and a change moves all that follows it. */
  @Test
  void aGrantInAPoolOfTenThousandItemsTakesAFewBytes() {
    PoolRecord.Builder pool = PoolRecord.newBuilder().setName("cameras").setCount(10_000);
    for (int item = 0; item < 10_000; item++) {
      pool.addHolders(1 + item % 10).addEpochs(1_800_000_000_000L + item / 256);
    }
    for (int change = 0; change < 50; change++) {
      byte[] before = pool.build().toByteArray();
      int item = chance.nextInt(10_000);
      pool.setIndex(++index).setHolders(item, change % 2).setEpochs(item, change % 2 * index);
      byte[] after = pool.build().toByteArray();

      var patch = Patches.between(before, after).build();

      assertThat(Arrays.equals(Patches.apply(before, patch).orElseThrow(), after)).isTrue();
      assertThat(patch.getSerializedSize()).isLessThan(300);
    }
  }
}
