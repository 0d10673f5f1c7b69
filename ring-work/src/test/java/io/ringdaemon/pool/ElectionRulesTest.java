package io.ringdaemon.pool;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.pool.internal.elections.Succession;
import io.ringdaemon.proto.PoolRecord;
import io.ringdaemon.proto.PoolRenewal;
import io.ringdaemon.proto.PoolRequest;
import io.ringdaemon.proto.PoolResult;
import io.ringdaemon.proto.PoolResult.Decision;
import io.ringdaemon.proto.PoolWorker;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The limits of elections, and the rare orders of events. The cluster simulation tests the rest.
 */
class ElectionRulesTest {
  private static final Pool UNKNOWN = PoolTable.EMPTY.pool("billing");

  private PoolTable table = PoolTable.EMPTY;
  private long version = 1_800_000_000_000L;

  private static PoolWorker.Builder candidate(int number) {
    return PoolWorker.newBuilder()
        .setId("web-%d-4711".formatted(number))
        .setIncarnation("%024d".formatted(number))
        .setNode("web-" + number);
  }

  private static PoolRequest renewal(String election, PoolRenewal.Builder renewal) {
    return PoolRequest.newBuilder().setPool(election).setRenewal(renewal).build();
  }

  private PoolResult join(String election, int number) {
    var draft = new PoolDraft(new ElectionPolicy(), new Room(table, election, false), 1, ++version);
    PoolResult result =
        draft.apply(renewal(election, PoolRenewal.newBuilder().setWorker(candidate(number))));
    table = table.with(new PoolEntry(draft.build(1_800_000_000)));
    return result;
  }

  @Test
  @Tag("slow")
  void thereIsRoomFor200ElectionsAndACandidateBeyondTheLimitWaits() {
    for (int election = 0; election < 200; election++) {
      for (int number = 0; number < (election == 0 ? 100 : 10); number++) {
        assertThat(join("e" + election, number).getDecision()).isEqualTo(Decision.DONE);
      }
    }
    assertThat(join("e0", 100).getDecision()).isEqualTo(Decision.WAIT);
    PoolResult refused = join("one-more", 0);
    assertThat(refused.getDecision()).isEqualTo(Decision.FULL);
    assertThat(refused.getReason()).contains("the limit is 200");
    assertThat(table.pools()).hasSize(200);
    assertThat(PoolCodec.INSTANCE.decode(PoolCodec.INSTANCE.encode(table))).isEqualTo(table);
  }

  private Pool apply(PoolRequest request) {
    var draft =
        new PoolDraft(
            new ElectionPolicy(), new Room(table, request.getPool(), false), 1, ++version);
    assertThat(draft.apply(request).getDecision()).isEqualTo(Decision.DONE);
    draft.assign(false);
    table = table.with(new PoolEntry(draft.build(1_800_000_000)));
    return table.pool(request.getPool());
  }

  @ParameterizedTest
  @CsvSource({
    "returns, 1, true",
    "returns, 10, false",
    "resigns, 1, false",
    "leaves, 1, false",
    "is drained, 1, false"
  })
  void onlyLeadersThatReturnAtOnceByThemselvesMakeItRestarting(
      String how, int seconds, boolean restarting) {
    for (int number = 0; number < 3; number++) {
      join("billing", number);
      PoolRenewal.Builder next = PoolRenewal.newBuilder().setWorker(candidate(number)).setSeen(1);
      Grant lead = apply(renewal("billing", next)).grants().get(PoolKind.LEAD);
      assertThat(table.pool("billing").history(PoolKind.LEAD).keepsRestarting()).isFalse();
      version += seconds * 1_000L;
      switch (how) {
        case "resigns" ->
            apply(PoolRequest.newBuilder().setPool("billing").setResign(lead.epoch()).build());
        case "leaves" -> next.getWorkerBuilder().setMax(0);
        case "is drained" -> next.getWorkerBuilder().setDrained(true);
        default -> {}
      }
      apply(renewal("billing", next.putReleased(PoolKind.LEAD, lead.epoch())));
      apply(PoolRequest.newBuilder().setPool("billing").setLeave(candidate(number)).build());
    }
    assertThat(table.pool("billing").history(PoolKind.LEAD).keepsRestarting())
        .isEqualTo(restarting);
  }

