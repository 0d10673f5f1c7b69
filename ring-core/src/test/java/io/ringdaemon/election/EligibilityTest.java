package io.ringdaemon.election;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.election.LeaderRecord.Abstention;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.ring.Instance;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class EligibilityTest {
  private final Probations probations = new Probations();
  private final Abstentions abstentions = new Abstentions();
  private final Eligibility eligibility =
      new Eligibility(
          new Election.Config("a", new NodeLife("a", 1), Policy.LOWEST_TOKEN, Duration.ZERO, 0),
          TestRing.ring("a:10"),
          probations,
          abstentions);

  private static ElectionView view(String ring, LeaderRecord record) {
    return new ElectionView(
        TestRing.ring(ring), record, Optional.empty(), 0, TestRing.START, false);
  }

  private String chosen(String ring) {
    return eligibility.chosen(view(ring, LeaderRecord.EMPTY)).map(Instance::id).orElse("nobody");
  }

  @Test
  void aLongerProbationIsNotShortened() {
    probations.add("a", Duration.ofSeconds(10), 0);
    probations.add("a", Duration.ofSeconds(1), 0);
    assertThat(probations.has("a", Duration.ofSeconds(9).toNanos())).isTrue();
    assertThat(probations.has("a", Duration.ofSeconds(10).toNanos())).isFalse();
  }

  @Test
  void anAbstentionThatTheRecordNoLongerHasDoesNotCount() {
    Abstention minute = Abstention.from(TestRing.START, Duration.ofMinutes(1), 0);
    ElectionView view = view("a:10", LeaderRecord.EMPTY.withAbstention("a", minute));
    abstentions.onRecord(view.record(), 0);
    assertThat(abstentions.of("a", view)).contains(minute);
    abstentions.onRecord(LeaderRecord.EMPTY, 0);
    assertThat(abstentions.of("a", view)).isEmpty();
  }

  /** Or one message could keep all instances from leading. */
  @Test
  void onlyTheLastLeaderCanBeAskedToResign() {
    long epoch = 7;
    Abstention resignation = Abstention.from(TestRing.START, Duration.ofMinutes(1), epoch);
    Abstention later = Abstention.from(TestRing.START, Duration.ofMinutes(1), epoch + 1);
    LeaderRecord record =
        LeaderRecord.EMPTY
            .withClaim(new LeaderRecord.Claim(epoch, "a", "", "a", 1, 1, true))
            .withAbstention("a", resignation)
            .withAbstention("b", resignation)
            .withAbstention("c", later);
    abstentions.onRecord(record, 0);
    long after = Eligibility.PROBATION.toNanos();
    for (String id : List.of("a", "b", "c")) {
      assertThat(abstentions.of(id, viewAt(after - 1, record))).as(id).isPresent();
      assertThat(abstentions.of(id, viewAt(after, record)).isPresent()).isEqualTo(id.equals("a"));
    }
  }

  private static ElectionView viewAt(long nanoTime, LeaderRecord record) {
    return new ElectionView(
        TestRing.ring("a:10 b:20 c:30"), record, Optional.empty(), nanoTime, TestRing.START, false);
  }

  @Test
  void aVacantLeadGoesToTheSteadiestOnceAHostIsOverItsBudget() {
    assertThat(chosen("a:10^ b:20^ c:30")).isEqualTo("a");
    assertThat(chosen("a:10^^ b:20^ c:30")).isEqualTo("c");
    assertThat(chosen("a:10^^ b:20^ c:30!")).isEqualTo("b");
    assertThat(chosen("a:10^^ b:20^^ c:30!")).isEqualTo("a");
  }

  @Test
  void aHostThatStallsDoesNotTakeTheLeadFromOneThatStallsMore() {
    var led = LeaderRecord.EMPTY.withClaim(new LeaderRecord.Claim(7, "b", "", "b", 1, 1, false));

    assertThat(eligibility.chosen(view("a:10^ b:20^^", led)).map(Instance::id)).contains("b");
  }

  @Test
  void theReasonForPassingOverTheLowestTokenIsItsStanding() {
    var led = LeaderRecord.EMPTY.withClaim(new LeaderRecord.Claim(7, "b", "", "b", 1, 1, false));
    assertThat(eligibility.standings(view("a:10 b:20", led)).passedOver()).isEmpty();
    assertThat(eligibility.standings(view("a:10^^ b:20", led)).passedOver())
        .isEqualTo(Map.of("a", Standing.STALLING.reason()));

    probations.add("a", Duration.ofSeconds(5), 0);
    assertThat(eligibility.standings(view("a:10 b:20", led)).passedOver())
        .isEqualTo(Map.of("a", Standing.ON_PROBATION.reason()));
  }

  /** The others read its level, and pass it over by the same rule. */
  @Test
  void aHostThatGivesWayNeedsNoAbstention() {
    assertThat(eligibility.toWrite(view("a:10^^ b:20", LeaderRecord.EMPTY), true)).isEmpty();
  }

  @Test
  void theChoiceFollowsEachChangeOfTheRing() {
    assertThat(chosen("a:10")).isEqualTo("a");
    assertThat(chosen("a:10 b:5")).isEqualTo("b");
    assertThat(chosen("a:5 b:10")).as("they swapped their tokens").isEqualTo("a");
    assertThat(chosen("a:5! b:10 c:7~")).isEqualTo("b");
    assertThat(chosen("a:5! b:10? c:7~")).isEqualTo("nobody");
    assertThat(chosen("c:7")).isEqualTo("c");
    assertThat(chosen("")).isEqualTo("nobody");
  }
}
