package io.ringdaemon.feature.workers;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.feature.elections.Candidates;
import io.ringdaemon.feature.pools.PoolWorkers;
import io.ringdaemon.gossip.mesh.peers.ClusterLabel;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The option {@code pools.min_lease}. scripts/dev/hosts/chart.py tests it with real daemons. */
class MinLeaseTest {
  @Test
  void onlyAShorterLeaseIsRaised() {
    for (WorkerKind kind : List.of(new PoolWorkers(), new Candidates())) {
      assertThat(lease(kind, "{\"incarnation\": \"i\"}")).hasSeconds(60);
      assertThat(lease(kind, "{\"incarnation\": \"i\", \"lease\": \"5s\"}")).hasSeconds(60);
      assertThat(lease(kind, "{\"incarnation\": \"i\", \"lease\": \"90s\"}")).hasSeconds(90);
    }
  }

  private static Duration lease(WorkerKind kind, String body) {
    return Duration.ofMillis(
        RenewalBody.read(
                kind,
                "w",
                body,
                () -> "192.0.2.1",
                Duration.ofSeconds(60),
                new ClusterLabel("production", true))
            .getWorker()
            .getLease());
  }
}
