package io.ringdaemon.feature.pools;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.pool.PoolKind;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** The option {@code pools.min_lease}. scripts/hosts/chart.py tests it with real daemons. */
class MinLeaseTest {
  @Test
  void onlyAShorterLeaseIsRaised() {
    for (PoolKind kind : PoolKind.values()) {
      assertThat(lease(kind, "{\"incarnation\": \"i\"}")).hasSeconds(60);
      assertThat(lease(kind, "{\"incarnation\": \"i\", \"lease\": \"5s\"}")).hasSeconds(60);
      assertThat(lease(kind, "{\"incarnation\": \"i\", \"lease\": \"90s\"}")).hasSeconds(90);
    }
  }

  private static Duration lease(PoolKind kind, String body) {
    return Duration.ofMillis(
        PoolBodies.renewal(kind, "w", body, () -> "192.0.2.1", Duration.ofSeconds(60))
            .getWorker()
            .getLease());
  }
}
