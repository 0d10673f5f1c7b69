package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.ringdaemon.FreePorts;
import io.ringdaemon.daemon.cli.EmbeddedDaemon;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import io.ringdaemon.daemon.harness.Requests;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** {@code pool} and {@code work} with three voters. */
@Tag("slow")
class PoolsIT {
  private static final Duration SOON = Duration.ofMinutes(2);
  private static final int ITEMS = 12;

  /**
   * Each child holds a lock on its item's file, so a second child for the item notices the first.
   */
  private static final String CHILD =
      """
      #!/bin/sh
      [ "$1" = "$POOL_ITEM" ] || echo "$1" >>faults
      [ "$1" != poison ] || exit 3
      exec 9>"lock-$1"
      flock -n 9 || echo "two children for $1" >>faults
      echo "$POOL_EPOCH $1" >>starts
      exec sleep 900
      """;

  @TempDir Path folder;
  private Cluster cluster;
  private Programs programs;

  @Test
  void eachItemHasOneChildThroughJoinsRestartsFreezesKillsAndDrains() throws Exception {
    try (Cluster daemons = EmbeddedDaemon.cluster(folder);
        Programs started = new Programs(daemons, folder)) {
      cluster = daemons;
      programs = started;
      startVoters();
      DaemonProcess one = cluster.nodes.get(0);
      assumeTrue(programs.run(one, "which flock").startsWith("0 "), "needs flock");
      Files.writeString(folder.resolve("child"), CHILD);
      assertThat(programs.run(one, "ring-daemon work cameras -- true"))
          .startsWith("1 ")
          .contains("There is no pool cameras")
          .doesNotContain("Exception");
      String list = "(seq 11; echo '$(touch faults); *') | ring-daemon pool cameras --items=-";
      assertThat(Requests.run(one, () -> programs.run(one, list))).startsWith("0 ");

      List<Process> workers = new ArrayList<>();
      for (int i = 0; i < 3; i++) {
        workers.add(work(i, "w" + i));
      }
      awaitCounts(4, 4, 4);
      int starts = starts();
      workers.add(work(0, "w3"));
      awaitCounts(3, 3, 3, 3);
      assertThat(starts()).isEqualTo(starts + 3);
      assertThat(programs.result(work(1, "w0")))
          .startsWith("1 ")
          .contains("has the ID w0", "use another ID");

      for (DaemonProcess node : cluster.nodes) {
        node.signal("USR1");
        node.end();
        node.start();
        cluster.settled(cluster.nodes, SOON);
      }
      awaitCounts(3, 3, 3, 3);
      assertThat(starts()).isEqualTo(starts + 3);

      workers.get(3).destroy();
      assertThat(programs.result(workers.get(3))).startsWith("0 ");
      awaitCounts(4, 4, 4);
      Pattern left = Pattern.compile("left: .* taken from w3 on .* event=released pool=cameras ");
      for (DaemonProcess node : cluster.nodes) {
        cluster.until(SOON, "it is logged", () -> left.matcher(Files.readString(node.log)).find());
      }
      assertThat(Commands.run(one, "events cameras"))
          .containsSubsequence("left: ", "balanced: ", "12 added");

      // These two have the shortest lease.
      Process frozen = programs.start(one, line("x0", "5s"));
      Process killed = programs.start(one, line("x1", "5s"));
      awaitCounts(2, 2, 2, 3, 3);
      programs.run(one, "kill -STOP %d; kill -KILL %d".formatted(frozen.pid(), killed.pid()));
      awaitCounts(4, 4, 4);
      programs.run(one, "kill -CONT " + frozen.pid());
      awaitCounts(3, 3, 3, 3);

      assertThat(Commands.run(one, "drain")).contains("may be turned off");
      assertThat(counts()).containsExactly(0, 0, 6, 6);

      assertThat(Commands.run(one, "pool cameras --add=poison"))
          .startsWith("0 ")
          .contains("13 items: 1 added");
      cluster.until(
          SOON, "it is failing", () -> Commands.run(one, "pool cameras").contains("exit code 3"));
      assertThat(Commands.run(one, "status")).contains("has 1 failing item", "poison");

      assertThat(Commands.run(one, "pool cameras --evict=w1"))
          .startsWith("2 ")
          .contains("may still run", "--force");
      assertThat(Commands.run(one, "pool cameras --evict=w1 --force"))
          .startsWith("1 ")
          .contains("no worker w1 with a stuck item");

      assertThat(Commands.run(one, "pool cameras --delete")).startsWith("0 ");
      assertThat(programs.result(workers.get(1)))
          .startsWith("1 ")
          .contains("There is no pool cameras");
      assertThat(folder.resolve("faults")).doesNotExist();
    }
  }

  private void startVoters() throws IOException {
    List<Integer> ports = Stream.generate(FreePorts::one).limit(3).toList();
    String all = ports.stream().map(port -> "127.0.0.1:" + port).collect(Collectors.joining(","));
    for (int port : ports) {
      cluster.add(
          "ring-" + port,
          port,
          List.of(
              "--join=" + all,
              "--set=restart_grace=5m",
              "--set=rings.default.leader_election.voters=[" + all + "]"));
    }
    cluster.settled(cluster.nodes, SOON);
  }

  /** The lease is long, because a daemon takes long to restart on a busy machine. */
  private Process work(int host, String id) throws IOException {
    return programs.start(cluster.nodes.get(host), line(id, "3m"));
  }

  private static String line(String id, String lease) {
    return "exec ring-daemon work cameras --id=%s --lease=%s -- sh ./child {}".formatted(id, lease);
  }

  private JsonNode pool() throws InterruptedException {
    return cluster.nodes.get(0).json("/api/v1/pools/cameras");
  }

  private List<Integer> counts() throws InterruptedException {
    return pool()
        .path("workers")
        .valueStream()
        .map(it -> it.path("items").asInt())
        .sorted()
        .toList();
  }

  /** Waits until the workers have these counts, and a child has started for each grant. */
  private void awaitCounts(Integer... counts) {
    cluster.until(
        SOON,
        "the counts are " + List.of(counts),
        () -> {
          Path file = folder.resolve("starts");
          List<String> started = Files.exists(file) ? Files.readAllLines(file) : List.of();
          return counts().equals(List.of(counts))
              && pool()
                      .path("items")
                      .valueStream()
                      .filter(it -> it.path("status").asString().equals("held"))
                      .filter(it ->
                          started.contains(it.path("epoch") + " " + it.path("item").asString()))
                      .count()
                  == ITEMS;
        });
  }

  private int starts() throws IOException {
    return Files.readAllLines(folder.resolve("starts")).size();
  }
}
