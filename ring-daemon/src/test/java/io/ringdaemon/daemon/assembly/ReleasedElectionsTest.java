package io.ringdaemon.daemon.assembly;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Hosts with an election, a large pool and stamped voters. Release 0.5.0 wrote {@code
 * released/elections} with its clock set to November 2023. The third voter was removed, but both
 * configurations still list it. The daemons stopped for a restart while a candidate led and a
 * worker held items, each with a lease of 10 minutes. {@code answers.json} has what "one" answered
 * before that.
 */
@Tag("slow")
final class ReleasedElectionsTest {
  // The epochs of the grants, which are also the last versions that their holders have seen.
  private static final long ITEMS = 1_700_000_044_786L;
  private static final long TERM = 1_700_000_050_102L;

  @TempDir Path folder;

  @Test
  void theLeaderTheListAndTheVotersAreRestored() throws Exception {
    try (ReleasedHosts hosts = new ReleasedHosts("elections", folder)) {
      hosts.start("one");
      hosts.start("two");
      hosts.awaitLeader();

      JsonNode first =
          renew(
              hosts,
              "elections/billing/candidates/first",
              "\"seen\": " + TERM + ", \"port\": 9000");
      assertThat(first.at("/hold/leader").asLong(0)).isEqualTo(TERM);
      JsonNode second = renew(hosts, "elections/billing/candidates/second", "\"seen\": " + TERM);
      assertThat(second.path("hold")).isEmpty();
      JsonNode worker =
          renew(hosts, "pools/cameras/workers/w", "\"seen\": " + ITEMS + ", \"max\": 2");
      assertThat(worker.at("/hold/camera-00").asLong(0)).isEqualTo(ITEMS);
      assertThat(worker.at("/data/camera-01").asString()).isEqualTo("01".repeat(500));
      hosts.awaitSavedAnswers();

      // The list is too long for one piece.
      JsonNode items = hosts.ask("GET", "/api/v1/pools/cameras", 200).path("items");
      assertThat(items).hasSize(70);
      for (int i = 0; i < 70; i++) {
        String number = "%02d".formatted(i);
        assertThat(items.get(i).path("item").asString()).isEqualTo("camera-" + number);
        assertThat(items.get(i).path("data").asString()).isEqualTo(number.repeat(500));
      }
    }
  }

  /** Only its first request has named the lease. */
  private static JsonNode renew(ReleasedHosts hosts, String path, String fields) throws Exception {
    String body = "{\"incarnation\": \"k3x9\", " + fields + "}";
    JsonNode answer = hosts.ask("POST", "/api/v1/" + path + "?wait=0s", body, 200);
    assertThat(answer.path("leaseMillis").asLong(0)).isGreaterThan(300_000);
    return answer;
  }
}
