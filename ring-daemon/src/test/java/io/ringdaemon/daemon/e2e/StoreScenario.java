package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.Repeats;
import io.ringdaemon.daemon.cli.EmbeddedDaemon;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import io.ringdaemon.gossip.wire.SnappyBlock;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.RingCodec;
import io.ringdaemon.model.RingDesc;
import io.ringdaemon.store.RealServer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/**
 * Three real daemons whose ring is kept by another, real program, and no gossip between them. All
 * tests share them and the store.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class StoreScenario {
  private static final Duration START = Duration.ofMinutes(3);
  private static final String KEY = "collectors/default";

  @TempDir Path folder;
  private RealServer server;
  private Cluster cluster;

  /** A running one, empty. */
  abstract RealServer start(Path folder) throws Exception;

  /** Where the ring is kept: {@code store}, and the options of that store. */
  abstract List<String> kept(RealServer server);

  /** What its trouble begins with. */
  abstract String named();

  @BeforeAll
  void startAll(@TempDir Path shared) throws Exception {
    server = start(shared);
    cluster = new Cluster(shared);
    for (int i = 1; i <= 3; i++) {
      cluster.add("ring-" + i, DaemonProcess.freePort(), options("default", "5s"));
    }
  }

  @AfterAll
  void stopAll() {
    if (cluster != null) {
      cluster.close();
    }
    if (server != null) {
      server.close();
    }
  }

  @BeforeEach
  void restore() throws Exception {
    cluster.restore(START);
  }

  private List<String> options(String key, String heartbeatTimeout) {
    String ring = "--set=rings.default.";
    List<String> options = new ArrayList<>();
    kept(server).forEach(option -> options.add(ring + "kvstore." + option));
    options.add(ring + "key=" + key);
    options.add(ring + "heartbeat_period=1s");
    options.add(ring + "heartbeat_timeout=" + heartbeatTimeout);
    return options;
  }

  private RingDesc stored() throws Exception {
    return RingCodec.INSTANCE.decode(
        SnappyBlock.decompress(server.get(KEY).orElseThrow(), 1 << 20));
  }

  @Test
  void theyShareARingElectALeaderAndForgetWhoWasKilled() throws Exception {
    assertThat(stored().instances().stream().map(InstanceDesc::id))
        .containsExactly("ring-1", "ring-2", "ring-3");
    for (DaemonProcess node : cluster.nodes) {
      assertThat(node.page("/ring")).contains("ring-1").contains("ring-2").contains("ring-3");
      assertThat(node.status("/ready")).isEqualTo(200);
      assertThat(node.json("/api/v1/members").path("members")).as("no gossip").isEmpty();
      assertThat(node.json("/api/v1/rings/default/leader").path("strength").asString(""))
          .isEqualTo("strong");
    }
    long epoch = cluster.nodes.get(0).epoch(); // read later, it could be that of a successor
    DaemonProcess old = cluster.leader();
    List<DaemonProcess> others = cluster.others(old);
    old.kill();
    cluster.until(
        START,
        "another leads",
        () -> {
          String leader = Cluster.agreedLeader(others);
          return leader != null && !leader.equals(old.name);
        });
    assertThat(others.get(0).epoch()).isGreaterThan(epoch);
    var forgotten =
        Repeats.whileRefused(() -> others.get(1).forget(old.name), it -> it.statusCode() == 504);
    assertThat(forgotten.statusCode()).isIn(302, 404); // 404: the unanswered request has done it

    for (DaemonProcess node : others) {
      cluster.until(START, "it is forgotten", () -> node.instance(old.name).isEmpty());
    }
    assertThat(stored().entry(old.name)).as("removed from the value, no tombstone").isEmpty();
    old.start();
    cluster.settled(cluster.nodes, START);
  }

  @Test
  void aKilledLeaderIsFollowedWhenItsLockRunsOutLongBeforeItsHeartbeatIsOld() throws Exception {
    try (Cluster pair = new Cluster(folder)) {
      for (String name : List.of("patient-1", "patient-2")) {
        pair.add(name, DaemonProcess.freePort(), options("patient", "10m"));
      }
      pair.settled(pair.nodes, START);
      DaemonProcess old = pair.leader();
      DaemonProcess other = pair.others(old).get(0);
      old.kill();
      pair.until(START, "the other leads", () -> other.leader().equals(other.name));
      assertThat(other.instance(old.name).orElseThrow().path("status").asString(""))
          .as("by its heartbeat it still lives")
          .isEqualTo("healthy");
    }
  }

  @Test
  void aStoreThatStopsOrStandsStillLeavesTheViewAndIsTakenUpAgain() throws Exception {
    server.pause();
    outageIsShown();
    server.resume();
    recovers();
    server.stop();
    outageIsShown();
    server.start();
    recovers();
  }

  private void outageIsShown() {
    for (DaemonProcess node : cluster.nodes) {
      cluster.until(START, "the page tells", () -> node.page("/ring").contains("What is shown is"));
      cluster.until(START, "/ready tells", () -> node.page("/ready").contains(named()));
      cluster.until(
          START,
          "the view stays",
          () -> node.ring().path("instances").size() == 3 && node.status("/ready") == 200);
      cluster.until(START, "metrics tell", () -> node.metric("ring_daemon_store_reachable") == 0);
    }
  }

  private void recovers() throws Exception {
    double before = writes();
    long began = System.nanoTime();
    for (DaemonProcess node : cluster.nodes) {
      cluster.until(START, "the trouble is over", () -> !node.page("/ready").contains(named()));
      cluster.until(
          START,
          "all are healthy again",
          () -> {
            List<Boolean> healthy = new ArrayList<>();
            node.ring()
                .path("instances")
                .forEach(one -> healthy.add(one.path("status").asString("").equals("healthy")));
            return healthy.equals(List.of(true, true, true));
          });
    }
    cluster.settled(cluster.nodes, START);
    assertThat(before).as("writes are counted").isPositive();
    assertThat(writes() - before)
        .as("heartbeats of a second each: what waited is not written in one go")
        .isLessThan(cluster.nodes.size() * (20 + 3.0 * (System.nanoTime() - began) / 1e9));
  }

  private double writes() throws Exception {
    double sum = 0;
    for (DaemonProcess node : cluster.nodes) {
      sum +=
          node.page("/metrics")
              .lines()
              .filter(line -> line.startsWith("ring_daemon_store_requests_total"))
              .filter(line -> line.contains("operation=\"write\""))
              .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1)))
              .sum();
    }
    return sum;
  }

  @Test
  void aStoreThatCanNotBeReachedAtTheStartIsWaitedFor() throws Exception {
    server.stop();
    try (Cluster late = EmbeddedDaemon.cluster(folder)) {
      DaemonProcess node = late.add("alone", DaemonProcess.freePort(), options("alone", "5s"));
      late.until(START, "it lives", () -> node.status("/live") == 200);
      late.until(
          START,
          "it says why it isn't ready",
          () -> node.status("/ready") == 503 && node.page("/ready").contains("Connection refused"));
      late.until(START, "its log says so", () -> node.tail().contains("Connection refused"));
      server.start();
      late.until(START, "it is ready", () -> node.status("/ready") == 200);
    }
  }
}
