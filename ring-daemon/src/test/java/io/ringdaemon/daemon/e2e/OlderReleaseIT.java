package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.FreePorts;
import io.ringdaemon.daemon.cli.EmbeddedDaemon;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import io.ringdaemon.daemon.harness.Releases;
import io.ringdaemon.store.etcd.EtcdServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** New daemons beside the host "ancient", which runs the real release before the last one. */
@Tag("slow")
@Tag("release")
class OlderReleaseIT {
  private static final Duration LIMIT = Duration.ofMinutes(2);
  private static final String RING = "--set=rings.default.";
  private static final String NAMED = "is running on ancient";
  private static final String ADVICE = "Stop the daemon there, and start it with this release";

  @TempDir Path folder;

  @Test
  void aNewDaemonStaysOutUntilItsOlderSeedIsDown() throws Exception {
    try (Cluster cluster = EmbeddedDaemon.cluster(folder)) {
      DaemonProcess older = startOlder(cluster, List.of());
      cluster.settled(cluster.nodes, LIMIT);
      DaemonProcess added = startAndSeeItStayOut(cluster, seed(older));

      older.kill();
      cluster.until(LIMIT, "it registers", () -> hasRegistered(added));
      older.start(Releases.PRESENT); // no daemon leads before it has reached a seed
      awaitWorkWithoutProblem(cluster, cluster.nodes);
    }
  }

  @Test
  void aDaemonOfTheLastReleaseDoesNotLetItIn() throws Exception {
    try (Cluster cluster = EmbeddedDaemon.cluster(folder)) {
      DaemonProcess older = startOlder(cluster, List.of());
      DaemonProcess between =
          cluster.addProcess(
              Releases.last(), "between", FreePorts.one(), FreePorts.one(), seed(older));
      cluster.settled(cluster.nodes, LIMIT);
      DaemonProcess added = startAndSeeItStayOut(cluster, seed(between));

      older.terminate();
      assertThat(older.end()).isZero();
      awaitWorkWithoutProblem(cluster, List.of(between, added));
    }
  }

  @Test
  void inEtcdItStaysOutUntilTheOlderHeartbeatHasTimedOut() throws Exception {
    try (EtcdServer etcd = EtcdServer.start(folder);
        Cluster cluster = EmbeddedDaemon.cluster(folder)) {
      DaemonProcess older = startOlder(cluster, withoutGossip(etcd));
      cluster.settled(cluster.nodes, LIMIT);
      DaemonProcess added = startAndSeeItStayOut(cluster, withoutGossip(etcd));

      older.kill();
      awaitWorkWithoutProblem(cluster, List.of(added));
    }
  }

  @Test
  void aStrayHostThatCallsAWorkingClusterIsReported() throws Exception {
    try (Cluster cluster = EmbeddedDaemon.cluster(folder).addJoined(2, FreePorts::one)) {
      cluster.settled(cluster.nodes, LIMIT);
      List<DaemonProcess> working = List.copyOf(cluster.nodes);
      List<String> seeds = working.stream().flatMap(it -> seed(it).stream()).toList();

      DaemonProcess older = startOlder(cluster, seeds);
      assertWorkGoesOnThroughARestart(cluster, working);
      assertThat(working.get(0).instance(older.name)).isEmpty();
      assertThat(older.saysItLeads()).isFalse();
    }
  }

  @Test
  void aStrayHostInEtcdIsReported() throws Exception {
    try (EtcdServer etcd = EtcdServer.start(folder);
        Cluster cluster = EmbeddedDaemon.cluster(folder)) {
      DaemonProcess working = cluster.add("new", FreePorts.one(), withoutGossip(etcd));
      cluster.settled(cluster.nodes, LIMIT);

      startOlder(cluster, withoutGossip(etcd));
      assertWorkGoesOnThroughARestart(cluster, List.of(working));
    }
  }

  private static DaemonProcess startOlder(Cluster cluster, List<String> options) throws Exception {
    Path launcher = Releases.launcher(Releases.count() - 1);
    return cluster.addProcess(launcher, "ancient", FreePorts.one(), FreePorts.one(), options);
  }

  private static List<String> seed(DaemonProcess node) {
    return List.of("--join=127.0.0.1:" + node.gossipPort);
  }

  private static List<String> withoutGossip(EtcdServer etcd) {
    return List.of(
        RING + "kvstore.store=etcd",
        RING + "kvstore.etcd.endpoints=[" + etcd.endpoint() + "]",
        RING + "heartbeat_period=2s",
        RING + "heartbeat_timeout=20s");
  }

  private static DaemonProcess startAndSeeItStayOut(Cluster cluster, List<String> options)
      throws Exception {
    DaemonProcess added = cluster.add("new", FreePorts.one(), options);
    cluster.until(LIMIT, "it reports the older host", () -> reportsOlder(added));
    cluster.always(
        Duration.ofSeconds(12), // longer than it remembers a daemon that doesn't answer
        "it neither registers nor leads",
        () -> !hasRegistered(added) && !added.saysItLeads());
    var ready = added.ask(added.to("/ready")).orElseThrow();
    assertThat(ready.statusCode()).isEqualTo(503);
    assertThat(ready.body()).contains(NAMED, ADVICE);
    return added;
  }

  private static void awaitWorkWithoutProblem(Cluster cluster, List<DaemonProcess> running)
      throws Exception {
    DaemonProcess added = cluster.node("new");
    for (DaemonProcess node : running) {
      cluster.until(LIMIT, "it has joined", () -> node.state(added.name).equals("ACTIVE"));
    }
    awaitWork(cluster, added, "report");
    cluster.until(LIMIT, "the problem ends", () -> problems(added).isEmpty());
  }

  private static void assertWorkGoesOnThroughARestart(Cluster cluster, List<DaemonProcess> working)
      throws Exception {
    for (DaemonProcess node : working) {
      cluster.until(LIMIT, node.name + " reports the older host", () -> reportsOlder(node));
      awaitWork(cluster, node, "before-" + node.name);
    }
    DaemonProcess restarted = working.get(0);
    restarted.terminate();
    assertThat(restarted.end()).isZero();
    restarted.start();
    cluster.until(LIMIT, "it reports the older host again", () -> reportsOlder(restarted));
    awaitWork(cluster, restarted, "after");
  }

  private static void awaitWork(Cluster cluster, DaemonProcess node, String job) throws Exception {
    cluster.until(LIMIT, node.name + " is ready", () -> node.status("/ready") == 200);
    node.change("POST", "/api/v1/jobs/" + job + "/begin?every=24h&wait=30s", "");
  }

  /** A daemon that has reached no seed doesn't show its ring. */
  private static boolean hasRegistered(DaemonProcess node) throws IOException {
    return Files.readString(node.log).contains("event=joined ring=default instance=" + node.name);
  }

  private static boolean reportsOlder(DaemonProcess node) throws InterruptedException {
    return problems(node).stream()
        .filter(it -> it.path("level").asString().equals("critical"))
        .anyMatch(it -> it.path("what").asString().contains(NAMED));
  }

  private static List<JsonNode> problems(DaemonProcess node) throws InterruptedException {
    return node.json("/api/v1/health").findParents("code").stream()
        .filter(it -> it.path("code").asString().equals("older_release"))
        .toList();
  }
}
