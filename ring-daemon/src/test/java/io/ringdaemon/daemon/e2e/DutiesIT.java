package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.ringdaemon.daemon.cli.EmbeddedDaemon;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Hooks and health checks of real daemons, with a real application behind them. */
@Tag("slow")
class DutiesIT {
  private static final Duration START = Duration.ofMinutes(3);
  private static final Duration SOON = Duration.ofMinutes(1);

  @TempDir Path folder;

  /** An application that may be ill, never answer, and keeps what is posted to it. */
  private static final class Application implements AutoCloseable {
    final AtomicBoolean ill = new AtomicBoolean();
    final List<String> posted = new CopyOnWriteArrayList<>();
    private final HttpServer server;

    Application() throws IOException {
      server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
      server.createContext(
          "/",
          exchange -> {
            String body =
                new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
            if (!body.isEmpty()) {
              posted.add(body);
            }
            exchange.sendResponseHeaders(ill.get() ? 503 : 200, -1);
            exchange.close();
          });
      server.start();
    }

    String url() {
      return "http://127.0.0.1:" + server.getAddress().getPort() + "/";
    }

    @Override
    public void close() {
      server.stop(0);
    }
  }

  private DaemonProcess daemon(Cluster cluster, String name, int gossip, int seed, String... set)
      throws IOException {
    List<String> options = new java.util.ArrayList<>(List.of("--join=127.0.0.1:" + seed));
    for (String one : set) {
      options.add("--set=rings.default." + one);
    }
    return cluster.add(name, gossip, options);
  }

  @Test
  void anApplicationThatFailsLosesTheLeadAtOnceAndComesBackWhenItIsWell() throws Exception {
    try (Cluster cluster = EmbeddedDaemon.cluster(folder);
        Application one = new Application();
        Application two = new Application()) {
      int seed = DaemonProcess.freePort();
      String check = "checks=[{http: '%s', interval: 200ms, timeout: 1m, threshold: 2}]";
      daemon(cluster, "one", seed, seed, check.formatted(one.url()));
      daemon(cluster, "two", DaemonProcess.freePort(), seed, check.formatted(two.url()));
      cluster.settled(cluster.nodes, START);
      DaemonProcess old = cluster.leader();
      DaemonProcess other = cluster.others(old).get(0);
      Application sick = old.name.equals("one") ? one : two;

      sick.ill.set(true);
      cluster.until(
          SOON,
          "the other leads",
          () -> other.name.equals(Cluster.agreedLeader(cluster.nodes)) && !old.saysItLeads());
      cluster.until( // a pause can move the lead before the check fails
          SOON,
          "the other says why",
          () -> {
            String seen = other.json("/api/v1/rings/default/instances/" + old.name).toString();
            String page = other.page("/ring");
            return seen.contains("\"status\":\"failing\"")
                && seen.contains("status 503")
                && page.contains("its check fails")
                && page.contains("status 503");
          });
      assertThat(old.metric("ring_daemon_check_passing")).isZero();

      sick.ill.set(false);
      cluster.until(
          SOON,
          "well again everywhere",
          () ->
              other.instance(old.name).orElseThrow().path("status").asString("").equals("healthy")
                  && old.instance(old.name)
                      .orElseThrow()
                      .path("status")
                      .asString("")
                      .equals("healthy"));
      assertThat(old.metric("ring_daemon_checks_total")).isGreaterThan(3);
    }
  }

  @Test
  void aNewHostTakesNoKeysBeforeItsApplicationIsUpButIsReady() throws Exception {
    try (Cluster cluster = EmbeddedDaemon.cluster(folder);
        Application late = new Application()) {
      late.ill.set(true);
      int seed = DaemonProcess.freePort();
      String single = "replication_factor=1";
      String check = "checks=[{http: '%s', interval: 200ms, timeout: 1m}]".formatted(late.url());
      DaemonProcess old = daemon(cluster, "old", seed, seed, single);
      DaemonProcess added = daemon(cluster, "new", DaemonProcess.freePort(), seed, single, check);

      awaitWaiting(cluster);
      String why = "new stays JOINING until its health check passes";
      cluster.until(SOON, "the page says why", () -> old.page("/ring").contains(why));
      assertThat(added.json("/api/v1/health").toString()).contains(why, "status 503");

      added.terminate();
      assertThat(added.end()).isZero();
      cluster.until(SOON, "it has left", () -> old.state("new").isEmpty());
      added.start();
      awaitWaiting(cluster);

      late.ill.set(false);
      cluster.settled(cluster.nodes, SOON);
      assertThat(old.instance("new").orElseThrow().path("tokens").size()).isEqualTo(128);
    }
  }

  /** Waits until both daemons are ready, and checks that all keys are still with the old one. */
  private static void awaitWaiting(Cluster cluster) {
    for (DaemonProcess node : cluster.nodes) {
      cluster.until(
          START,
          node.name + " is ready, and shows the new instance",
          () ->
              node.status("/ready") == 200
                  && node.state("old").equals("ACTIVE")
                  && node.instance("new").orElseThrow().toString().contains("status 503"));
      cluster.until(
          SOON,
          node.name + " finds a quorum for all keys",
          () -> {
            for (int key = 0; key < 30; key++) {
              String path = "/api/v1/rings/default/owners?operation=write&key=" + key + "-key";
              if (!node.json(path).at("/instances/0/id").asString("").equals("old")) {
                return false;
              }
            }
            return node.state("new").equals("JOINING");
          });
    }
  }

  @Test
  void hooksRunInOrderWithTheEpochAndOnesThatHangAreEnded() throws Exception {
    Path out = folder.resolve("hooks");
    String say = "echo $LEADER_EVENT $LEADER_ID $RING $LEADER_EPOCH >>" + out;
    try (Cluster cluster = new Cluster(folder);
        Application listener = new Application()) {
      int gossip = DaemonProcess.freePort();
      DaemonProcess node =
          daemon(
              cluster,
              "one",
              gossip,
              gossip,
              "leader_election.on_leader_start=[{command: [sleep, '600'], timeout: 300ms}, {command:"
                  + " [sh, -c, '"
                  + say
                  + "']}, {webhook: '"
                  + listener.url()
                  + "'}]",
              "leader_election.on_leader_stop=[{command: [sh, -c, '" + say + "']}]");
      cluster.settled(cluster.nodes, START);
      long epoch =
          cluster.await( // a pause ends the leadership and its start hooks
              START,
              "the webhook was posted with the present epoch",
              node::epoch,
              now ->
                  listener.posted.stream()
                      .map(DaemonProcess.JSON::readTree)
                      .anyMatch(body -> body.path("epoch").asLong(-1) == now));
      assertThat(listener.posted.get(0)).contains("\"event\":\"leader_start\"");
      cluster.until(
          SOON,
          "told in the events",
          () -> node.page("/api/v1/rings/default/events").contains("timeout"));
      node.signal("TERM");
      assertThat(node.end()).isZero();
      List<String> lines = Files.readAllLines(out);
      assertThat(lines).containsSequence("start one default " + epoch, "stop one default " + epoch);
      for (int i = 0; i < lines.size(); i++) { // more than two if it stood still for a second
        if (lines.get(i).startsWith("start")) {
          assertThat(lines).element(i + 1).isEqualTo(lines.get(i).replace("start", "stop"));
        }
      }
    }
  }
}
