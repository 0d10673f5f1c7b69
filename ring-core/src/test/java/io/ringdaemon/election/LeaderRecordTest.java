package io.ringdaemon.election;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringdaemon.election.LeaderRecord.Abstention;
import io.ringdaemon.election.LeaderRecord.Claim;
import io.ringdaemon.election.LeaderRecord.Ended;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.kv.MergeLaws;
import io.ringdaemon.time.PeerClocks;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class LeaderRecordTest {
  static LongStream seeds() {
    return LongStream.range(0, 1_000);
  }

  private static Claim claim(long epoch, String id, boolean released) {
    return new Claim(epoch, id, id + ":80", id, 1, 2, released);
  }

  private static LeaderRecord random(SplittableRandom chance) {
    TreeMap<String, Abstention> abstentions = new TreeMap<>();
    if (chance.nextBoolean()) {
      abstentions.put(
          "a", new Abstention(chance.nextInt(3), 5, chance.nextInt(2), chance.nextBoolean()));
    }
    return new LeaderRecord(
        chance.nextInt(4) == 0
            ? Optional.empty()
            : Optional.of(
                claim(
                    1 + chance.nextInt(2), chance.nextBoolean() ? "a" : "b", chance.nextBoolean())),
        abstentions,
        chance.nextInt(4),
        chance.nextBoolean()
            ? Ended.NOTHING
            : new Ended(1 + chance.nextInt(2), chance.nextBoolean() ? "a" : "b"));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  @Tag("slow")
  void mergingKeepsTheLawsAndTheEncodingKeepsAll(long seed) {
    SplittableRandom chance = new SplittableRandom(seed);
    LeaderRecord one = random(chance);
    MergeLaws.check(one, random(chance), random(chance));
    Instant now = Instant.ofEpochSecond(1).minus(PeerClocks.FAR); // epochs above 1 are too high
    MergeLaws.check(one, random(chance), random(chance), now);
    assertThat(LeaderRecordCodec.INSTANCE.decode(LeaderRecordCodec.INSTANCE.encode(one)))
        .isEqualTo(one);
  }

  @Test
  void theHigherEpochWinsThenTheSmallerIdThenTheReleasedOne() {
    assertThat(Claim.ORDER.compare(claim(2, "b", false), claim(1, "a", false))).isPositive();
    assertThat(Claim.ORDER.compare(claim(1, "a", false), claim(1, "b", false))).isPositive();
    assertThat(Claim.ORDER.compare(claim(1, "a", true), claim(1, "a", false))).isPositive();
  }

  @Test
  void afterTwoNodesClaimedWithOneEpochOnlyAHigherOneMayLead() {
    LeaderRecord one = LeaderRecord.EMPTY.withClaim(claim(7, "a", false));
    LeaderRecord other = LeaderRecord.EMPTY.withClaim(claim(7, "b", false));
    assertThat(one.merge(other).value().floor()).isEqualTo(8);
    assertThat(other.merge(one).change().orElseThrow().floor()).isEqualTo(8);
    LeaderRecord released = LeaderRecord.EMPTY.withClaim(claim(7, "a", true));
    assertThat(one.merge(released).value().floor()).isZero();
  }

  @Test
  void aClaimWithoutEpochOrInstanceIsRefused() {
    byte[] noEpoch =
        LeaderRecordCodec.INSTANCE.encode(LeaderRecord.EMPTY.withClaim(claim(0, "a", false)));
    assertThatThrownBy(() -> LeaderRecordCodec.INSTANCE.decode(noEpoch))
        .isInstanceOf(MalformedValueException.class);
  }

  @Test
  void epochsWithoutEndAndImpossibleAbstentionsAreRefused() {
    for (LeaderRecord harmful :
        List.of(
            LeaderRecord.EMPTY.withClaim(claim(Long.MAX_VALUE, "a", false)),
            LeaderRecord.EMPTY.withAbstention("a", new Abstention(Long.MIN_VALUE, 5, 0, false)),
            LeaderRecord.EMPTY.withMinEpoch(Long.MAX_VALUE),
            LeaderRecord.EMPTY.withEnded(new Ended(Long.MAX_VALUE, "a")),
            LeaderRecord.EMPTY.withAbstention("a", new Abstention(5, 4, 0, false)))) {
      byte[] bytes = LeaderRecordCodec.INSTANCE.encode(harmful);
      assertThatThrownBy(() -> LeaderRecordCodec.INSTANCE.decode(bytes))
          .isInstanceOf(MalformedValueException.class);
    }
  }

  @Test
  void aLongAbstentionIsShortened() {
    for (long until : List.of(480_005L, Long.MAX_VALUE)) {
      LeaderRecord read = LeaderRecord.EMPTY.withAbstention("a", new Abstention(5, until, 0, true));
      assertThat(LeaderRecordCodec.INSTANCE.decode(LeaderRecordCodec.INSTANCE.encode(read)))
          .isEqualTo(LeaderRecord.EMPTY.withAbstention("a", new Abstention(5, 120_005, 0, true)));
    }
  }

  @Test
  void anEpochMoreThanADayAheadOfUnixTimeIsRefused() {
    Instant now = Instant.ofEpochSecond(1_000_000);
    LeaderRecord held = LeaderRecord.EMPTY.withClaim(claim(1_000_000, "a", false));
    long latest = now.plus(PeerClocks.FAR).getEpochSecond();
    LeaderRecord last = LeaderRecord.EMPTY.withClaim(claim(latest, "b", false));
    assertThat(held.merge(last, now).merged().value().epoch()).isEqualTo(latest);
    for (LeaderRecord harmful :
        List.of(
            LeaderRecord.EMPTY.withClaim(claim(latest + 1, "b", false)),
            LeaderRecord.EMPTY.withMinEpoch(latest + 2),
            LeaderRecord.EMPTY.withEnded(new Ended(latest + 1, "b")))) {
      assertThat(held.merge(harmful, now).merged().value()).isEqualTo(held);
      assertThat(held.merge(harmful, now).refused()).isNotEmpty();
      assertThat(held.changeTo(held.merge(harmful).value(), now)).isEmpty();
      assertThat(harmful.merge(held, now).merged().value()).isEqualTo(held);
    }
  }

  @Test
  void onlyTheLatestAbstentionsAreKeptWhateverTheOrder() {
    LeaderRecord early = LeaderRecord.EMPTY;
    LeaderRecord late = LeaderRecord.EMPTY;
    for (int i = 0; i < 700; i++) {
      early = early.withAbstention("early-" + i, new Abstention(i, i + 10, 0, false));
      late = late.withAbstention("late-" + i, new Abstention(1_000 + i, 1_010 + i, 0, false));
    }
    MergeLaws.check(early, late, LeaderRecord.EMPTY);
    LeaderRecord both = early.merge(late).value();
    assertThat(both.abstentions()).hasSize(1_000).containsKey("late-0").containsKey("early-400");
    assertThat(both.merge(early).change()).isEmpty();
  }

  @Test
  void itsDeletionLeavesTheEpoch() {
    LeaderRecord left = LeaderRecord.EMPTY.withClaim(claim(7, "a", false)).afterDeletion();
    assertThat(left).isEqualTo(LeaderRecord.EMPTY.withMinEpoch(7));
    assertThat(left.isDeleted()).isTrue();
  }
}
