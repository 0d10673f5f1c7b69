package io.ringdaemon.election;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class DisruptionDetectorTest {
  private static final Instant START = Instant.ofEpochSecond(1_000);
  private DisruptionDetector detector = new DisruptionDetector(0, START, 1);
  private long millis;
  private long wallAhead;

  private Optional<DisruptionDetector.Disruption> after(long pause, int others) {
    millis += pause;
    return detector.tick(millis * 1_000_000, START.plusMillis(millis + wallAhead), others);
  }

  @Test
  void aSteadyLoopIsTrusted() {
    for (int i = 0; i < 100; i++) {
      assertThat(after(250, 4)).isEmpty();
    }
  }

  @Test
  void aPauseIsADisruptionAndALongOneLastsLonger() {
    assertThat(after(1_500, 4))
        .hasValueSatisfying(
            it -> assertThat(it.probation()).isEqualTo(Eligibility.SHORT_PROBATION));
    assertThat(after(250, 4)).isEmpty();
    after(60_000, 4);
    assertThat(rest(60_000)).isEqualTo(5);
  }

  private long rest(long pause) {
    return after(pause, 4).orElseThrow().probation().toSeconds();
  }

  @Test
  void repeatedPausesExtendTheProbation() {
    assertThat(rest(1_100)).isEqualTo(1);
    assertThat(rest(1_100)).isEqualTo(10);
    assertThat(rest(1_100)).isEqualTo(20);
    for (int i = 0; i < 10; i++) {
      after(1_100, 4);
    }
    assertThat(rest(1_100)).isEqualTo(80);
    for (int i = 0; i < 300; i++) {
      after(250, 4);
    }
    assertThat(rest(1_100)).isEqualTo(1);
  }

  @Test
  void aSuspendedHostIsDetectedByItsWallClock() {
    after(250, 4);
    wallAhead = 2_000;
    assertThat(after(250, 4)).isPresent();
    assertThat(after(250, 4)).isEmpty();
  }

  @Test
  void patienceAllowsALongerPauseButNoLongerSuspension() {
    detector = new DisruptionDetector(0, START, 4);
    assertThat(after(4_000, 4)).isEmpty();
    assertThat(after(4_001, 4)).isPresent();
    wallAhead = 1_100;
    assertThat(after(250, 4)).isPresent();
  }

  @Test
  void aJumpOfTheWallClockIsReportedOnce() {
    after(250, 4);
    wallAhead = 3_600_000;
    assertThat(after(250, 4)).isPresent();
    assertThat(after(250, 4)).isEmpty();
  }

  @Test
  void losingMoreThanHalfOfThreeOrMoreOthersAtOnceIsADisruption() {
    after(250, 4);
    assertThat(after(250, 2)).isEmpty();
    assertThat(after(250, 1)).isPresent();
  }

  @Test
  void ofTwoTheSurvivorTrustsItself() {
    after(250, 1);
    assertThat(after(250, 0)).isEmpty();
  }

  private void quiet(int seconds, int others) {
    for (int i = 0; i < 4 * seconds; i++) {
      assertThat(after(250, others)).isEmpty();
    }
  }

  @Test
  void aPauseIsRepeatedIfTheLastOneWasLessThanAMinuteAgo() {
    for (long probation : new long[] {1, 10, 20, 40}) {
      assertThat(rest(1_100)).isEqualTo(probation);
      quiet(50, 4);
    }
    quiet(20, 4);
    assertThat(rest(1_100)).isEqualTo(1);
    assertThat(rest(1_100)).isEqualTo(10);
  }

  @Test
  void theLossOfMostOthersIsADisruptionForSevenSeconds() {
    quiet(10, 4);
    int ticks = 0;
    while (after(250, 1).isPresent()) {
      ticks++;
    }
    assertThat(ticks).isEqualTo(28);
    quiet(10, 1);
  }

  @Test
  void othersThatAreLostDuringAPauseAreNotLostAtOnce() {
    quiet(10, 4);
    assertThat(after(1_500, 1)).isPresent();
    quiet(10, 1);
  }
}
