package io.ringdaemon.election;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class StallBudgetTest {
  private static final long MILLI = 1_000_000;
  private static final long TICK = 250 * MILLI;

  private StallBudget budget = new StallBudget(1, 0);
  private long now;

  private void run(int millis) {
    for (int i = 0; i < millis / 250; i++) {
      stall(0);
    }
  }

  private void stall(int millis) {
    long due = now + TICK;
    now = due + millis * MILLI;
    budget.onTick(due, now);
  }

  @Test
  void aSingleStallCountsForNothing() {
    run(10_000);
    stall(25_000);
    run(3_000);

    assertThat(budget.level()).isEqualTo(StallLevel.STEADY);
    assertThat(budget.endsLead()).isFalse();
  }

  @Test
  void fivePausesInARowDeserveAWarningWithinTheBudget() {
    for (int i = 0; i < 5; i++) {
      run(10_000);
      assertThat(budget.deservesWarning()).isFalse();
      stall(1_000);
    }
    assertThat(budget.deservesWarning()).isTrue();
    assertThat(budget.endsLead()).isFalse();
    run(31_000);
    assertThat(budget.deservesWarning()).isFalse();
  }

  @Test
  void aSlowStartAndSlightlyLateTicksAreNoStalls() {
    stall(2_000);
    stall(2_000);
    for (int i = 0; i < 200; i++) {
      stall(100);
    }

    assertThat(budget.level()).isEqualTo(StallLevel.STEADY);
  }

  @Test
  void stallsWithoutAnyPunctualTickEndTheLead() {
    run(10_000);
    for (int i = 0; i < 16; i++) {
      stall(500);
    }

    assertThat(budget.endsLead()).isTrue();
  }

  @Test
  void theOthersGetTimeToAnnounceThatTheyStalledToo() {
    run(10_000);
    stall(4_500);
    run(1_000);
    stall(4_500);
    assertThat(budget.level()).isEqualTo(StallLevel.OVER_BUDGET);

    run(1_000);
    assertThat(budget.endsLead()).isFalse();
    run(250);
    assertThat(budget.endsLead()).isTrue();
  }

  @Test
  void aLeaderIsWithinItsBudgetLongBeforeOthersThatStalledWithItAreSteady() {
    run(10_000);
    stall(4_500);
    stall(4_500);
    run(25_500);
    assertThat(budget.endsLead()).isFalse();

    run(4_000);
    assertThat(budget.level()).isEqualTo(StallLevel.OVER_BUDGET);
    run(1_000);
    assertThat(budget.level()).isEqualTo(StallLevel.STEADY);
  }

  @Test
  void patienceKeepsTheLeadButNotTheWarning() {
    budget = new StallBudget(4, 0);
    run(10_000);
    for (int i = 0; i < 4; i++) {
      stall(2_000);
      run(5_000);
    }

    assertThat(budget.level()).isEqualTo(StallLevel.STEADY);
    assertThat(budget.endsLead()).isFalse();
    assertThat(budget.deservesWarning()).isTrue();
  }

  @Test
  void aLeaderThatHasGivenWayHoldsBackUntilItHasBeenSteadyForTenMinutes() {
    run(10_000);
    stall(4_500);
    stall(4_500);
    run(2_000);
    budget.onLeadEnded(false, false, now);
    run(300_000);
    assertThat(budget.deservesWarning()).isFalse();

    stall(2_000);
    stall(2_000);
    run(630_000);
    assertThat(budget.holdsBack()).isTrue();
    run(5_000);
    assertThat(budget.holdsBack()).isFalse();
  }

  private void loseLeadToAStall(int runsBefore, boolean bySuspicion) {
    run(runsBefore);
    stall(1_200);
    budget.onLeadEnded(bySuspicion, false, now);
  }

  @Test
  void theSecondLossBySuspicionWithinTenMinutesBeginsTheSameWait() {
    loseLeadToAStall(10_000, true);
    loseLeadToAStall(601_000, true);
    loseLeadToAStall(60_000, false);
    run(60_000);
    budget.onLeadEnded(true, true, now); // for another reason
    assertThat(budget.holdsBack()).isFalse();

    loseLeadToAStall(60_000, true);
    assertThat(budget.holdsBack()).isTrue();
  }

  @Test
  void aShortStallCountsOnlyIfTheLeaderWasReplaced() {
    run(10_000);
    for (boolean isReplaced : List.of(false, false, true, false)) {
      stall(315);
      budget.onLeadEnded(true, isReplaced, now);
      run(10_000);
    }
    assertThat(budget.holdsBack()).isFalse();

    stall(600);
    budget.onLeadEnded(true, true, now);
    assertThat(budget.holdsBack()).isTrue();
  }

  @Test
  void oneStallCostsOneLead() {
    loseLeadToAStall(10_000, true);
    run(500);
    budget.onLeadEnded(true, true, now);

    assertThat(budget.holdsBack()).isFalse();
  }

  @Test
  void theAlertNamesAFewHosts() {
    assertThat(StallBudget.alert(List.of("a", "b", "c", "d", "e", "f", "g")))
        .startsWith("Hosts that keep stalling: a, b, c, d, e and 2 more. ");
  }
}
