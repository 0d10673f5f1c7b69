package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.ringdaemon.daemon.cli.Outcome;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** Follows docs/problems.md with real daemons. */
@Tag("slow")
@Tag("alone")
class ProblemHooksIT {
  private static final Duration LIMIT = Duration.ofMinutes(3);

  @TempDir Path folder;
  private final List<JsonNode> events = new CopyOnWriteArrayList<>();

  private HttpServer receiver() throws IOException {
    HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          events.add(DaemonProcess.JSON.readTree(exchange.getRequestBody()));
          exchange.sendResponseHeaders(204, -1);
          exchange.close();
        });
    server.start();
    return server;
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 3})
  void aKilledLeaderGivesOneMessageAndItsReturnAnother(int hosts) throws Exception {
    HttpServer receiver = receiver();
    Path config = Files.writeString(folder.resolve("ring-daemon.yaml"), "{}");
    try (Cluster cluster = Cluster.of(hosts, folder, "--config.file=" + config)) {
      cluster.settled(cluster.nodes, LIMIT);
      String url = "http://127.0.0.1:" + receiver.getAddress().getPort();
      Files.writeString(
          config, Docs.block("problems.md", "yaml").replace("https://chat.example", url));
      cluster.nodes.forEach(node -> node.signal("HUP"));
      DaemonProcess victim = cluster.leader();
      DaemonProcess other = cluster.others(victim).get(0);
      for (DaemonProcess node : cluster.nodes) {
        cluster.until(LIMIT, "the hook is reloaded", () -> node.page("/config").contains(url));
      }
      victim.kill();

      cluster.until(LIMIT, "a message arrives", () -> !events.isEmpty());
      JsonNode event = events.get(0);
      URI link = URI.create(event.path("runbook").asString());
      assertThat(event.path("text").asString())
          .startsWith("Warning: " + victim.name + " is down. Work goes on.")
          .endsWith(link.toString());
      assertThat(link.getFragment()).isEqualTo("host_down");
      assertThat(other.ask(HttpRequest.newBuilder(link)).orElseThrow().body())
          .contains("id=\"host_down\"");
      assertAllShowTheDeadHost(other, victim.name);

      victim.start();
      cluster.until(LIMIT, "a second message arrives", () -> events.size() > 1);
      assertThat(events)
          .extracting(it -> it.path("event").asString() + " " + it.path("subject").asString())
          .containsExactly("problem_start " + victim.name, "problem_end " + victim.name);
    } finally {
      receiver.stop(0);
    }
  }

  private static void assertAllShowTheDeadHost(DaemonProcess node, String host) throws Exception {
    Outcome status = Outcome.of("status", "--url=http://127.0.0.1:" + node.httpPort);
    assertThat(status.code()).isEqualTo(1);
    assertThat(status.out()).contains(host + " is down");
    assertThat(node.page("/health")).contains(host + " is down", "runbooks.md#host_down");
    assertThat(node.json("/api/v1/health").findValuesAsString("code")).contains("host_down");
    assertThat(node.page("/metrics"))
        .containsPattern("ring_daemon_problems.code=.host_down.,level=.warning.. 1");
  }

  @Test
  void theMonitorIsCalledOnlyWhileAllIsWell() throws Exception {
    HttpServer monitor = receiver();
    String url = "http://127.0.0.1:" + monitor.getAddress().getPort();
    String line =
        Docs.block("problems.md", "crontab")
            .replace("* * * * * root ", "")
            .replace("https://monitor.example", url);
    try (Cluster cluster = Cluster.of(1, folder);
        Programs programs = new Programs(cluster, folder)) {
      cluster.settled(cluster.nodes, LIMIT);
      DaemonProcess node = cluster.nodes.get(0);
      cluster.until(LIMIT, "the line succeeds", () -> programs.run(node, line).equals("0 "));
      assertThat(events).hasSize(1);

      assertThat(programs.run(node, "ring-daemon job trial --every=1h -- false")).startsWith("1 ");
      assertThat(programs.run(node, line)).isEqualTo("1 ");
      node.kill();
      assertThat(programs.run(node, line)).isEqualTo("3 ");
      assertThat(events).hasSize(1);
    } finally {
      monitor.stop(0);
    }
  }

  @Test
  void aCommandHearsOfAProblemOfItsNodeAndAHookThatFailsIsOne() throws Exception {
    Path heard = folder.resolve("heard");
    Path config =
        Files.writeString(
            folder.resolve("ring-daemon.yaml"),
            """
            on_problem:
              - {name: broken, command: ["false"]}
              - command: [sh, -c, 'echo "$PROBLEM_EVENT $PROBLEM_CODE $PROBLEM_LEVEL" >> %s']
            """
                .formatted(heard));
    try (Cluster cluster = Cluster.of(1, folder, "--config.file=" + config)) {
      cluster.settled(cluster.nodes, LIMIT);
      DaemonProcess node = cluster.nodes.get(0);
      Files.writeString(config, "no_such_option: 1");
      node.signal("HUP");

      cluster.until(LIMIT, "the command has run", () -> heard.toFile().length() > 0);
      assertThat(heard).content().startsWith("problem_start config_not_applied warning\n");
      cluster.until(
          LIMIT,
          "the other hook is reported",
          () -> node.page("/health").contains("on_problem broken: failed"));
    }
  }
}
