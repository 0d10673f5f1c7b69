package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.cli.EmbeddedDaemon;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import io.ringdaemon.daemon.harness.Requests;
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
 * A partition ring grows from three partitions to five and shrinks again, while a client looks up
 * 1,000 keys again and again: each always belongs to a partition with a healthy owner.
 */
@Tag("slow")
class PartitionsIT {
  private static final Duration START = Duration.ofMinutes(3);
  private static final String RING = "/api/v1/partition-rings/parts";
  private static final List<String> KILLED = List.of("store-2", "zone-a-0", "zone-a-1");
  private static final List<String> KEYS =
      IntStream.range(0, 1000).mapToObj(i -> "key-" + i).toList();

  @TempDir Path folder;

  private final Queue<String> failures = new ConcurrentLinkedQueue<>();
  private final AtomicInteger answers = new AtomicInteger();
  private volatile boolean stopped;

  @Test
  void everyKeyHasAnOwnedPartitionWhileTheRingGrowsAndShrinks() throws Exception {
    try (Cluster cluster = EmbeddedDaemon.cluster(folder)) {
      int seed = DaemonProcess.freePort();
      for (int i = 0; i < 3; i++) {
        add(cluster, i, seed);
      }
      cluster.settled(cluster.nodes, START);
      DaemonProcess asked = cluster.nodes.get(0);
      cluster.until(START, "3 active", () -> states(asked).equals("0:active 1:active 2:active"));
      Thread client = new Thread(() -> lookUp(asked), "client");
      client.start();
      try {
        add(cluster, 3, seed);
        add(cluster, 4, seed);
        for (DaemonProcess node : cluster.nodes) {
          cluster.until(
              START,
              "5 active",
              () -> states(node).equals("0:active 1:active 2:active 3:active 4:active"));
        }
        // On two nodes at once.
        assertThat(edit(cluster, 1, 3, "inactive")).isEqualTo(204);
        assertThat(edit(cluster, 2, 4, "inactive")).isEqualTo(204);
        assertThat(edit(cluster, 2, 4, "pending")).isEqualTo(409);
        cluster.until(
            START,
            "2 inactive",
            () -> states(asked).equals("0:active 1:active 2:active 3:inactive 4:inactive"));
        cluster.nodes.get(3).terminate();
        cluster.nodes.get(4).terminate();
        cluster.until(START, "2 deleted", () -> states(asked).equals("0:active 1:active 2:active"));
      } finally {
        stopped = true;
        client.join();
      }
      assertThat(failures).as(cluster::logs).isEmpty();
      assertThat(answers).hasPositiveValue();
      ownerIsKilledAndForgotten(cluster, asked);
    }
  }

  @Test
  void everyKeyHasAHealthyOwnerWhenAZoneIsLost() throws Exception {
    try (Cluster cluster = EmbeddedDaemon.cluster(folder)) {
      int seed = DaemonProcess.freePort();
      for (String zone : List.of("a", "b")) {
        for (int number = 0; number < 2; number++) {
          add(
              cluster,
              "zone-" + zone + "-" + number,
              cluster.nodes.isEmpty() ? seed : DaemonProcess.freePort(),
              seed,
              "--set=rings.default.instance_zone=" + zone);
        }
      }
      cluster.settled(cluster.nodes, START); // an owner can be known before its instance
      DaemonProcess asked = cluster.node("zone-b-0");
      cluster.until(
          START,
          "2 active with 2 owners each",
          () ->
              states(asked).equals("0:active 1:active")
                  && owners(asked, 0).size() == 2
                  && owners(asked, 1).size() == 2);
      Thread client = new Thread(() -> lookUp(asked), "client");
      client.start();
      try {
        List<DaemonProcess> lost = List.of(cluster.node("zone-a-0"), cluster.node("zone-a-1"));
        lost.forEach(DaemonProcess::killNow);
        cluster.until(
            START,
            "both are unhealthy",
            () ->
                asked.json("/api/v1/rings").path("rings").path(0).path("healthyCount").asInt()
                    == 2);
        int before = answers.get();
        cluster.until(START, "another answer", () -> answers.get() > before || !failures.isEmpty());
      } finally {
        stopped = true;
        client.join();
      }
      assertThat(failures).as(cluster::logs).isEmpty();
      assertThat(answers).hasPositiveValue();
      assertThat(asked.metric("ring_daemon_partitions_without_owner")).isZero();
    }
  }

  private static void ownerIsKilledAndForgotten(Cluster cluster, DaemonProcess asked)
      throws InterruptedException {
    DaemonProcess dead = cluster.nodes.get(2);
    dead.kill();
    cluster.until(
        START,
        "the page says what is wrong",
        () -> asked.page("/partition-ring").contains("Partition 2 has no healthy owner."));
    assertThat(asked.metric("ring_daemon_partitions_without_owner")).isEqualTo(1);
    asked.forget(dead.name);
    cluster.until(START, "its ownership ends", () -> owners(asked, 2).isEmpty());
  }

  private static void add(Cluster cluster, int number, int seed) throws Exception {
    add(cluster, "store-" + number, number == 0 ? seed : DaemonProcess.freePort(), seed);
  }

  private static void add(Cluster cluster, String name, int port, int seed, String... more)
      throws Exception {
    List<String> options = new ArrayList<>(List.of(more));
    options.add("--join=127.0.0.1:" + seed);
    // An owner may stand still for 6 s. One that was killed is still noticed at once.
    options.add("--set=memberlist.ping_interval=1s");
    options.add(
        "--set=partition_rings.parts={min_partition_owners_duration: 1s,"
            + " delete_inactive_partition_after: 5s}");
    if (KILLED.contains(name)) {
      cluster.addProcess(name, port, options);
    } else {
      cluster.add(name, port, options);
    }
  }

  /** {@code 0:active 1:pending}. */
  private static String states(DaemonProcess node) throws InterruptedException {
    List<String> states = new ArrayList<>();
    for (JsonNode one : node.json(RING).path("partitions")) {
      states.add(one.path("partition").asInt() + ":" + one.path("state").asString(""));
    }
    return String.join(" ", states);
  }

  private static JsonNode owners(DaemonProcess node, int partition) throws InterruptedException {
    return node.json(RING).path("partitions").path(partition).path("owners");
  }

  private static int edit(Cluster cluster, int node, int partition, String state) throws Exception {
    DaemonProcess asked = cluster.nodes.get(node);
    String body = "{\"state\":\"" + state + "\"}";
    return Requests.send(asked.to(RING + "/partitions/" + partition), "PUT", body).statusCode();
  }

  private void lookUp(DaemonProcess asked) {
    String body = DaemonProcess.JSON.writeValueAsString(Map.of("keys", KEYS));
    try {
      while (!stopped) {
        asked
            .ask(
                asked
                    .to(RING + "/partition")
                    .header("Content-Type", "application/json")
                    .POST(BodyPublishers.ofString(body)))
            .ifPresent(response -> check(DaemonProcess.JSON.readTree(response.body())));
        TimeUnit.MILLISECONDS.sleep(20); // leaves processor time to the daemons
      }
    } catch (InterruptedException | RuntimeException failed) {
      failures.add(failed.toString());
    }
  }

  private void check(JsonNode answer) {
    JsonNode results = answer.path("results");
    answers.incrementAndGet();
    if (results.size() != KEYS.size()) {
      failures.add(answer.toString());
    }
    for (JsonNode key : results) {
      if (key.path("owners").isEmpty()) {
        failures.add(key.toString());
      }
    }
  }
}
