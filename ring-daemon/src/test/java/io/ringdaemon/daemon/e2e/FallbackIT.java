package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.FreePorts;
import io.ringdaemon.client.Candidate;
import io.ringdaemon.daemon.cli.EmbeddedDaemon;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * {@code work} and Java's candidates while their own daemon is away. The leases are so long that
 * none ends, so only a stand-in explains what happens.
 */
@Tag("slow")
class FallbackIT {
  private static final Duration SOON = Duration.ofMinutes(2);

  @TempDir Path folder;
  private Cluster cluster;
  private DaemonProcess own;
  private DaemonProcess other;
  private final List<String> messages = new CopyOnWriteArrayList<>();

  @Test
  void workGoesOnAndIsHandedOverThroughAnotherDaemon() throws Exception {
    try (Cluster daemons = EmbeddedDaemon.cluster(folder);
        Programs programs = new Programs(daemons, folder)) {
      cluster = daemons;
      startDaemons();
      changeList("--count=1");
      assertThat(leaseOf("old", "")).isGreaterThan(Duration.ofMinutes(8));
      assertThat(leaseOf("new", "?canFallBack=true")).isLessThan(Duration.ofMinutes(8));
      Process worker =
          programs.start(
              own,
              "exec ring-daemon work cameras --id=w --lease=10m -- sh -c 'echo $POOL_ITEM >>starts; exec sleep 900'");
      awaitStarts("0");

      try (Candidate first = candidate(own, "first")) {
        cluster.until(SOON, "the first leads", first::held);
        try (Candidate second = candidate(other, "second")) {
          own.signal("USR1");
          own.end();
          awaitMessage("first renews its lease in the election billing at " + urlOf(other));
          assertThat(first.held()).isTrue();
          assertThat(other.status("/leader?ring=billing")).isEqualTo(503);
          changeList("--add=door");
          awaitStarts("0", "door");
          assertThat(other.json("/api/v1/pools/cameras/items/door").path("host").asString())
              .isEqualTo(own.name);

          own.start();
          awaitMessage("first uses its own daemon again");
          cluster.until(SOON, "it reports", () -> own.status("/leader?ring=billing") == 200);
          cluster.settled(cluster.nodes, SOON);

          own.signal("USR1");
          own.end();
          changeList("--add=gate");
          awaitStarts("0", "door", "gate");
          first.leave();
          worker.destroy();
          cluster.until(SOON, "the second leads", second::held);
          assertThat(programs.result(worker)).startsWith("0 ").contains(urlOf(other));
          cluster.until(
              SOON,
              "the worker has left",
              () ->
                  other
                      .json("/api/v1/pools/cameras")
                      .path("workers")
                      .findValuesAsString("id")
                      .stream()
                      .noneMatch("w"::equals));
        }
      }
    }
  }

  /** The first fallback has no daemon. */
  private void startDaemons() throws IOException {
    int gossipPort = FreePorts.one();
    other = cluster.add("other", gossipPort, List.of());
    own =
        cluster.add(
            "own",
            FreePorts.one(),
            List.of(
                "--join=127.0.0.1:" + gossipPort,
                "--set=restart_grace=5m",
                "--set=pools.min_lease=9m",
                "--set=pools.fallback_skips_min_lease=true",
                "--set=pools.fallback_urls=['http://127.0.0.1:%d', '%s']"
                    .formatted(FreePorts.one(), urlOf(other))));
    cluster.settled(cluster.nodes, SOON);
  }

  private static String urlOf(DaemonProcess daemon) {
    return "http://127.0.0.1:" + daemon.httpPort;
  }

  private void changeList(String option) throws Exception {
    Commands.change(other, "pool cameras " + option);
  }

  /** Of a worker that asks for the default, and takes no items. */
  private Duration leaseOf(String id, String query) throws Exception {
    String path = "/api/v1/pools/cameras/workers/" + id + query;
    JsonNode answer = own.change("POST", path, "{\"incarnation\": \"i\", \"max\": 0}");
    return Duration.ofMillis(answer.path("leaseMillis").asLong());
  }

  private Candidate candidate(DaemonProcess daemon, String id) throws IOException {
    return Candidate.of("billing")
        .daemon(urlOf(daemon))
        .id(id)
        .lease(Duration.ofMinutes(10))
        .log((level, text) -> messages.add(text))
        .start();
  }

  private void awaitMessage(String start) {
    cluster.until(SOON, start, () -> messages.stream().anyMatch(it -> it.startsWith(start)));
  }

  private void awaitStarts(String... items) {
    Path file = folder.resolve("starts");
    cluster.until(
        SOON,
        "each of " + List.of(items) + " has started once",
        () -> Files.exists(file) && Files.readAllLines(file).equals(List.of(items)));
  }
}
