package io.ringdaemon.ring;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class HealthCauseTest {
  @ParameterizedTest
  @CsvSource({
    "drained for maintenance, DRAINED",
    "its node has left, LEFT",
    "its node host-1 has left, LEFT",
    "its node stopped answering, OTHER",
    "its check fails: the database has left, OTHER",
    "its check fails: drained for maintenance, OTHER"
  })
  void theCauseIsDecodedFromTheReasonInTheApi(String reason, Health.Cause cause) {
    assertThat(Health.Cause.parse(reason)).isEqualTo(cause);
  }
}