  private void stand(int number) {
    join("billing", number);
    apply(renewal("billing", PoolRenewal.newBuilder().setWorker(candidate(number)).setSeen(1)));
  }

  private Pool leave(String election, int number, boolean crashed) {
    return apply(
        PoolRequest.newBuilder()
            .setPool(election)
            .setLeave(candidate(number))
            .setCrashed(crashed)
            .build());
  }

  @ParameterizedTest
  @CsvSource({"1, false", "2, false", "3, false", "1, true"})
  void aPromotedCandidateLeadsNextUnlessItHasGone(int number, boolean goes) {
    IntStream.range(0, 4).forEach(this::stand);
    PoolRequest.Builder promotion = PoolRequest.newBuilder().setPool("billing");
    Holder first =
        apply(promotion.setPromote(candidate(0).getId()).build())
            .holder(PoolKind.LEAD)
            .orElseThrow();
    String id = candidate(number).getId();
    assertThat(apply(promotion.setPromote(id).build()).holder(PoolKind.LEAD)).isEmpty();
    if (goes) {
      leave("billing", number, false);
    }
    Pool after =
        apply(
            renewal(
                "billing",
                PoolRenewal.newBuilder()
                    .setWorker(candidate(0))
                    .setSeen(1)
                    .putReleased(PoolKind.LEAD, first.epoch())));
    assertThat(after.grants().get(PoolKind.LEAD).worker())
        .isNotEqualTo(first.worker().getId())
        .matches(it -> it.equals(id) != goes);
  }

  @Test
  void aCandidateThatCannotLeadIsNotPromoted() {
    List<PoolWorker> drained = List.of(candidate(1).setReady(true).setDrained(true).build());
    assertThat(Succession.refusalOfPromotion("billing", "web-1-4711", drained).orElseThrow())
        .contains("its host is drained");
    assertThat(Succession.refusalOfPromotion("billing", "web-1", drained).orElseThrow())
        .contains("has no candidate web-1");
  }

  /** Lets the time pass in which nobody renews a lease. */
  private Pool silenceFor(Duration time) {
    var timers = new PoolTimers(new ElectionPolicy(), now -> now, now -> now);
    for (long now = 0; now < time.toMillis(); now += 5_000) {
      version += 5_000;
      if (timers.isDue(table.pool("billing"), now)) {
        var draft =
            new PoolDraft(new ElectionPolicy(), new Room(table, "billing", false), 1, version);
        timers.expire(table.pool("billing"), draft, now);
        table = table.with(new PoolEntry(draft.build(1_800_000_000)));
      }
    }
    return table.pool("billing");
  }

  @ParameterizedTest
  @CsvSource({"true, true", "true, false", "false, true", "false, false"})
  void anElectionStaysOnlyIfItsLastCandidateHasCrashed(boolean firstCrashes, boolean lastCrashes) {
    stand(0);
    stand(1);
    assertThat(leave("billing", 0, firstCrashes).isDown()).isFalse();
    assertThat(leave("billing", 1, lastCrashes).isDown()).isEqualTo(lastCrashes);

    assertThat(silenceFor(Duration.ofHours(1)).isRemoved()).isEqualTo(!lastCrashes);
    stand(2);
    assertThat(table.pool("billing").isDown()).isFalse();
  }

  @Test
  void anElectionWhoseLeasesHaveEndedIsDownUntilAnOperatorRemovesIt() {
    stand(0);
    stand(1);

    assertThat(silenceFor(Duration.ofHours(1)).isDown()).isTrue();
    assertThat(
            apply(PoolRequest.newBuilder().setPool("billing").setRemove(true).build()).isRemoved())
        .isTrue();
  }

