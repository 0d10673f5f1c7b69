package io.ringdaemon.time.internal;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class SilenceClockTest {
  private boolean lapsed;
  private final SilenceClock clock = new SilenceClock(() -> lapsed, 0);

  @Test
  void followsElapsedTimeWhileTicksAreOnlySlightlyLate() {
    clock.onTick(0, 250);
    clock.onTick(340, 590);

    assertThat(clock.at(500)).isEqualTo(500);
  }

  @Test
  void standsStillInAPauseEvenBeforeATickHasNoticedIt() {
    clock.onTick(0, 250);
    assertThat(clock.at(60_000)).isEqualTo(350);

    clock.onTick(60_010, 60_260);
    assertThat(clock.at(60_110)).isEqualTo(450);
  }

  @Test
  void aPauseInALapseCountsOnce() {
    clock.onTick(0, 250);
    clock.onTick(250, 500);
    lapsed = true;
    clock.onTick(3_000, 3_250);
    clock.onTick(3_250, 3_500);
    lapsed = false;

    assertThat(clock.at(3_350)).isEqualTo(350);
  }
}
