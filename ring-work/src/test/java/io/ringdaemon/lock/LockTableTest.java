package io.ringdaemon.lock;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.ringdaemon.Sample;
import io.ringdaemon.kv.MergeLaws;
import io.ringdaemon.lock.LockView.Scope;
import io.ringdaemon.time.PeerClocks;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class LockTableTest {
  private static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");
  private static final long INDEX = NOW.getEpochSecond() * LockEntry.PER_SECOND;

  static LongStream seeds() {
    return Sample.seeds(0, 2_000);
  }

  /** Few names and indexes, so that there are many ties; some dates are too late. */
  private static LockTable random(SplittableRandom chance) {
    List<LockEntry> entries = new ArrayList<>();
    for (String id : List.of("k/a", "k/b", "s/1")) {
      long far = chance.nextInt(4) == 0 ? PeerClocks.FAR.toSeconds() * 2 : 0;
      long index = INDEX + far * LockEntry.PER_SECOND + chance.nextInt(3);
      if (chance.nextInt(4) > 0) {
        entries.add(new LockEntry(id, index, content(id, chance)));
      }
    }
    return LockTable.of(entries);
  }

  private static LockEntry.Content content(String id, SplittableRandom chance) {
    if (chance.nextInt(4) == 0) {
      return new LockEntry.Removed(chance.nextInt(2));
    }
    ByteString value = ByteString.copyFromUtf8("v" + chance.nextInt(2));
    return id.startsWith("k/")
        ? new LockedKey(value, chance.nextInt(2), "", chance.nextInt(2), 1, 0)
        : new Session("", "n", Duration.ofSeconds(1), false, Duration.ZERO, true, 1, 2);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  @Tag("slow")
  void mergingKeepsItsLaws(long seed) {
    SplittableRandom chance = new SplittableRandom(seed);
    MergeLaws.check(random(chance), random(chance), random(chance));
    MergeLaws.check(random(chance), random(chance), random(chance), NOW);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  @Tag("slow")
  void bytesAreTheSameValue(long seed) {
    LockTable value = random(new SplittableRandom(seed));
    LockTableCodec codec = LockTableCodec.INSTANCE;
    assertThat(codec.decode(codec.encode(value))).isEqualTo(value);
  }

  @Test
  void whoeverSawALaterChangeNoticesAnEarlierOne() {
    LockEntry a = new LockEntry("k/p/a", 100, new LockEntry.Removed(0));
    LockEntry b = new LockEntry("k/p/b", 101, new LockEntry.Removed(0));
    LockView first = LockView.EMPTY.next(LockTable.of(List.of(b))).view();
    assertThat(first.index(Scope.keys("p/"))).isEqualTo(101);
    assertThat(first.index(Scope.key("p/a"))).isEqualTo(LockView.NOTHING);
    LockView.Step second = first.next(LockTable.of(List.of(a, b)));
    assertThat(second.changed()).containsExactly("k/p/a");
    assertThat(second.view().index(Scope.keys("p/"))).isGreaterThan(101);
    assertThat(second.view().index(Scope.key("p/a"))).as("its ModifyIndex").isEqualTo(100);
    assertThat(second.view().index(Scope.key("p/b"))).isEqualTo(101);
  }

  @Test
  void whoeverSawALateChangeNoticesTheNextOne() {
    LockEntry a = new LockEntry("k/a", 100, new LockEntry.Removed(0));
    LockEntry b = new LockEntry("k/b", 101, new LockEntry.Removed(0));
    LockView late =
        LockView.EMPTY
            .next(LockTable.of(List.of(b)))
            .view()
            .next(LockTable.of(List.of(a, b)))
            .view();
    long seen = late.index(Scope.key("a"));
    LockEntry next = new LockEntry("k/a", 103, new LockEntry.Removed(1));
    LockView later = late.next(LockTable.of(List.of(next, b))).view();
    assertThat(later.index(Scope.key("a"))).isGreaterThan(seen);
  }
}
