package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.FreePorts;
import io.ringdaemon.Sample;
import io.ringdaemon.daemon.cli.EmbeddedDaemon;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Announced restarts of real daemons. scripts/thorough does the same with systemd and packages. */
@Tag("slow")
@Tag("alone")
class RestartIT {
  private static final Duration SOON = Duration.ofMinutes(3);
  private static final String KEYS =
      IntStream.range(0, 100)
          .mapToObj(i -> "\"" + i + "-key\"")
          .collect(Collectors.joining(",", "{\"keys\":[", "]}"));

  @TempDir Path folder;

  static List<Boolean> voters() {
    return Sample.of(List.of(false, true), 2, 0);
  }

  /** The first owner of each key; empty while the daemon doesn't answer, or says "not yet". */
  private static Optional<List<String>> owners(DaemonProcess node) throws InterruptedException {
    return node.ask(
            node.to("/api/v1/rings/default/owners")
                .header("Content-Type", "application/json")
                .POST(HttpRequest.BodyPublishers.ofString(KEYS)))
        .filter(answer -> answer.statusCode() != 503)
        .map(HttpResponse::body)
        .map(body ->
            DaemonProcess.JSON
                .readTree(body)
                .path("results")
                .valueStream()
                .map(result -> result.path("instances").path(0).path("id").asString(""))
                .toList());
  }

  /** Waits for a condition, and checks meanwhile that no daemon names other owners. */
  private static void keysStayUntil(
      Cluster cluster, List<String> before, String what, Callable<Boolean> condition) {
    cluster.until(
        SOON,
        what,
        () -> {
          for (DaemonProcess node : cluster.nodes) {
            assertThat(owners(node).orElse(before))
                .as(() -> "owners at " + node.name + "\n" + cluster.logs())
                .isEqualTo(before);
          }
          return condition.call();
        });
  }

  @ParameterizedTest
  @MethodSource("voters")
  void aRollingRestartMovesNoKeyAndStopsNoService(boolean voters) throws Exception {
    try (Cluster cluster = new Cluster(folder);
        Programs programs = new Programs(cluster, folder)) {
      List<Integer> ports = Stream.generate(FreePorts::one).limit(3).toList();
      String all = ports.stream().map(port -> "127.0.0.1:" + port).collect(Collectors.joining(","));
      for (int port : ports) {
        cluster.add(
            "ring-" + port,
            port,
            List.of(
                "--join=" + all,
                "--set=restart_grace=5m",
                "--set=memberlist.ping_interval=2s",
                "--set=rings.default.checks=[{exec: [sleep, '0.3'], timeout: 1m}]",
                "--set=rings.default.leader_election.voters=[" + (voters ? all : "") + "]"));
      }
      cluster.until(SOON, "all are healthy", () -> allHealthy(cluster));
      Path starts = folder.resolve("starts");
      for (DaemonProcess node : cluster.nodes) {
        programs.start(
            node,
            "exec ring-daemon job web --lease=3m -- sh -c 'echo $$ >>starts; exec sleep 900'");
      }
      long service =
          Long.parseLong(
              cluster
                  .await(
                      SOON,
                      "the service runs",
                      () -> Files.exists(starts) ? Files.readString(starts) : "",
                      text -> text.endsWith("\n"))
                  .strip());
      List<String> before = owners(cluster.nodes.get(0)).orElseThrow();
      assertThat(before)
          .contains(cluster.nodes.stream().map(node -> node.name).toArray(String[]::new));

      for (DaemonProcess node : cluster.nodes) {
        node.signal("USR1");
        keysStayUntil(cluster, before, node.name + " ends", () -> !node.running());
        assertThat(node.end()).isZero();
        DaemonProcess other = cluster.others(node).get(0);
        keysStayUntil(cluster, before, "a restart is no problem", () -> isCalmAbout(other, node));
        node.start();
        keysStayUntil(cluster, before, "all are healthy again", () -> allHealthy(cluster));
      }
      assertThat(Files.readAllLines(starts)).hasSize(1);
      assertThat(ProcessHandle.of(service))
          .hasValueSatisfying(it -> assertThat(it.isAlive()).isTrue());
    }
  }

