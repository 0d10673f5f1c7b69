package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.cli.EmbeddedDaemon;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * What comes in wrong gets a clear error, or is dropped and counted; the daemon lives on. Tests
 * that don't need a daemon of their own share one.
 */
@Tag("slow")
class BadInputIT {
  private static final Duration START = Duration.ofMinutes(3);

  /** How long something must not happen. */
  private static final Duration WHILE = Duration.ofSeconds(5);

  @TempDir static Path sharedFolder;
  private static Cluster shared;
  private static DaemonProcess daemon;

  @TempDir Path folder;

  @BeforeAll
  static void start() throws IOException {
    shared = new Cluster(sharedFolder);
    daemon = shared.add("shared", DaemonProcess.freePort(), List.of());
    shared.settled(List.of(daemon), START);
  }

  @AfterAll
  static void stop() {
    shared.close();
  }

  @AfterEach
  void itLivesOn() throws Exception {
    shared.until(START, "/ready is 200", () -> daemon.status("/ready") == 200);
  }

  private record Ran(int code, String output) {}

  private static Ran run(String... arguments) throws Exception {
    List<String> command = new java.util.ArrayList<>();
    command.add(Path.of(System.getProperty("project.root"), "scripts/ring-daemon").toString());
    command.addAll(List.of(arguments));
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    if (!process.waitFor(2, TimeUnit.MINUTES)) { // the first start archives classes
      process.destroyForcibly();
      throw new AssertionError("does not end: " + command);
    }
    return new Ran(
        process.exitValue(),
        new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8));
  }

  @Test
  void anUnknownOptionIsNamedWithExitCodeTwo() throws Exception {
    Ran ran = run("run", "--node-nam=x");
    assertThat(ran.code).isEqualTo(2);
    assertThat(ran.output).contains("--node-nam").contains("--node-name");
  }

  @Test
  void aPortInUseIsNamedWithWhatToDo() throws Exception {
    try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      String address = "127.0.0.1:" + taken.getLocalPort();
      String data = "--data-dir=" + folder.resolve("data");
      Ran http = run("run", "--http=" + address, "--bind=127.0.0.1:0", data);
      assertThat(http.code).isEqualTo(1);
      assertThat(http.output).contains(address).contains("--http");
      Ran gossip = run("run", "--bind=" + address, "--http=127.0.0.1:0", data);
      assertThat(gossip.code).isEqualTo(1);
      assertThat(gossip.output).contains(address).contains("--bind");
    }
  }

  @Test
  void garbageOnTheGossipPortIsCountedAndTheConnectionClosed() throws Exception {
    String dropped = "ring_daemon_mesh_dropped_frames_total";
    double before = daemon.metric(dropped);
    byte[] garbage = new byte[4096];
    new Random(1).nextBytes(garbage);
    for (int i = 0; i < 20; i++) {
      garbage[0] = (byte) (i % 2 == 0 ? 0x7F : 0); // a huge length, or one that fits
      assertThat(closes(daemon.gossipPort, garbage)).isTrue();
    }
    shared.until(START, "all are counted", () -> daemon.metric(dropped) - before >= 20);
  }

  @Test
  void garbageOnTheHttpPortIsCountedAndTheConnectionClosed() throws Exception {
    double before = daemon.metric("ring_daemon_http_bad_requests_total");
    byte[] garbage = new byte[4096];
    new Random(2).nextBytes(garbage);
    garbage[garbage.length - 2] = '\n'; // a request is looked at when its headers have ended
    garbage[garbage.length - 1] = '\n';
    for (int i = 0; i < 20; i++) {
      assertThat(closes(daemon.httpPort, garbage)).isTrue();
    }
    shared.until(
        START,
        "all are counted",
        () -> daemon.metric("ring_daemon_http_bad_requests_total") - before >= 20);
  }

  /** Sends bytes; whether the other side ends the connection. */
  private static boolean closes(int port, byte[] bytes) throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      socket.setSoTimeout(20_000);
      try {
        socket.getOutputStream().write(bytes);
        socket.getOutputStream().flush();
        InputStream in = socket.getInputStream();
        while (in.read() >= 0) {
          // an error page, or a hello, may come first
        }
        return true;
      } catch (java.net.SocketTimeoutException stillOpen) {
        return false;
      } catch (SocketException reset) {
        return true;
      }
    }
  }

  @Test
  void aTenMegabyteRequestIsRefused() throws Exception {
    double before = daemon.metric("ring_daemon_http_bad_requests_total");
    var answer =
        daemon.ask(
            daemon
                .to("/ring")
                .header("Content-Type", "application/x-www-form-urlencoded")
                .POST(HttpRequest.BodyPublishers.ofByteArray(new byte[10 << 20])));
    // The server may close before all was written: then there is no answer to read.
    answer.ifPresent(got -> assertThat(got.statusCode()).isEqualTo(413));
    shared.until(
        START,
        "it is counted",
        () -> daemon.metric("ring_daemon_http_bad_requests_total") > before);
  }

  @Test
  void aForgetOfAnUnknownIdIsAnsweredAtOnceWithNotFound() throws Exception {
    HttpResponse<String> answer = daemon.forget("nobody");
    assertThat(answer.statusCode()).isEqualTo(404);
    assertThat(answer.body()).contains("nobody");
  }

  @Test
  void withUnreachableSeedsItIsReadyButLeadsOnlyOnceAnotherNodeHasCome() throws Exception {
    int seed = DaemonProcess.freePort();
    try (Cluster cluster = EmbeddedDaemon.cluster(folder)) {
      DaemonProcess node =
          cluster.add("one", DaemonProcess.freePort(), List.of("--join=127.0.0.1:" + seed));
      cluster.until(START, "ready", () -> node.status("/ready") == 200);
      cluster.until(
          START,
          "the page says so",
          () -> {
            String page = node.page("/ring");
            return page.contains("127.0.0.1:" + seed) && page.contains("--bootstrap");
          });
      cluster.always(WHILE, "it doesn't lead", () -> node.leader().isEmpty());
      DaemonProcess late = cluster.add("two", seed, List.of());
      cluster.settled(List.of(node, late), START);
    }
  }

  @Test
  void firstNodeOfAClusterLeadsAloneWithBootstrapAndAfterARestart() throws Exception {
    int gossip = DaemonProcess.freePort();
    String join = "--join=127.0.0.1:" + DaemonProcess.freePort();
    try (Cluster cluster = new Cluster(folder)) {
      DaemonProcess node = cluster.add("one", gossip, List.of(join, "--bootstrap"));
      cluster.settled(List.of(node), START);
      node.kill();
      DaemonProcess restarted = cluster.add("one", gossip, List.of(join));
      cluster.settled(List.of(restarted), START);
    }
  }

  @Test
  void withoutAUsableDataDirectoryItRunsOnDoesNotLeadAndSaysSo() throws Exception {
    Path file = Files.writeString(folder.resolve("file"), "in the way");
    try (Cluster cluster = EmbeddedDaemon.cluster(folder)) {
      DaemonProcess broken =
          cluster.add(
              "broken", DaemonProcess.freePort(), List.of("--data-dir=" + file.resolve("data")));
      cluster.until(START, "ACTIVE", () -> broken.state("broken").equals("ACTIVE"));
      String seed = "{\"addresses\":[\"127.0.0.1:" + daemon.gossipPort + "\"]}";
      broken.ask(
          broken
              .to("/api/v1/members/join")
              .header("Content-Type", "application/json")
              .POST(HttpRequest.BodyPublishers.ofString(seed)));
      cluster.until(
          START,
          "the other leads",
          () -> daemon.leader().equals("shared") && broken.leader().equals("shared"));
      assertThat(broken.saysItLeads()).isFalse();
      cluster.until(START, "its page says why", () -> broken.page("/ring").contains("data_dir"));
      broken.terminate(); // leaves the ring to the other tests
      assertThat(broken.end()).isZero();
    }
  }

  @Test
  void ofTwoLiveNodesOfOneNameTheLaterStaysOutAndAllSayWhere() throws Exception {
    List<String> join = List.of("--join=127.0.0.1:" + daemon.gossipPort);
    try (Cluster twins = new Cluster(folder)) {
      DaemonProcess first = twins.add("twin", DaemonProcess.freePort(), join);
      shared.settled(List.of(daemon, first), START);
      DaemonProcess later =
          new DaemonProcess(
              "twin",
              DaemonProcess.freePort(),
              DaemonProcess.freePort(),
              Files.createDirectory(folder.resolve("later")),
              join);
      twins.nodes.add(later);
      String one = "127.0.0.1:" + first.gossipPort;
      String other = "127.0.0.1:" + later.gossipPort;
      twins.until(
          START,
          "/ready of the later one says why not",
          () -> later.status("/ready") == 503 && names(later.page("/ready"), one, other));
      for (DaemonProcess each : List.of(daemon, first, later)) {
        twins.until(
            START,
            "the page of " + each.httpPort + " names both",
            () -> names(each.page("/"), "two nodes call themselves", one, other));
      }
      twins.lasting(
          WHILE,
          "the first one serves and is registered, the later one isn't",
          () ->
              first.status("/ready") == 200
                  && later.status("/ready") == 503
                  && isHealthy(daemon.instance("twin").orElseThrow(), first.httpPort));
      twins.until(
          START,
          "its log names both",
          () -> names(Files.readString(later.log), "two nodes call themselves", one, other));
      first.kill();
      twins.until(START, "then it takes the place", () -> later.status("/ready") == 200);
      later.terminate(); // leaves the ring to the other tests
      assertThat(later.end()).isZero();
    }
  }

  private static boolean names(String text, String... parts) {
    return List.of(parts).stream().allMatch(text::contains);
  }

  private static boolean isHealthy(JsonNode instance, int port) {
    return instance.path("state").asString("").equals("ACTIVE")
        && instance.path("status").asString("").equals("healthy")
        && instance.path("address").asString("").endsWith(":" + port);
  }

  @Test
  void aDataDirectoryInUseIsNamedWithWhatToDo() throws Exception {
    Ran ran =
        run("run", "--http=127.0.0.1:0", "--bind=127.0.0.1:0", "--data-dir=" + daemon.dataDir);
    assertThat(ran.code).isEqualTo(1);
    assertThat(ran.output).contains(daemon.dataDir.toString()).contains("--data-dir");
    assertThat(ran.output.lines()).hasSize(1);
  }

  /** Every thread that logs hangs in a pipe that nobody reads. */
  @Test
  void aDaemonWhoseLogNobodyReadsCanBeStopped() throws Exception {
    int port = DaemonProcess.freePort();
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("project.root"), "scripts/ring-daemon").toString(),
                "run",
                "--node-name=one",
                "--http=127.0.0.1:" + port,
                "--bind=127.0.0.1:0",
                "--data-dir=" + folder.resolve("data"))
            .start();
    try {
      String instance = "http://127.0.0.1:" + port + "/api/v1/rings/default/instances/one";
      HttpRequest logged = // failed requests are logged only ten times a minute
          HttpRequest.newBuilder(URI.create(instance + "/read-only"))
              .timeout(Duration.ofSeconds(3))
              .PUT(HttpRequest.BodyPublishers.ofString("true"))
              .build();
      HttpClient client = HttpClient.newHttpClient();
      Awaitility.await("the pipe of 64 KiB is full and a request unanswered")
          .atMost(START)
          .pollInterval(Duration.ofMillis(1))
          .until(() -> !answers(client, logged) && process.getErrorStream().available() > 60_000);
      assertThat(process.isAlive()).isTrue();
      process.destroy();
      assertThat(process.waitFor(1, TimeUnit.MINUTES)).isTrue();
    } finally {
      process.destroyForcibly();
    }
  }

  private static boolean answers(HttpClient client, HttpRequest request)
      throws InterruptedException {
    try {
      return client.send(request, HttpResponse.BodyHandlers.discarding()).statusCode() > 0;
    } catch (IOException silent) {
      return false;
    }
  }
}
