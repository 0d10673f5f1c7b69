package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.cli.EmbeddedDaemon;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import java.net.http.HttpRequest.BodyPublishers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * A client looks up 1,000 keys again and again while instances join, restart and crash. Each key
 * always has an owner, also in a ring with one replica, and soon no key belongs to a dead instance.
 */
@Tag("slow")
class LookupsIT {
  private static final Duration START = Duration.ofMinutes(3);
  private static final Duration SOON = Duration.ofMinutes(1);
  private static final List<String> RINGS = List.of("single", "triple");
  private static final List<String> KEYS =
      IntStream.range(0, 1000).mapToObj(i -> "key-" + i).toList();

  @TempDir Path folder;

  private final Queue<String> failures = new ConcurrentLinkedQueue<>();
  private final AtomicInteger answers = new AtomicInteger();
  private volatile boolean stopped;

  @Test
  void eachKeyHasAnOwnerWhileInstancesComeAndGo() throws Exception {
    try (Cluster cluster = EmbeddedDaemon.cluster(folder)) {
      int port = DaemonProcess.freePort();
      DaemonProcess asked = cluster.add("asked", port, options(port));
      DaemonProcess restarted = cluster.add("restarted", DaemonProcess.freePort(), options(port));
      cluster.settled(cluster.nodes, START);
      cluster.until(START, "ACTIVE in the other rings, too", () -> asked.status("/ready") == 200);
      Thread client = new Thread(() -> lookUp(asked), "client");
      client.start();
      try {
        DaemonProcess killed =
            cluster.addProcess("killed", DaemonProcess.freePort(), options(port));
        cluster.settled(cluster.nodes, START);
        restarted.signal("TERM");
        assertThat(restarted.end()).isZero();
        restarted.start();
        cluster.settled(cluster.nodes, START);
        killed.kill();
        for (String ring : RINGS) {
          cluster.until(
              SOON, "no key belongs to the dead", () -> !owners(asked, ring).contains(killed.name));
        }
        int before = answers.get();
        cluster.until(SOON, "more answers", () -> answers.get() > before + 10);
      } finally {
        stopped = true;
        client.join();
      }
      assertThat(failures).isEmpty();
    }
  }

  private static List<String> options(int seed) {
    List<String> options = new ArrayList<>();
    options.add("--join=127.0.0.1:" + seed);
    RINGS.forEach(ring -> options.add("--set=rings." + ring + ".tokens_observe_period=1s"));
    options.add("--set=rings.single.replication_factor=1");
    return options;
  }

  private void lookUp(DaemonProcess asked) {
    try {
      while (!stopped) {
        for (String ring : RINGS) {
          owners(asked, ring);
        }
        TimeUnit.MILLISECONDS.sleep(20); // leaves processor time to the daemons
      }
    } catch (InterruptedException | RuntimeException failed) {
      failures.add(failed.toString());
    }
  }

  /** The first owners of all keys. */
  private List<String> owners(DaemonProcess asked, String ring) throws InterruptedException {
    List<String> owners = new ArrayList<>();
    String body = DaemonProcess.JSON.writeValueAsString(Map.of("keys", KEYS));
    asked
        .ask(
            asked
                .to("/api/v1/rings/" + ring + "/owners")
                .header("Content-Type", "application/json")
                .POST(BodyPublishers.ofString(body)))
        .ifPresent(response -> {
          JsonNode results = DaemonProcess.JSON.readTree(response.body()).path("results");
          results.forEach(key -> owners.add(key.path("instances").path(0).path("id").asString("")));
          if (owners.size() != KEYS.size() || owners.contains("")) {
            failures.add(ring + ": " + response.statusCode() + " " + response.body());
          }
          answers.incrementAndGet();
        });
    return owners;
  }
}