  @Test
  void aVotersNewAddressIsNoticedSoonerThanJavasCacheOf30Seconds() throws Exception {
    Path hosts = Files.writeString(folder.resolve("hosts"), "");
    List<String> env = List.of("env", "JAVA_OPTS=-Djdk.net.hosts.file=" + hosts);
    try (Cluster cluster = new Cluster(folder)) {
      var node =
          new DaemonProcess(
              "a",
              FreePorts.one(),
              FreePorts.one(),
              folder,
              List.of("--set=rings.default.leader_election.voters=[voter.example]"),
              command -> Stream.concat(env.stream(), command.stream()).toList());
      cluster.nodes.add(node);
      for (int round = 0; round < 2; round++) { // only the second begins with a fresh lookup
        Files.writeString(hosts, "127.0.0.1 voter.example\n");
        cluster.until(SOON, "it is the voter, and leads", node::saysItLeads);
        Files.writeString(hosts, "127.0.0.2 voter.example\n");
        cluster.until(Duration.ofSeconds(20), "it misses the voter", () -> !node.saysItLeads());
      }
    }
  }

  private static boolean allHealthy(Cluster cluster) throws InterruptedException {
    List<String> seen = new ArrayList<>();
    for (DaemonProcess node : cluster.nodes) {
      node.ring()
          .path("instances")
          .forEach(one ->
              seen.add(one.path("state").asString("") + " " + one.path("status").asString("")));
    }
    return seen.size() == 9 && seen.stream().allMatch("ACTIVE healthy"::equals);
  }

  private static boolean isCalmAbout(DaemonProcess node, DaemonProcess restarting)
      throws InterruptedException {
    var health = node.json("/api/v1/health");
    return health.path("status").asString("").equals("healthy")
        && health
            .path("rings")
            .path(0)
            .path("verdict")
            .asString("")
            .equals(restarting.name + " is restarting.");
  }

  @Test
  void aDaemonThatDoesNotReturnLosesItsKeysAndSigtermRemovesThemAtOnce() throws Exception {
    try (Cluster cluster = Cluster.of(3, folder, "--set=restart_grace=3s")) {
      cluster.settled(cluster.nodes, SOON);
      DaemonProcess stays = cluster.nodes.get(0);
      cluster.nodes.get(1).signal("USR1");
      cluster.nodes.get(2).terminate();
      cluster.until(
          SOON,
          "the grace ends",
          () ->
              stays
                  .instance("ring-2")
                  .orElseThrow()
                  .path("reason")
                  .asString("")
                  .endsWith("didn't return from a restart"));
      cluster.until(SOON, "the other has left", () -> stays.ring().path("instances").size() == 2);
      assertThat(cluster.nodes.get(2).tail()).contains("leaving. signal=TERM");
      assertThat(owners(stays).orElseThrow()).containsOnly(stays.name);
    }
  }

  @Test
  void aNodeThatHasNeverMetItsClusterClaimsNoKey() throws Exception {
    try (Cluster cluster = EmbeddedDaemon.cluster(folder)) {
      int seed = FreePorts.one();
      DaemonProcess node =
          cluster.add(
              "early",
              FreePorts.one(),
              List.of(
                  "--join=127.0.0.1:" + seed, "--set=rings.default.leader_election.enabled=false"));
      cluster.until(SOON, "it is ready", () -> node.status("/ready") == 200);
      assertThat(node.status("/owner?key=k")).isEqualTo(503);
      cluster.add("seed", seed, List.of("--set=rings.default.register=false"));
      cluster.until(SOON, "it owns the key", () -> node.status("/owner?key=k") == 200);
    }
  }
}
