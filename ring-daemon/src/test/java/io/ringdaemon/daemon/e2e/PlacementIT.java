package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ringdaemon.FreePorts;
import io.ringdaemon.daemon.cli.EmbeddedDaemon;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import io.ringdaemon.daemon.harness.StoreProcess;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/**
 * Weights, zones, a pause, a snapshot and {@code resign --to}, with two daemons and Python's
 * workers.
 */
@Tag("slow")
class PlacementIT {
  private static final Duration SOON = Duration.ofMinutes(2);
  private static final String WORKER =
      """
      import ringdaemon, sys
      def task(item):
          with open("starts", "a") as starts:
              starts.write(item.name + "\\n")
          item.wait(3600)
      with ringdaemon.Leader("billing", id=sys.argv[1], lease=120):
          ringdaemon.work("cameras", task, id=sys.argv[1], lease=120)
      """;

  @TempDir Path folder;
  private DaemonProcess node;

  @Test
  void itemsFollowTheirWeightsAndZonesAndAPauseOutlastsARestore() throws Exception {
    int seed = FreePorts.one();
    checkPlacement(seed, List.of("--join=127.0.0.1:" + seed));
  }

  @Tag("thorough")
  @ParameterizedTest
  @ValueSource(strings = {"etcd", "consul"})
  void theSameHoldsInAStore(String kind) throws Exception {
    try (StoreProcess store = StoreProcess.start(kind, folder)) {
      List<String> options = new ArrayList<>(List.of("--set=memberlist.join_through_store=true"));
      store.settings().forEach(it -> options.add("--set=rings.default.kvstore." + it));
      checkPlacement(FreePorts.one(), options);
    }
  }

  private static DaemonProcess addInZone(
      Cluster cluster, String zone, int port, List<String> options) throws IOException {
    List<String> all = new ArrayList<>(options);
    all.add("--set=rings.default.instance_zone=" + zone);
    return cluster.add(zone, port, all);
  }

  private void checkPlacement(int firstPort, List<String> options) throws Exception {
    try (Cluster cluster = EmbeddedDaemon.cluster(folder);
        Programs programs = new Programs(cluster, folder)) {
      node = addInZone(cluster, "east", firstPort, options);
      DaemonProcess west = addInZone(cluster, "west", FreePorts.one(), options);
      cluster.settled(cluster.nodes, SOON);
      Commands.change(node, list("30") + " --weight-column=cost --zone-column=site");
      assertThat(Commands.run(node, "pool cameras --pause")).startsWith("0 ");
      Files.writeString(folder.resolve("worker.py"), WORKER);
      for (DaemonProcess host : cluster.nodes) {
        programs.start(
            host,
            "PYTHONPATH='%s/clients/python' exec python3 -B worker.py %s"
                .formatted(Programs.ROOT, host.name));
      }
      cluster.until(
          SOON, "both have joined", () -> ofWorkers("status").equals(List.of("active", "active")));
      assertThat(Commands.run(west, "pool cameras --resume")).startsWith("0 ");
      cluster.until(SOON, "all run", () -> starts() == 4);
      assertThat(ofWorkers("items")).containsExactly("1", "3");
      assertThat(Commands.run(node, "pool cameras"))
          .contains("outside their zone: 0", "LOAD  SHARE  ZONE");
      assertThat(node.page("/pools/cameras")).contains("100 % of its share of 30");

      for (String option : List.of("", " --dry-run")) {
        assertThat(Commands.run(node, list("\"1,500\"") + option))
            .startsWith("1 ")
            .contains("\"hall\" has an invalid weight \"1,500\"");
      }
      assertThat(Commands.run(node, list("40"))).contains("1 changed");
      assertThat(ofWorkers("load")).containsExactly("40", "30");
      assertThat(Commands.run(node, "status")).contains("hall of the pool cameras weighs more");

      for (String id : List.of("west", "west", "east")) {
        assertThat(Commands.run(node, "resign billing --to=" + id))
            .startsWith("0 " + id + " is the leader");
      }
      assertThat(Commands.run(node, "resign billing --to=north"))
          .startsWith("1 ")
          .contains("no candidate north");
      assertThat(Commands.run(node, "resign default --to=west"))
          .startsWith("1 ")
          .contains("ring of daemons");

      assertThat(Commands.run(node, "pool cameras --pause")).startsWith("0 ");
      assertThat(ofWorkers("items")).containsOnly("0");
      assertThat(starts()).isEqualTo(4);
      assertThat(Commands.run(node, "status"))
          .startsWith("0 ")
          .contains("was paused")
          .doesNotContain("without a worker");
      checkSnapshot();
    }
  }

  private void checkSnapshot() throws Exception {
    Path file = folder.resolve("cluster.snap");
    String restore = "snapshot restore --only=pools/cameras " + file;
    JsonNode saved = node.json("/api/v1/pools/cameras");
    assertThat(Commands.run(node, "snapshot save " + file)).startsWith("0 ");
    assertThat(Files.readString(file, StandardCharsets.ISO_8859_1)).contains("pool-settings");
    assertThat(Commands.run(node, restore)).contains("1 already there");
    assertThat(Commands.run(node, "pool cameras --zone-column="))
        .contains("Settings: --weight-column=cost\n");
    assertThat(Commands.run(node, restore)).startsWith("1 ").contains("differ");
    assertThat(Commands.run(node, "pool cameras --delete")).startsWith("0 ");
    assertThat(Commands.run(node, restore)).contains("1 new");
    await()
        .atMost(SOON)
        .until(() ->
            node.json("/api/v1/pools/cameras").path("pausedAt").equals(saved.path("pausedAt")));
    assertThat(node.json("/api/v1/pools/cameras").path("settings"))
        .isEqualTo(saved.path("settings"));
  }

  /** The command that sets the list. */
  private String list(String costOfHall) throws IOException {
    return "pool cameras --items="
        + Files.writeString(
            folder.resolve("list.csv"),
            "name,cost,site\nhall,"
                + costOfHall
                + ",east\ndoor,10,west\nyard,10,west\ngate,10,west\n");
  }

  private List<String> ofWorkers(String field) throws InterruptedException {
    return node.json("/api/v1/pools/cameras")
        .path("workers")
        .valueStream()
        .map(it -> it.path(field).asString(""))
        .toList();
  }

  private int starts() throws IOException {
    Path file = folder.resolve("starts");
    return Files.exists(file) ? Files.readAllLines(file).size() : 0;
  }
}
