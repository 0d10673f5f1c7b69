package io.ringdaemon.hatracker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringdaemon.Sample;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.kv.MergeLaws;
import io.ringdaemon.time.PeerClocks;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class ElectedReplicasTest {
  private static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");
  private static final long MILLIS = NOW.toEpochMilli();

  static LongStream seeds() {
    return Sample.seeds(0, 2_000);
  }

  /** Few names and dates, so that there are many ties; some dates are too late. */
  private static ElectedReplicas random(SplittableRandom chance) {
    List<ElectedReplica> entries = new ArrayList<>();
    for (String id : List.of("t/a", "t/b", "u/a/b")) {
      long far = chance.nextInt(4) == 0 ? PeerClocks.FAR.toMillis() * 2 : 0;
      long at = MILLIS + far + chance.nextInt(4) * 500L;
      if (chance.nextInt(4) > 0) {
        entries.add(
            new ElectedReplica(
                id,
                chance.nextInt(4) == 0
                    ? new ReplicaDesc("", 0, at, 0, 0)
                    : new ReplicaDesc("r" + chance.nextInt(2), at, 0, at, chance.nextInt(2))));
      }
    }
    return ElectedReplicas.of(entries);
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
    ElectedReplicas value = random(new SplittableRandom(seed));
    ElectedReplicasCodec codec = ElectedReplicasCodec.INSTANCE;
    assertThat(codec.decode(codec.encode(value))).isEqualTo(value);
  }

  /** Field numbers and types of the message that Cortex and Mimir store in etcd and Consul. */
  @Test
  void aReplicaHasTheBytesOfCortexAndMimir() {
    ReplicaDesc desc = new ReplicaDesc("r1", 300, 5, 129, 1);
    assertThat(ElectedReplicasCodec.toProto(desc).toByteArray())
        .isEqualTo(HexFormat.of().parseHex("0a02723110ac02180520" + "81012801"));
  }

  @Test
  void namesAreLimited() {
    String cluster = "c".repeat(ClusterId.MAX_NAME);
    assertThat(ClusterId.parse("t/" + cluster)).isEqualTo(new ClusterId("t", cluster));
    assertThat(ClusterId.parse("t/a/b")).isEqualTo(new ClusterId("t", "a/b"));
    for (String key : List.of("", "t", "/a", "t/", "t/" + cluster + "c")) {
      assertThatThrownBy(() -> ElectedReplicasCodec.key(key))
          .as(key)
          .isInstanceOf(MalformedValueException.class);
    }
  }
}
