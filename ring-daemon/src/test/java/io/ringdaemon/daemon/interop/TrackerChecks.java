package io.ringdaemon.daemon.interop;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import io.ringdaemon.daemon.harness.StoreProcess;
import io.ringdaemon.feature.pairs.WriteRequests;
import io.ringdaemon.feature.pairs.WriteRequests.Series;
import java.io.BufferedReader;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** The HA tracker of Cortex and our daemon elect the same replicas in one store. */
final class TrackerChecks implements AutoCloseable {
  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final Duration TIMEOUT = Duration.ofSeconds(6);
  private static final HttpClient HTTP = HttpClient.newHttpClient();

  private final Interop interop;
  private final StoreProcess store;
  private final Cluster cluster;
  private final HttpServer receiver;
  private final int proxy = DaemonProcess.freePort();
  private final Process tracker;
  private final BufferedReader answers;

  TrackerChecks(Interop interop, String kind, Path folder) throws Exception {
    this.interop = interop;
    this.store = StoreProcess.start(kind, folder);
    this.cluster = new Cluster(folder);
    this.receiver =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    receiver.createContext(
        "/",
        exchange -> {
          exchange.getRequestBody().readAllBytes();
          exchange.sendResponseHeaders(204, -1);
          exchange.close();
        });
    receiver.start();
    this.tracker =
        new ProcessBuilder(
                System.getProperty("tracker"),
                "-store=" + kind,
                "-address=" + store.address(),
                "-failover-timeout=" + TIMEOUT.toSeconds() + "s")
            .redirectError(folder.resolve("tracker.log").toFile())
            .start();
    this.answers = tracker.inputReader(StandardCharsets.UTF_8);
  }

  void make() throws Exception {
    List<String> options = new ArrayList<>();
    store.settings().forEach(option -> options.add("--set=ha.kvstore." + option));
    options.add("--set=ha.enabled=true");
    options.add("--set=ha.listen_address=127.0.0.1:" + proxy);
    options.add("--set=ha.failover_timeout=" + TIMEOUT.toSeconds() + "s");
    options.add("--set=ha.forward_to=[http://127.0.0.1:" + receiver.getAddress().getPort() + "/]");
    DaemonProcess node = cluster.add("pairs", DaemonProcess.freePort(), options);
    cluster.until(LIMIT, "the daemon is ready", () -> node.status("/ready") == 200);
    interop.check(
        store.kind(),
        "Cortex and we follow each other's elections of Prometheus replicas",
        () -> {
          cluster.until(LIMIT, "Cortex elects a", () -> cortex("theirs", "a"));
          cluster.until(LIMIT, "we elect b", () -> ours("ours", "b"));
          assertThat(cortex("theirs", "a")).isTrue();
          assertThat(ours("theirs", "b")).as("we accept b").isFalse();
          assertThat(ours("ours", "b")).isTrue();
          assertThat(cortex("ours", "a")).as("Cortex accepts a").isFalse();
          return "";
        });
    interop.check(
        store.kind(),
        "each takes over when the other's replica is silent",
        () -> {
          Duration here = cluster.measure(LIMIT, "we elect b", () -> ours("theirs", "b"));
          Duration there = cluster.measure(LIMIT, "Cortex elects a", () -> cortex("ours", "a"));
          // The new replicas keep sending. Otherwise the old ones would be elected again.
          cluster.until(
              LIMIT, "Cortex drops a", () -> ours("theirs", "b") && !cortex("theirs", "a"));
          cluster.until(LIMIT, "we drop b", () -> cortex("ours", "a") && !ours("ours", "b"));
          return "after %.1f and %.1f s".formatted(here.toMillis() / 1e3, there.toMillis() / 1e3);
        });
  }

  private boolean cortex(String pair, String replica) throws IOException {
    tracker.getOutputStream().write((pair + " " + replica + "\n").getBytes(StandardCharsets.UTF_8));
    tracker.getOutputStream().flush();
    String answer = answers.readLine();
    assertThat(answer).isIn("accepted", "dropped");
    return answer.equals("accepted");
  }

  private boolean ours(String pair, String replica) throws Exception {
    byte[] body =
        WriteRequests.compressed(
            Series.of(
                System.currentTimeMillis(),
                "__name__",
                "up",
                "__replica__",
                replica,
                "cluster",
                pair));
    int status =
        HTTP.send(
                HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + proxy + "/"))
                    .header("Content-Type", "application/x-protobuf")
                    .header("Content-Encoding", "snappy")
                    .POST(HttpRequest.BodyPublishers.ofByteArray(body))
                    .build(),
                HttpResponse.BodyHandlers.discarding())
            .statusCode();
    assertThat(status).isIn(202, 204, 503);
    return status == 204;
  }

  @Override
  public void close() {
    tracker.destroyForcibly();
    cluster.close();
    receiver.stop(0);
    store.close();
  }
}
