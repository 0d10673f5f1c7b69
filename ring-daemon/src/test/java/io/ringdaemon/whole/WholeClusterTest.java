package io.ringdaemon.whole;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

@Tag("slow")
class WholeClusterTest {
  @Test
  void aKilledLeaderIsReplacedIsReportedOnceAndReturnsWithItsTokens() {
    try (WholeCluster cluster = new WholeCluster(1, Layout.THREE_VOTERS)) {
      Workload work = Workload.start(cluster);
      SimHost victim = cluster.leader();
      SimHost other = cluster.others(victim).get(0);
      String entry = "/api/v1/rings/default/instances/" + victim + "?tokens=true";
      JsonNode tokens = other.get(entry).required("tokens");

      victim.powerOff();
      cluster.until("a message", () -> !cluster.messages.isEmpty());
      assertThat(cluster.leaders()).hasSize(1).doesNotContain(victim);
      assertThat(work.ledger.resting(Duration.ZERO)).isEmpty();
      assertThat(other.ask("GET", "/ring", "").body()).contains(victim + " is down", "Forget");

      victim.start();
      work.startPrograms(victim);
      work.awaitAll();
      cluster.runFor(Duration.ofMinutes(1));
      assertThat(other.get(entry).path("tokens")).hasSize(128).isEqualTo(tokens);
      assertThat(cluster.messages)
          .extracting(it -> it.path("event").asString() + " " + it.path("code").asString())
          .containsExactly("problem_start host_down", "problem_end host_down");
    }
  }
}
