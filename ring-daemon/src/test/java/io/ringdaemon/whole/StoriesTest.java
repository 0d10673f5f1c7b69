package io.ringdaemon.whole;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.Sample;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The rules for the lead hold under any mix of troubles. */
@Tag("slow")
class StoriesTest {
  private static final int STEP = 40;

  private static void holds(String story) {
    holds(Story.parse(story));
  }

  private static void holds(Story story) {
    assertThat(StoryPlay.play(story)).as("scripts/soak --stories %s --verbose", story).isEmpty();
  }

  static List<Story> sample() {
    return Sample.of(Story.table(0), STEP, 0);
  }

  @ParameterizedTest
  @MethodSource("sample")
  void theTableHolds(Story story) {
    holds(story);
  }

  @Test
  void aLeaderThatCannotCallStaysBesideAFullDisk() {
    holds("cant-call,full-disk/1");
  }

  @Test
  void oneOfTwoHostsLeadsWhileBothKeepStalling() {
    holds("stalls-often,stalls-often/1");
  }

  @Test
  void aCheckThatWaitedDuringAStallFindsTheLeader() {
    try (WholeCluster cluster = new WholeCluster(1, Layout.TWO_HOSTS)) {
      Workload.start(cluster).allowSplit();
      SimHost leader = cluster.leader();
      cluster.others(leader).forEach(SimHost::powerOff);
      cluster.runFor(Duration.ofSeconds(20));
      leader.freezeDaemon(Duration.ofMillis(1_200));
      assertThat(leader.ask("GET", "/leader", "").status()).isEqualTo(200);
    }
  }

  @Test
  void theWarningOfStallsDoesNotOutlastItsDaemon() {
    try (WholeCluster cluster = new WholeCluster(1, Layout.TWO_HOSTS).start()) {
      SimHost steady = cluster.leader();
      SimHost stalling = cluster.others(steady).get(0);
      cluster.stallRepeatedly(
          stalling::freezeDaemon,
          Duration.ofMillis(600),
          Duration.ofSeconds(1),
          Duration.ofSeconds(15));
      cluster.runFor(Duration.ofSeconds(17));
      assertThat(steady.problems().toString()).contains("host_stalling");

      stalling.stopForRestart();
      cluster.runFor(Duration.ofSeconds(2));
      assertThat(steady.problems().toString()).doesNotContain("host_stalling");
    }
  }

  @Test
  void aRestartBehindAFirewallMakesNoSecondLeader() {
    holds("port-closed,well,well/1");
    holds("cant-call,well,well/2");
    holds("cant-call,well,well/4");
  }

  @Test
  void hostsThatStallInTurnDoNotPassTheLeadAround() {
    holds("stalls-seldom,stalls-seldom/1");
    holds("stalls-often,stalls-often,full-disk/131");
  }

  @Test
  void aCaretakerDoesNotReplaceALeaderThatStalls() {
    holds("stalls-seldom,failing-check/1");
  }

  @Test
  void aLeaderWhoseDiskHangsGivesWayToACaretaker() {
    holds("hanging-disk,failing-check,dead/243");
  }

  @Test
  void aRelayThatStallsDoesNotMoveTheLead() {
    holds("stalls-seldom,port-closed,port-closed/234");
    holds("stalls-seldom,port-closed,port-closed/1");
  }

  @Test
  void aHostWithAWrongClockLeadsIfNoOtherCan() {
    holds("clock-ahead,drained/1");
  }

  @Test
  void aVoterWhoseDiskWasFullIsHealthyAgainWithoutARestart() {
    holds("full-disk,well,well/voters/1");
  }

  @Test
  void theOnlyHostLeftLeadsAlthoughItKeepsStalling() {
    holds("dead,stalls-often/1");
  }
}
