package io.ringdaemon.whole;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Keepers that hold nothing sleep, but work as soon as they are needed. A sleeping keeper still
 * runs every five seconds, so each test tries several moments of that period.
 */
@Tag("slow")
class AfterRestTest {
  private static void rest(WholeCluster cluster, int moment) {
    cluster.runFor(ofSeconds(30).plusMillis(moment));
  }

  private static Duration timeUntil(WholeCluster cluster, BooleanSupplier condition) {
    long began = cluster.time.nanoTime();
    cluster.until("it has happened", condition);
    return Duration.ofNanos(cluster.time.nanoTime() - began);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1_700, 3_400})
  void allTablesReachANewVoterAtOnce(int moment) {
    try (WholeCluster cluster = new WholeCluster(1, Layout.THREE_VOTERS).start()) {
      SimHost added = cluster.addHost();
      added.start();
      cluster.until("it has joined", cluster::isHealthy);
      SimHost old =
          cluster.hosts.stream().filter(it -> it.leadsIn() == 0).findFirst().orElseThrow();
      String change = "{'remove': ['%s'], 'add': ['%s']}".formatted(old.address(), added.address());
      rest(cluster, moment);

      BooleanSupplier isDone =
          () ->
              old.change("POST", "/api/v1/rings/default/voters", change)
                  .body()
                  .contains("\"done\"");
      assertThat(timeUntil(cluster, isDone)).isLessThan(ofSeconds(5));
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1_700, 3_400})
  void theFirstSessionEndsInTime(int moment) {
    for (Layout layout : new Layout[] {Layout.TWO_HOSTS, Layout.THREE_VOTERS}) {
      try (WholeCluster cluster = new WholeCluster(1, layout).start()) {
        SimHost host = cluster.hosts.get(1);
        rest(cluster, moment);

        host.change("PUT", "/v1/session/create", "{'TTL': '10s'}");
        assertThat(timeUntil(cluster, () -> host.get("/v1/session/list").isEmpty()))
            .as(layout.name())
            .isBetween(ofSeconds(20), ofMillis(21_600));
      }
    }
  }

  @Test
  void aDaemonWithNeitherSeedsNorSavedPeersOnlyWaitsForItsObservePeriod() {
    try (WholeCluster cluster = new WholeCluster(1, Layout.ONE_HOST)) {
      SimHost host = cluster.hosts.get(0);
      host.start();

      assertThat(timeUntil(cluster, () -> host.ask("GET", "/ready", "").status() == 200))
          .isBetween(ofSeconds(5), ofSeconds(6));
    }
  }
}
