package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.sun.net.httpserver.HttpServer;
import io.ringdaemon.daemon.cli.EmbeddedDaemon;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import io.ringdaemon.daemon.process.ProcessGroup;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.dataformat.yaml.YAMLMapper;

/**
 * The configuration of docs/prometheus-ha.md: two pairs of Prometheus servers write to two daemons,
 * and those to a fifth Prometheus. An elected replica of one pair is killed. The other pair and the
 * second daemon are set up as in "Coming from Promscale".
 *
 * <p>What reached the receiver is compared with what the replicas stored themselves, so it doesn't
 * matter how fast the machine is.
 */
@Tag("slow")
class PrometheusPairIT {
  private static final Duration START = Duration.ofMinutes(3);
  private static final Duration TIMEOUT =
      Duration.ofSeconds(Integer.getInteger("pairs.timeout", 10));
  private static final Duration SCRAPE = Duration.ofMillis(500);

  private static final int SOME = 10;

  /** The namespace and name of a resource of the Prometheus Operator. */
  private static final String OPERATED = "monitoring/main";

  private static final HttpClient HTTP = HttpClient.newHttpClient();

  @TempDir Path folder;
  private final List<Process> servers = new ArrayList<>();
  private final int receiver = DaemonProcess.freePort();

  private record Replica(String pair, String name, int port, Process process) {}

  @AfterEach
  void stop() throws InterruptedException {
    for (Process server : servers) {
      server.destroyForcibly();
      server.waitFor();
    }
  }

  private static Optional<Path> prometheus() {
    return ProcessGroup.find("prometheus", System.getenv("PATH") + ":/usr/sbin:/usr/local/bin");
  }

  private Process prometheus(String name, int port, String config) throws IOException {
    Path file = Files.writeString(folder.resolve(name + ".yml"), config);
    Process server =
        new ProcessBuilder(
                prometheus().orElseThrow().toString(),
                "--config.file=" + file,
                "--storage.tsdb.path=" + folder.resolve(name),
                "--web.listen-address=127.0.0.1:" + port,
                "--web.enable-remote-write-receiver")
            .redirectErrorStream(true)
            .redirectOutput(folder.resolve(name + ".log").toFile())
            .start();
    servers.add(server);
    return server;
  }

  /** What the Prometheus Operator makes of the documented resource, for the pod {@code name}. */
  private static String byOperator(String name) throws IOException {
    JsonNode spec = new YAMLMapper().readTree(Docs.block("promscale.md", "yml")).path("spec");
    return """
    global:
      external_labels: {%s: %s, %s: %s}
    remote_write:
      - url: %s
    """
        .formatted(
            spec.required("prometheusExternalLabelName").asString(),
            OPERATED,
            spec.required("replicaExternalLabelName").asString(),
            name,
            spec.requiredAt("/remoteWrite/0/url").asString());
  }

  /** A replica as documented, which scrapes the receiver. */
  private Replica replica(String pair, String name, int proxy) throws Exception {
    String config =
        pair.equals(OPERATED)
            ? byOperator(name)
            : Docs.block("prometheus-ha.md", "yml")
                .replace("__replica__: a", "__replica__: " + name);
    String documented = config.replaceFirst("[0-9.]+:9201", "127.0.0.1:" + proxy);
    assertThat(documented).contains(pair + ", __replica__: " + name, ":" + proxy);
    int port = DaemonProcess.freePort();
    Process process =
        prometheus(
            pair.replace('/', '-') + "-" + name,
            port,
            documented.replace("global:", "global:\n  scrape_interval: " + SCRAPE.toMillis() + "ms")
                + """
                    queue_config: {batch_send_deadline: 200ms, max_shards: 1}
                scrape_configs:
                  - job_name: target
                    static_configs: [{targets: ['127.0.0.1:%d']}]
                """
                    .formatted(receiver));
    return new Replica(pair, name, port, process);
  }

