package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.sun.net.httpserver.HttpServer;
import io.ringdaemon.FreePorts;
import io.ringdaemon.client.RingClient;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import io.ringdaemon.ring.Operation;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** No lookup fails in Java, Python, Go or HAProxy while daemons are stopped, killed and started. */
@Tag("slow")
class ClientRestartsIT {
  private static final Duration SOON = Duration.ofMinutes(3);
  private static final Path SOURCES =
      Programs.ROOT.resolve("ring-daemon/src/test/resources/clients");

  @TempDir Path folder;
  private final ScheduledExecutorService threads = Executors.newScheduledThreadPool(2);
  private final List<Future<?>> loops = new ArrayList<>(); // each ends if a lookup fails
  private final List<Process> clients = new ArrayList<>(); // the same
  private final int proxyPort = FreePorts.one();
  private HttpServer application;

  @BeforeEach
  void startApplication() throws IOException {
    application = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    application.createContext(
        "/",
        call -> {
          call.sendResponseHeaders(204, -1);
          call.close();
        });
    application.start();
  }

  @AfterEach
  void stop() {
    threads.shutdownNow();
    application.stop(0);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void noLookupFails(int daemons) throws Exception {
    try (Cluster cluster =
            Cluster.of(
                daemons,
                folder,
                "--set=rings.default.tokens_observe_period=5s",
                "--set=rings.default.replication_factor=" + daemons,
                "--set=rings.default.instance_port=" + application.getAddress().getPort());
        Programs programs = new Programs(cluster, folder);
        RingClient java =
            RingClient.builder("default")
                .daemon("http://127.0.0.1:" + cluster.nodes.get(0).httpPort)
                .connect()) {
      DaemonProcess local = cluster.nodes.get(0);
      assumeTrue(
          programs.run(local, "which python3 go haproxy").startsWith("0 "),
          "needs Python, Go and HAProxy");
      cluster.settled(cluster.nodes, SOON);
      cluster.until(SOON, "Java follows", () -> follows(java, daemons));
      startClients(cluster, programs, local);
      repeat(() -> lookUp(java));
      recovered(cluster, programs, java);

      if (daemons > 1) {
        restart(List.of(local), false, cluster, java);
        recovered(cluster, programs, java);
      }
      restart(cluster.nodes, false, cluster, java);
      recovered(cluster, programs, java);
      restart(cluster.nodes, true, cluster, java);
      assertThat(programs.run(local, "ring-daemon rings --request-timeout=2m")).startsWith("0 ");
      recovered(cluster, programs, java);
    }
  }

  private static void restart(
      List<DaemonProcess> nodes, boolean kill, Cluster cluster, RingClient java) throws Exception {
    nodes.forEach(kill ? DaemonProcess::killNow : DaemonProcess::terminate);
    for (DaemonProcess node : nodes) {
      node.end();
    }
    cluster.until(SOON, "a problem", () -> java.problem().isPresent());
    for (DaemonProcess node : nodes) {
      node.start();
    }
  }

  private void startClients(Cluster cluster, Programs programs, DaemonProcess node)
      throws IOException {
    Files.copy(SOURCES.resolve("lookups.go.txt"), folder.resolve("main.go"));
    String get =
        Docs.block("client-go.md", "shell").replace("../ring-daemon", "'" + Programs.ROOT + "'");
    String deadProxy = "http://127.0.0.1:" + DaemonProcess.freePort(); // "off" forgives lookups
    assertThat(
            programs.run(
                node,
                "set -e; export GOPROXY=%s; go mod init lookups\n%sgo build"
                    .formatted(deadProxy, get)))
        .startsWith("0 ");
    clients.add(programs.start(node, "exec ./lookups"));
    clients.add(
        programs.start(
            node,
            "PYTHONPATH='%s/clients/python' exec python3 -B '%s/lookups.py'"
                .formatted(Programs.ROOT, SOURCES)));

    Files.copy(
        Programs.ROOT.resolve("ring-daemon/src/package/haproxy.lua"),
        folder.resolve("haproxy.lua"));
    Files.writeString(
        folder.resolve("haproxy.cfg"),
        Docs.block("routing.md", "haproxy")
            .replace(":8001", "127.0.0.1:" + proxyPort)
            .replace("/usr/share/ring-daemon/lib/", ""));
    programs.start(node, "RING_DAEMON_PORT=" + node.httpPort + " exec haproxy -f haproxy.cfg");
    cluster.until(SOON, "HAProxy routes", () -> proxyStatus(node) == 204);
    repeat(() -> assertThat(proxyStatus(node)).as("HAProxy's status").isNotEqualTo(503));
  }

  /** 0 without an answer in time. */
  private int proxyStatus(DaemonProcess node) {
    try {
      return node.ask(HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + proxyPort)))
          .map(HttpResponse::statusCode)
          .orElse(0);
    } catch (InterruptedException ended) {
      return 0;
    }
  }

  private void repeat(Runnable lookup) {
    loops.add(threads.scheduleWithFixedDelay(lookup, 0, 20, TimeUnit.MILLISECONDS));
  }

  private static void lookUp(RingClient client) {
    for (int i = 0; i < 20; i++) {
      String key = i + "-key";
      client.owner(key);
      client.owners(key, Operation.READ);
      client.owners(key, Operation.WRITE);
    }
  }

  private static boolean follows(RingClient client, int daemons) {
    return client.problem().isEmpty()
        && client.ring().instances().stream().filter(it -> it.serves(Operation.LIVE)).count()
            == daemons;
  }

  /** Waits until all clients use the daemon's whole ring again, and fails if one has ended. */
  private void recovered(Cluster cluster, Programs programs, RingClient java) throws Exception {
    int daemons = cluster.nodes.size();
    cluster.settled(cluster.nodes, SOON);
    cluster.until(SOON, "Java follows", () -> follows(java, daemons));
    for (Process client : clients) {
      cluster.until(
          SOON,
          "Python and Go follow",
          () -> !client.isAlive() || programs.output(client).endsWith(daemons + " serve\n"));
      assertThat(client.isAlive()).as(cluster::logs).isTrue();
    }
    for (Future<?> loop : loops) {
      if (loop.isDone()) {
        loop.get();
      }
    }
  }
}
