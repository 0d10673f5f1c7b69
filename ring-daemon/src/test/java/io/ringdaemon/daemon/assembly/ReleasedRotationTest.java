package io.ringdaemon.daemon.assembly;

import static io.ringdaemon.daemon.assembly.ReleasedDataTest.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.cli.Outcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Hosts with pools, in the middle of a rotation. Release 0.4.0 wrote {@code released/rotation} with
 * its clock set to November 2023. "one" has run {@code rotate --begin}, which printed the join
 * token; "two" hasn't accepted it, and the third voter hasn't joined. Both daemons stopped for a
 * restart while a worker held items and a process was registered. {@code answers.json} has what
 * "one" answered before that.
 */
@Tag("slow")
final class ReleasedRotationTest {
  /** The version that the worker has seen last, and the epoch of its items. */
  private static final long GRANT = 1_700_000_040_974L;

  @TempDir Path folder;
  private ReleasedHosts hosts;

  @BeforeEach
  void copy() throws Exception {
    hosts = new ReleasedHosts("rotation", folder);
  }

  @AfterEach
  void stop() {
    hosts.close();
  }

  @Test
  void poolsAndJobsAreRestoredAndTheirProcessesGoOn() throws Exception {
    hosts.start("one");
    hosts.start("two");
    hosts.awaitLeader();

    // A registration isn't on disk: its process brings it back, with the date that it was given.
    String registration =
        """
        {"incarnation": "k3x9", "port": 9000, "ttl": "10m", "registeredAt": "2023-11-14T22:14:02.065Z"}
        """;
    hosts.ask("PUT", "/api/v1/rings/cache/registrations/web-1", registration, 200);
    hosts.awaitSavedAnswers();

    // The worker has a lease of 10 minutes, which only its first request has named.
    String renewal = "{\"incarnation\": \"k3x9\", \"seen\": %d, \"max\": 2}".formatted(GRANT);
    JsonNode answer = hosts.ask("POST", "/api/v1/pools/cameras/workers/w", renewal, 200);
    assertThat(answer.at("/hold/door").asLong(0)).isEqualTo(GRANT);
    assertThat(answer.at("/hold/gate").asLong(0)).isEqualTo(GRANT);
    assertThat(answer.path("leaseMillis").asLong(0)).isGreaterThan(300_000);
  }

  @Test
  void theRotationCanBeFinished() throws Exception {
    hosts.start("one");
    hosts.start("two");
    eventually(() ->
        assertThat(hosts.ask("GET", "/api/v1/health", 200).toString())
            .containsPattern("missing on 127.0.0.1:\\d+, two"));
    assertThat(hosts.run("one", "rotate", "--finish").err()).contains("two (");

    succeeds("two", "rotate", "--accept");
    hosts.init(2, "three", "--join");
    hosts.start("three");
    for (String host : List.of("one", "two")) {
      succeeds(host, "rotate", "--finish");
      assertThat(folder.resolve(host).resolve("gossip.keys"))
          .hasSameTextualContentAs(folder.resolve("three/gossip.keys"));
      assertThat(folder.resolve(host).resolve("http.auth"))
          .content()
          .doesNotContain(Files.readAllLines(hosts.saved.resolve("two/http.auth")).get(1));
    }
    eventually(() ->
        assertThat(hosts.ask("GET", "/api/v1/rings/default", 200).findValuesAsString("id"))
            .contains("one", "two", "three"));
  }

  private void succeeds(String host, String... command) throws IOException {
    Outcome outcome = hosts.run(host, command);
    assertThat(outcome.code()).as(outcome.err()).isZero();
  }
}
