package io.ringdaemon.partition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.ringdaemon.Sample;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.kv.MergeLaws;
import io.ringdaemon.partition.PartitionDesc.Content;
import io.ringdaemon.partition.PartitionDesc.Register;
import io.ringdaemon.shard.Lookback;
import io.ringdaemon.time.PeerClocks;
import io.ringdaemon.token.Tokens;
import io.ringdaemon.vectors.Vectors;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Partition rings answer and merge as dskit does, and their merge keeps the laws. */
class PartitionRingTest {
  static Stream<Vectors.Case> rings() {
    return Vectors.cases("partition-rings.txt", "ring").stream();
  }

  static Stream<Vectors.Case> merges() {
    return Vectors.cases("partition-merges.txt", "merge").stream();
  }

  static LongStream seeds() {
    return Sample.seeds(0, 1_000);
  }

  private static PartitionRingDesc desc(Vectors.Case given, String about) {
    List<PartitionEntry> entries = new ArrayList<>();
    for (Vectors.Line line : given.about(about + "partition")) {
      entries.add(
          new PartitionDesc(
              new Content(line.number(0), Vectors.tokens(line.word(5)), ByteString.EMPTY),
              new Register(line.number(1), line.number(2)),
              new Register(line.word(3).equals("true") ? 1 : 0, line.number(4))));
    }
    for (Vectors.Line line : given.about(about + "owner")) {
      entries.add(
          new OwnerDesc(
              line.word(0),
              line.number(1),
              line.word(2).equals("true"),
              line.number(3),
              ByteString.EMPTY));
    }
    return PartitionRingDesc.of(entries);
  }

  private static String numbers(PartitionRing ring) {
    String all =
        ring.partitions().stream()
            .map(partition -> Integer.toString(partition.number()))
            .collect(Collectors.joining(","));
    return all.isEmpty() ? "-" : all;
  }

  @ParameterizedTest
  @MethodSource("rings")
  void lookupsAnswerAsDskitDoes(Vectors.Case given) {
    PartitionRingDesc desc = desc(given, "");
    PartitionRing ring = PartitionRing.of("partitions", desc, Instant.EPOCH);
    for (Vectors.Line line : given.lines()) {
      String expected = line.answer().isEmpty() ? "" : line.answer().get(0);
      String actual =
          switch (line.about()) {
            case "key" ->
                Integer.toString(ring.activePartition((int) Long.parseLong(line.word(0))));
            case "shard" -> numbers(ring.shuffleShard(line.word(0), line.number(1)));
            case "lookback" ->
                numbers(
                    ring.shuffleShard(
                        line.word(0),
                        line.number(1),
                        new Lookback(
                            Duration.ofSeconds(line.number(2)),
                            Instant.ofEpochMilli(Long.parseLong(line.word(3))))));
            case "ranges" ->
                ring.tokenRanges(line.number(0)).ranges().stream()
                    .map(range -> range.start() + "," + range.end())
                    .collect(Collectors.joining(","));
            default -> expected;
          };
      assertThat(actual).as(line.toString()).isEqualTo(expected);
    }
  }

  @ParameterizedTest
  @MethodSource("rings")
  void valuesOfDskitAreReadAndWritten(Vectors.Case given) {
    String hex = given.about("bytes").get(0).answer().get(0);
    byte[] bytes = HexFormat.of().parseHex(hex.equals("-") ? "" : hex);
    PartitionRingDesc expected = desc(given, "");
    assertThat(PartitionRingCodec.INSTANCE.decode(bytes)).isEqualTo(expected);
    byte[] written = PartitionRingCodec.INSTANCE.encode(expected);
    assertThat(written).as("the same, in another order").hasSameSizeAs(bytes);
    assertThat(PartitionRingCodec.INSTANCE.decode(written)).isEqualTo(expected);
  }

  @ParameterizedTest
  @MethodSource("merges")
  void valuesMergeAsInDskit(Vectors.Case given) {
    assertThat(desc(given, "mine-").merge(desc(given, "theirs-")).value())
        .isEqualTo(desc(given, "merged-"));
  }

  /** Few numbers and dates, so that there are many ties. */
  private static PartitionRingDesc random(SplittableRandom chance) {
    List<PartitionEntry> entries = new ArrayList<>();
    for (int number = 0; number < 3; number++) {
      if (chance.nextInt(4) > 0) {
        entries.add(
            new PartitionDesc(
                new Content(number, Tokens.of(chance.nextInt(2), 7), ByteString.EMPTY),
                new Register(1 + chance.nextInt(4), chance.nextInt(3)),
                new Register(chance.nextInt(2), chance.nextInt(3))));
      }
      if (chance.nextInt(4) > 0) {
        entries.add(
            new OwnerDesc(
                "i" + number,
                chance.nextInt(3),
                chance.nextBoolean(),
                chance.nextInt(3),
                ByteString.EMPTY));
      }
    }
    return PartitionRingDesc.of(entries);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  @Tag("slow")
  void mergingKeepsTheLaws(long seed) {
    SplittableRandom chance = new SplittableRandom(seed);
    MergeLaws.check(random(chance), random(chance), random(chance));
    Instant now = Instant.ofEpochSecond(1).minus(PeerClocks.FAR); // later than 1 is too late
    MergeLaws.check(random(chance), random(chance), random(chance), now);
  }

  @Test
  void nonsenseIsRefused() {
    for (String hex :
        List.of(
            "0a0d08ffffffffffffffffff011200", // partition -1
            "0a0b0801120718ffffffffffffff7f", // a date that Java can't represent
            "1204120208 01".replace(" ", ""), // an owner without a name
            "ff")) {
      assertThatThrownBy(() -> PartitionRingCodec.INSTANCE.decode(HexFormat.of().parseHex(hex)))
          .as(hex)
          .isInstanceOf(MalformedValueException.class);
    }
  }

  @Test
  void anInstanceMayOwnSeveralPartitions() {
    OwnerDesc owner = OwnerDesc.of(OwnerDesc.nameOf("store-1", 7), 7, 1);
    assertThat(owner.owner()).isEqualTo("store-1/7");
    assertThat(owner.instance()).isEqualTo("store-1");
    assertThat(OwnerDesc.of("a/b", 7, 1).instance()).isEqualTo("a/b");
  }
}