  @Test
  void theThirdCrashOfALeaderMakesItFailingButPausesNothing() {
    stand(0);
    for (int crashes = 1; crashes <= 3; crashes++) {
      stand(crashes);
      Pool election = leave("billing", crashes - 1, true);
      assertThat(election.failing().isEmpty()).isEqualTo(crashes < 3);
      assertThat(election.holder(PoolKind.LEAD)).isPresent();
    }

    var draft =
        new PoolDraft(new ElectionPolicy(), new Room(table, "billing", false), 1, ++version);
    draft.recover(table.pool("billing").grants());
    assertThat(draft.build(1_800_000_000).failing()).isEmpty();
  }

  @Test
  void electionsThatAreDownKeepNoNameOutAndTheOldestGiveWay() {
    for (int number = 0; number < 102; number++) {
      join("down" + number, 0);
      apply(renewal("down" + number, PoolRenewal.newBuilder().setWorker(candidate(0)).setSeen(1)));
      leave("down" + number, 0, true);
    }
    assertThat(Room.excessRemnants(table.pools())).containsExactly("down1", "down0");
    assertThat(Room.fullness(PoolKind.ELECTION, table.pools())).isZero();

    for (int number = 0; number < 200; number++) {
      assertThat(join("e" + number, 0).getDecision()).isEqualTo(Decision.DONE);
    }
    assertThat(join("down7", 0).getDecision()).isEqualTo(Decision.FULL);
  }

  private static Pool removed(String name, long version) {
    return new Pool(
        PoolRecord.newBuilder()
            .setName(name)
            .setRemoved(true)
            .setIndex(version)
            .setTimestamp(1)
            .build());
  }

  @Test
  void aTableKeepsItsHighestVersionAfterTheTombstonesHaveExpired() {
    var purged =
        PoolTable.of(List.of(removed("a", 5), removed("b", 9), removed("c", 7)))
            .withoutTombstones(Instant.ofEpochSecond(100), 0);
    assertThat(purged.expired()).isEqualTo(2);
    assertThat(purged.value().highestVersion()).isEqualTo(9);
    assertThat(purged.value().withoutTombstones(Instant.ofEpochSecond(100), 0).expired()).isZero();
  }

  @Test
  void aDaemonNamesItsLeaderOnlyUntilItHearsOfAReleaseEvenIfAnAnswerIsLate() {
    PoolRequest asked = renewal("billing", PoolRenewal.newBuilder().setWorker(candidate(1)));
    PoolResult granted =
        PoolResult.newBuilder()
            .setDecision(Decision.DONE)
            .setLease(15_000)
            .putHold("leader", 7)
            .build();
    List<PoolRequest> releases =
        List.of(
            renewal(
                "billing",
                PoolRenewal.newBuilder().setWorker(candidate(1)).putReleased("leader", 7)),
            renewal(
                "billing",
                PoolRenewal.newBuilder()
                    .setWorker(candidate(1).setIncarnation("next"))
                    .setPrevious(candidate(1).getIncarnation())),
            PoolRequest.newBuilder().setPool("billing").setLeave(candidate(1)).build());
    for (PoolRequest release : releases) {
      LocalLeads leads = new LocalLeads();
      leads.onAnswer(asked, granted, 1_000);
      assertThat(leads.of(UNKNOWN, 15_999).map(Holder::epoch)).contains(7L);
      assertThat(leads.of(UNKNOWN, 16_000)).isEmpty();
      leads.onRequest(release);
      assertThat(leads.of(UNKNOWN, 2_000)).isEmpty();
      leads.onAnswer(asked, granted, 1_500);
      assertThat(leads.of(UNKNOWN, 2_000)).isEmpty();
    }
  }
}
