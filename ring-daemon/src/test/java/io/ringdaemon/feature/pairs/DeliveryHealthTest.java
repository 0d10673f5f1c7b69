package io.ringdaemon.feature.pairs;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class DeliveryHealthTest {
  private final DeliveryHealth health = new DeliveryHealth();

  private static long second(long second) {
    return Duration.ofSeconds(second).toNanos();
  }

  @Test
  void aLastingFailureIsAProblemUntilARequestSucceeds() {
    health.failed("refused", second(0));
    health.failed("no\nanswer", second(5));
    assertThat(health.problem(second(9))).isEmpty();
    assertThat(health.problem(second(10)).orElseThrow().what()).endsWith(": no answer.");
    assertThat(health.failingFor(second(10))).hasSeconds(10);
    health.succeeded();
    assertThat(health.problem(second(11))).isEmpty();
    assertThat(health.failingFor(second(11))).isZero();
  }

  @Test
  void aFailureIsForgottenIfNothingIsSentAnyMore() {
    health.failed("refused", second(0));
    assertThat(health.problem(second(299))).isPresent();
    assertThat(health.problem(second(300))).isEmpty();
    health.failed("refused", second(400));
    assertThat(health.failingFor(second(401))).hasSeconds(1);
  }
}
