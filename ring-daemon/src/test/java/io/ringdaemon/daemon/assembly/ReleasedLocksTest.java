package io.ringdaemon.daemon.assembly;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/**
 * Hosts with strong locks, a job with due times, a paused job, and the history of a pool and of an
 * election. Release 0.6.0 wrote {@code released/locks} with its clock set to November 2023. The
 * daemons stopped for a restart while a session held a key, and a worker with a fallback held
 * items. {@code answers.json} has what "one" answered before that, without what changes with time.
 */
@Tag("slow")
final class ReleasedLocksTest {
  private static final String SESSION = "c550f446-f711-4d3d-9864-596cbd465bf5";
  private static final long LOCK_INDEX = 1_700_000_051_686_000L;
  private static final long ITEMS = 1_700_000_064_087L; // the epoch of the worker's grants

  @TempDir Path folder;

  /** The file of advisory locks has the same keys, so it could hide the loss of the strong ones. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void locksDueTimesAndHistoryAreRestored(boolean withAdvisoryFile) throws Exception {
    try (ReleasedHosts hosts = new ReleasedHosts("locks", folder)) {
      for (String host : List.of("one", "two")) {
        if (!withAdvisoryFile) {
          Files.delete(folder.resolve(host).resolve("data/default.locks"));
        }
        hosts.start(host);
      }
      hosts.awaitLeader();
      hosts.awaitSavedAnswers();

      String rival =
          hosts.ask("PUT", "/v1/session/create", "{\"NodeChecks\": []}", 200).path("ID").asString();
      assertThat(hosts.ask("PUT", "/v1/kv/lead?acquire=" + rival, 200)).hasToString("false");
      assertThat(hosts.ask("PUT", "/v1/kv/lead?acquire=" + SESSION, 200)).hasToString("true");
      assertThat(hosts.ask("GET", "/v1/kv/lead", 200).at("/0/ModifyIndex").asLong())
          .isGreaterThan(LOCK_INDEX);

      // Both jobs last ran long ago. Only the pause and the saved due time keep them from running.
      String begin = "/api/v1/jobs/%s/begin?holder=b&every=24h";
      String taken = "&due=1700000000000&next=1700086400000";
      hosts.ask("POST", begin.formatted("backup"), 409);
      hosts.ask("POST", begin.formatted("report") + taken, 409);
      hosts.ask("POST", begin.formatted("report") + "&due=1700086400000&next=1700172800000", 200);

      String label = HexFormat.of().formatHex("ring-c605d4108b0461fe".getBytes(UTF_8));
      String renewal =
          "{\"incarnation\": \"k3x9\", \"seen\": %d, \"fallback\": \"cluster=%s/active//one\"}";
      JsonNode worker =
          hosts.ask(
              "POST",
              "/api/v1/pools/cameras/workers/second?wait=0s",
              renewal.formatted(ITEMS, label),
              200);
      assertThat(worker.at("/hold/door").asLong(0)).isEqualTo(ITEMS);
    }
  }
}
