package io.ringdaemon.feature.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class ServiceLoopTest {
  @Test
  void pausesDoubleUpToFiveMinutes() {
    assertThat(LongStream.iterate(0, last -> ServiceLoop.nextPause(last, Duration.ZERO)).limit(8))
        .containsExactly(0L, 10L, 20L, 40L, 80L, 160L, 300L, 300L);
  }

  @Test
  void thePauseIsShortAgainAfterARunOfTenMinutes() {
    assertThat(ServiceLoop.nextPause(300, Duration.ofMinutes(9))).isEqualTo(300);
    assertThat(ServiceLoop.nextPause(300, Duration.ofMinutes(10))).isEqualTo(10);
  }
}
