package io.ringdaemon.daemon.tables;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.time.LeaseTimes;
import io.ringdaemon.web.Finding;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ShortLeasesTest {
  @ParameterizedTest
  @CsvSource({"1, 5, 7", "3, 9, 11", "5, 13, 15"})
  void theDefaultLeaseIsLongEnoughForEachPatience(int patience, long worker, long service) {
    ShortLeases limit = ShortLeases.withVoters(patience);
    assertThat(limit.includes(worker * 1_000)).isFalse();
    assertThat(limit.includes(worker * 1_000 - 1)).isTrue();
    assertThat(limit.stoppingEarly(LeaseTimes.TERM_BEFORE_END).needed())
        .hasSeconds(service)
        .isLessThanOrEqualTo(LeaseTimes.DEFAULT);
  }

  @Test
  void theWarningNamesTheCauseAndTheLeaseThatEndsIt() {
    assertThat(ShortLeases.inStore().warning("pools", List.of())).isEmpty();

    Finding warning = ShortLeases.inStore().warning("pools", List.of("cameras")).orElseThrow();

    assertThat(warning.what()).contains("etcd or Consul", "cameras");
    assertThat(warning.action()).contains("at least 8s");
  }
}