  @Test
  void theOtherReplicaTakesOverAndOtherPairsDoNotNotice() throws Exception {
    assumeTrue(prometheus().isPresent(), "no prometheus here: apt-get install prometheus");
    prometheus("receiver", receiver, "global: {}\n");
    List<String> documented =
        List.of(Docs.block("prometheus-ha.md", "yaml"), Docs.block("promscale.md", "yaml"));
    int[] gossip = {DaemonProcess.freePort(), DaemonProcess.freePort()};
    int[] proxies = {DaemonProcess.freePort(), DaemonProcess.freePort()};
    try (Cluster cluster = EmbeddedDaemon.cluster(folder)) {
      for (int i = 0; i < 2; i++) {
        String options = documented.get(i).replace("10.0.0.9:9090", "127.0.0.1:" + receiver);
        Path config = Files.writeString(folder.resolve("ring-" + i + ".yaml"), options);
        cluster.add(
            "ring-" + i,
            gossip[i],
            List.of(
                "--config.file=" + config,
                "--join=127.0.0.1:" + gossip[1 - i],
                "--set=ha.listen_address=127.0.0.1:" + proxies[i],
                "--set=ha.failover_timeout=" + TIMEOUT.toSeconds() + "s"));
      }
      cluster.settled(cluster.nodes, START);
      List<Replica> replicas = new ArrayList<>();
      for (String pair : List.of("prod", OPERATED)) {
        replicas.add(replica(pair, "a", proxies[0]));
        replicas.add(replica(pair, "b", proxies[1]));
      }
      cluster.until(
          START,
          "samples of both pairs arrive, and all replicas are running",
          () ->
              received("prod", 0).size() > SOME
                  && received(OPERATED, 0).size() > SOME
                  && allRunning(replicas));
      long since = Math.min(received("prod", 0).last(), received(OPERATED, 0).last());
      Replica killed = elected(cluster, replicas, "prod");
      Replica undisturbed = elected(cluster, replicas, OPERATED);
      killed.process.destroyForcibly().waitFor();
      Replica next =
          replicas.stream()
              .filter(one -> one.pair.equals("prod") && !one.equals(killed))
              .findFirst()
              .orElseThrow();
      cluster.until(
          START.plus(TIMEOUT),
          "samples of the other replica arrive",
          () -> {
            NavigableSet<Long> arrived = received("prod", since);
            arrived.retainAll(stored(next));
            return arrived.size() > SOME;
          });
      checkFailover(received("prod", since), stored(next));
      NavigableSet<Long> others = received(OPERATED, since);
      assertThat(others)
          .as("samples of the other pair")
          .isEqualTo(between(stored(undisturbed), others.first(), others.last()));
      assertThat(elected(cluster, replicas, "prod")).isEqualTo(next);
      assertThat(elected(cluster, replicas, OPERATED)).isEqualTo(undisturbed);
      for (DaemonProcess node : cluster.nodes) {
        assertThat(node.metric("ring_daemon_ha_requests_total{status=\"2")).isPositive();
        // Prometheus refuses samples that are out of order or duplicates with 400.
        assertThat(node.metric("ring_daemon_ha_requests_total{status=\"4")).isZero();
      }
    }
  }

