package io.ringdaemon.kv;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.time.PeerClocks;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * A map whose entries have two parts that change independently, as a partition has a state and a
 * lock: neither change may undo the other. How maps of whole entries merge: {@code RingMergeTest}.
 */
class EntryMapTest {
  private static final int DELETED = 4;

  /** Of two the later one counts, then the greater value. */
  private record Register(int value, long date) {
    private static final Comparator<Register> ORDER =
        Comparator.comparingLong(Register::date).thenComparingInt(Register::value);

    private Register join(Register other, long latest) {
      int order = Long.compare(DateLimit.rank(other.date, latest), DateLimit.rank(date, latest));
      return (order == 0 ? ORDER.compare(other, this) : order) > 0 ? other : this;
    }

    private Register corrected(long latest, long timestamp) {
      return date > latest ? new Register(value, timestamp) : this;
    }
  }

  private record Partition(String id, Register state, Register lock)
      implements EntryMap.Entry<Partition> {
    /** This if {@code state} and {@code lock} are its own. */
    private Partition with(Register newState, Register newLock) {
      return newState.equals(state) && newLock.equals(lock)
          ? this
          : new Partition(id, newState, newLock);
    }

    @Override
    public long timestamp() {
      return Math.max(state.date, lock.date);
    }

    @Override
    public boolean isTombstone() {
      return state.value == DELETED;
    }

    @Override
    public Partition tombstone(long timestamp) {
      return with(new Register(DELETED, timestamp), lock);
    }

    @Override
    public Partition join(Partition other, long latest) {
      return with(state.join(other.state, latest), lock.join(other.lock, latest));
    }

    @Override
    public Partition corrected(long latest, long timestamp) {
      return with(state.corrected(latest, timestamp), lock.corrected(latest, timestamp));
    }

    @Override
    public long hash() {
      return Hashes.mixed(Objects.hash(id, state, lock));
    }

    @Override
    public int size() {
      return 30;
    }

    @Override
    public int memory() {
      return 100;
    }
  }

  private static final class Partitions extends EntryMap<Partition, Partitions> {
    private static final Partitions NONE =
        new Partitions(new String[0], SharedList.of(List.of()), null);

    private Partitions(String[] ids, SharedList<Partition> entries, @Nullable String version) {
      super(ids, entries, version);
    }

    private static Partitions of(Collection<Partition> entries) {
      return NONE.holding(entries);
    }

    @Override
    protected Partitions create(
        String[] ids, SharedList<Partition> entries, @Nullable String version) {
      return new Partitions(ids, entries, version);
    }
  }

  static LongStream seeds() {
    return LongStream.range(0, 2_000);
  }

  /** Few ids, dates and values, so that ties abound. */
  private static Partitions random(SplittableRandom chance) {
    List<Partition> entries = new ArrayList<>();
    for (String id : List.of("0", "1", "2")) {
      if (chance.nextInt(4) > 0) {
        entries.add(
            new Partition(
                id,
                new Register(1 + chance.nextInt(4), chance.nextInt(3)),
                new Register(chance.nextInt(2), chance.nextInt(3))));
      }
    }
    return Partitions.of(entries);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  @Tag("slow")
  void mapsOfEntriesWithTwoRegistersKeepTheLaws(long seed) {
    SplittableRandom chance = new SplittableRandom(seed);
    MergeLaws.check(random(chance), random(chance), random(chance));
    Instant now = Instant.ofEpochSecond(1).minus(PeerClocks.FAR); // later than 1 is too late
    MergeLaws.check(random(chance), random(chance), random(chance), now);
  }

  @Test
  void changesOfDifferentRegistersBothLast() {
    Partition before = new Partition("0", new Register(1, 10), new Register(0, 10));
    Partitions held = Partitions.of(List.of(before));
    Partitions activated = held.with(before.with(new Register(2, 12), before.lock));
    Partitions locked = held.with(before.with(before.state, new Register(1, 11)));
    Mergeable.Merged<Partitions> both = activated.merge(locked);
    assertThat(both.value().entries())
        .containsExactly(new Partition("0", new Register(2, 12), new Register(1, 11)));
    assertThat(locked.merge(activated).value()).isEqualTo(both.value());
    assertThat(both.change()).contains(both.value());
    assertThat(both.value().version()).isNotEqualTo(activated.version());
  }
}