  /** Serves an exporter whose series have the label {@code cluster}, and fill several requests. */
  private static HttpServer exporter() throws IOException {
    byte[] page =
        IntStream.range(0, 50)
            .mapToObj(shard -> "docs{cluster=\"search\",shard=\"" + shard + "\"} 1\n")
            .collect(Collectors.joining())
            .getBytes(StandardCharsets.UTF_8);
    var server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        call -> {
          call.getResponseHeaders().add("Content-Type", "text/plain; version=0.0.4");
          call.sendResponseHeaders(200, page.length);
          call.getResponseBody().write(page);
          call.close();
        });
    server.start();
    return server;
  }

  private static String writeTo(int port, int batch) {
    return """
    remote_write:
      - url: http://127.0.0.1:%d/api/v1/write
        queue_config: {batch_send_deadline: 1s, max_shards: 1, max_samples_per_send: %d}
    """
        .formatted(port, batch);
  }

  private Replica scraper(String pair, String name, int target, int proxy) throws IOException {
    int port = DaemonProcess.freePort();
    String config =
        """
        global: {scrape_interval: %dms, external_labels: {cluster: %s, __replica__: %s}}
        scrape_configs: [{job_name: %2$s, static_configs: [{targets: ['127.0.0.1:%d']}]}]
        """
            .formatted(SCRAPE.toMillis(), pair, name, target);
    return new Replica(
        pair, name, port, prometheus(pair + name, port, config + writeTo(proxy, 20)));
  }

  private int startProxy(Cluster cluster) throws Exception {
    assumeTrue(prometheus().isPresent(), "no prometheus here: apt-get install prometheus");
    prometheus("receiver", receiver, "global: {}\n");
    int proxy = DaemonProcess.freePort();
    cluster.add(
        "ring",
        DaemonProcess.freePort(),
        List.of(
            "--set=ha.enabled=true",
            "--set=ha.forward_to=[http://127.0.0.1:%d/api/v1/write]".formatted(receiver),
            "--set=ha.listen_address=127.0.0.1:" + proxy,
            "--set=ha.failover_timeout=1m"));
    cluster.settled(cluster.nodes, START);
    return proxy;
  }

  /** Once all replicas run, the receiver gets exactly the samples of each pair's elected one. */
  private void checkStoredOnce(Cluster cluster, List<Replica> replicas, String series)
      throws Exception {
    for (Replica replica : replicas) {
      String query = series.formatted(replica.pair) + "[5m]";
      cluster.until(START, replica + " scrapes", () -> times(replica.port, query).size() > SOME);
    }
    long since = System.currentTimeMillis();
    for (String pair : List.of("eu", "us")) {
      String query = series.formatted(pair) + "[5m]";
      cluster.until(
          START, query + " arrives", () -> times(receiver, query).tailSet(since).size() > SOME);
      NavigableSet<Long> received = times(receiver, query).tailSet(since, true);
      String name = elected(cluster.nodes.get(0), pair);
      Replica elected =
          replicas.stream()
              .filter(it -> it.pair.equals(pair) && it.name.equals(name))
              .findAny()
              .orElseThrow();
      assertThat(received).isEqualTo(between(times(elected.port, query), since, received.last()));
    }
  }

  @Test
  void seriesWithALabelClusterOfTheirOwnAreStoredOnceForEachPair() throws Exception {
    HttpServer exporter = exporter();
    try (Cluster cluster = EmbeddedDaemon.cluster(folder)) {
      int proxy = startProxy(cluster);
      List<Replica> replicas = new ArrayList<>();
      for (String name : List.of("eu-0", "eu-1", "us-0", "us-1")) {
        replicas.add(scraper(name.substring(0, 2), name, exporter.getAddress().getPort(), proxy));
      }

      checkStoredOnce(cluster, replicas, "docs{job='%s', cluster='search', shard='25'}");
      assertThat(cluster.nodes.get(0).json("/api/v1/health").toString())
          .doesNotContain("label_collision");
    } finally {
      exporter.stop(0);
    }
  }

  /** The replica a of one pair is elected, and the replica b of the other. */
  @Test
  void pairsBehindARelayKeepElectionsOfTheirOwn() throws Exception {
    try (Cluster cluster = EmbeddedDaemon.cluster(folder)) {
      int relay = DaemonProcess.freePort();
      prometheus("relay", relay, writeTo(startProxy(cluster), 2_000));
      List<Replica> replicas = new ArrayList<>();
      replicas.add(scraper("eu", "a", receiver, relay));
      replicas.add(scraper("us", "b", receiver, relay));
      DaemonProcess node = cluster.nodes.get(0);
      cluster.until(
          START,
          "both are elected",
          () -> (elected(node, "eu") + elected(node, "us")).equals("ab"));
      replicas.add(scraper("eu", "b", receiver, relay));
      replicas.add(scraper("us", "a", receiver, relay));

      checkStoredOnce(cluster, replicas, "go_goroutines{job='%s'}");
      assertThat(elected(node, "eu") + elected(node, "us")).isEqualTo("ab");
    }
  }

  private static boolean allRunning(List<Replica> replicas) throws InterruptedException {
    for (Replica replica : replicas) {
      if (stored(replica).size() <= SOME) {
        return false;
      }
    }
    return true;
  }

  /** The samples are those of the killed replica, a gap, and then all those of the next one. */
  private static void checkFailover(NavigableSet<Long> received, NavigableSet<Long> next) {
    NavigableSet<Long> after = new TreeSet<>(received);
    after.retainAll(next);
    long last = received.lower(after.first());
    assertThat(received.tailSet(after.first()))
        .as("samples since the failover")
        .isEqualTo(between(next, after.first(), received.last()));
    System.out.printf(
        "With a timeout of %d s and a sample every %.1f s, the gap is %.1f s%n",
        TIMEOUT.toSeconds(), SCRAPE.toMillis() / 1e3, (after.first() - last) / 1e3);
  }

  private static NavigableSet<Long> between(NavigableSet<Long> times, long first, long last) {
    return times.subSet(first, true, last, true);
  }

  /** The elected replica of a pair, about which the daemons agree. */
  private static Replica elected(Cluster cluster, List<Replica> replicas, String pair)
      throws InterruptedException {
    String name = elected(cluster.nodes.get(0), pair);
    assertThat(elected(cluster.nodes.get(1), pair)).isEqualTo(name);
    return replicas.stream()
        .filter(one -> one.pair.equals(pair) && one.name.equals(name))
        .findFirst()
        .orElseThrow();
  }

  private static String elected(DaemonProcess node, String pair) throws InterruptedException {
    return node
        .ask(node.to("/ha").header("Accept", "application/json"))
        .map(answer -> DaemonProcess.JSON.readTree(answer.body()).path("clusters"))
        .stream()
        .flatMap(JsonNode::valueStream)
        .filter(cluster -> cluster.path("cluster").asString("").equals(pair))
        .map(cluster -> cluster.path("replica").asString(""))
        .findFirst()
        .orElse("");
  }

  /** The samples of a pair that reached the receiver, from a timestamp on. */
  private NavigableSet<Long> received(String pair, long since) throws InterruptedException {
    return times(receiver, "up{job=\"target\", cluster=\"" + pair + "\"}[5m]").tailSet(since, true);
  }

  private static NavigableSet<Long> stored(Replica replica) throws InterruptedException {
    return times(replica.port, "up{job=\"target\"}[5m]");
  }

  /** The timestamps of a series, in milliseconds. */
  private static NavigableSet<Long> times(int port, String query) throws InterruptedException {
    NavigableSet<Long> times = new TreeSet<>();
    try {
      HttpResponse<String> answer =
          HTTP.send(
              HttpRequest.newBuilder(
                      URI.create(
                          "http://127.0.0.1:%d/api/v1/query?query=%s"
                              .formatted(port, URLEncoder.encode(query, StandardCharsets.UTF_8))))
                  .timeout(Duration.ofSeconds(5))
                  .build(),
              HttpResponse.BodyHandlers.ofString());
      if (answer.statusCode() == 503) { // plain text while it starts
        return times;
      }
      JsonNode result = DaemonProcess.JSON.readTree(answer.body()).path("data").path("result");
      assertThat(result.size()).as("one series, without the replica label").isLessThan(2);
      result
          .path(0)
          .path("values")
          .forEach(value -> times.add(Math.round(value.path(0).asDouble() * 1_000)));
    } catch (IOException unreachable) {
      return new TreeSet<>();
    }
    return times;
  }
}
