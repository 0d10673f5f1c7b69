package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.sun.net.httpserver.HttpServer;
import io.ringdaemon.daemon.cli.EmbeddedDaemon;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import io.ringdaemon.daemon.process.ProcessGroup;
import io.ringdaemon.feature.pairs.WriteRequests;
import io.ringdaemon.feature.pairs.WriteRequests.Series;
import io.ringdaemon.store.TcpProxy;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Several daemons elect one replica of each pair, also while one is killed or cut off. */
@Tag("slow")
class BalancedPairsIT {
  private static final Duration START = Duration.ofMinutes(3);
  private static final Duration MOVE = Duration.ofMinutes(2);
  private static final int DUPLICATE = 202;
  private static final HttpClient HTTP = HttpClient.newHttpClient();

  @TempDir Path folder;

  /** What reached the receiver, as {@code CLUSTER TIME}. */
  private final Set<String> received = ConcurrentHashMap.newKeySet();

  private final List<Sender> senders = new ArrayList<>();
  private HttpServer receiver;

  @BeforeEach
  void receive() throws IOException {
    receiver = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    receiver.createContext(
        "/",
        exchange -> {
          for (Series series : WriteRequests.received(exchange.getRequestBody().readAllBytes())) {
            assertThat(series.labels()).doesNotContain("__replica__").contains("cluster");
            received.add(series.labels().get(3) + " " + series.time());
          }
          exchange.sendResponseHeaders(204, -1);
          exchange.close();
        });
    receiver.start();
  }

  @AfterEach
  void stop() throws InterruptedException {
    for (Sender sender : senders) {
      sender.end();
    }
    receiver.stop(0);
  }

  /**
   * Sends a sample every 100 ms. Like Prometheus, it repeats what wasn't acknowledged, and keeps
   * the order.
   */
  private final class Sender extends Thread {
    private final URI to;
    private final String cluster;
    private final String replica;
    private final List<String> sent = new ArrayList<>();
    private volatile int status;
    private volatile boolean ended;

    private Sender(int port, String cluster, String replica) {
      super(cluster + "-" + replica);
      this.to = URI.create("http://127.0.0.1:" + port + "/api/v1/write");
      this.cluster = cluster;
      this.replica = replica;
      senders.add(this);
      start();
    }

    @Override
    public void run() {
      while (!ended) {
        // The replicas' samples have different times.
        long time = System.currentTimeMillis() / 2 * 2 + (replica.equals("a") ? 0 : 1);
        byte[] body =
            WriteRequests.compressed(
                Series.of(time, "__name__", "up", "__replica__", replica, "cluster", cluster));
        do {
          status = send(body);
          pause();
        } while (status / 100 != 2);
        if (status != DUPLICATE) {
          sent.add(cluster + " " + time);
        }
      }
    }

    private int send(byte[] body) {
      try {
        return HTTP.send(
                HttpRequest.newBuilder(to)
                    .timeout(Duration.ofSeconds(10))
                    .header("Content-Type", "application/x-protobuf")
                    .header("Content-Encoding", "snappy")
                    .POST(HttpRequest.BodyPublishers.ofByteArray(body))
                    .build(),
                HttpResponse.BodyHandlers.ofString())
            .statusCode();
      } catch (IOException unreachable) {
        return 503;
      } catch (InterruptedException e) {
        throw new IllegalStateException(e);
      }
    }

    private void pause() {
      try {
        TimeUnit.MILLISECONDS.sleep(100);
      } catch (InterruptedException e) {
        throw new IllegalStateException(e);
      }
    }

    private boolean accepted() {
      return status / 100 == 2 && status != DUPLICATE;
    }

    private void end() throws InterruptedException {
      ended = true;
      join();
    }
  }

  private List<String> options(int proxy) {
    return List.of(
        "--set=ha.enabled=true",
        "--set=ha.listen_address=127.0.0.1:" + proxy,
        "--set=ha.failover_timeout=5s",
        "--set=ha.forward_to=[http://127.0.0.1:" + receiver.getAddress().getPort() + "/]");
  }

  @Test
  void noSampleIsLostOrStoredTwiceIfADaemonBehindHaProxyIsKilled() throws Exception {
    var haproxy =
        ProcessGroup.find("haproxy", System.getenv("PATH") + ":/usr/sbin:/usr/local/sbin");
    assumeTrue(haproxy.isPresent(), "no haproxy here: apt-get install haproxy");
    int front = DaemonProcess.freePort();
    String config =
        Docs.block("prometheus-ha.md", "haproxy").replace("127.0.0.1:9200", "127.0.0.1:" + front);
    try (Cluster cluster = EmbeddedDaemon.cluster(folder)) {
      int seed = DaemonProcess.freePort();
      for (int i = 0; i < 3; i++) {
        int proxy = DaemonProcess.freePort();
        List<String> options = new ArrayList<>(options(proxy));
        options.add("--join=127.0.0.1:" + seed);
        DaemonProcess node =
            i == 1
                ? cluster.addProcess("ring-1", DaemonProcess.freePort(), options)
                : cluster.add("ring-" + i, i == 0 ? seed : DaemonProcess.freePort(), options);
        String host = "10.0.0." + (5 + i);
        config =
            config
                .replace(host + ":9201", "127.0.0.1:" + proxy)
                .replace("addr " + host + " port 7980", "addr 127.0.0.1 port " + node.httpPort);
      }
      assertThat(config).doesNotContain("10.0.0.").doesNotContain("7980");
      cluster.settled(cluster.nodes, START);
      Path file = Files.writeString(folder.resolve("haproxy.cfg"), config);
      Process balancer =
          new ProcessBuilder(haproxy.get().toString(), "-db", "-f", file.toString())
              .redirectErrorStream(true)
              .redirectOutput(folder.resolve("haproxy.log").toFile())
              .start();
      try {
        for (String pair : List.of("one", "two")) {
          new Sender(front, pair, "a");
          new Sender(front, pair, "b");
        }
        cluster.until(START, "samples arrive", () -> received.size() > 60);
        cluster.nodes.get(1).kill();
        int before = received.size();
        cluster.until(MOVE, "samples arrive again", () -> received.size() > before + 150);
        stopSenders();
      } finally {
        balancer.destroyForcibly();
      }
    }
    Set<String> accepted = ConcurrentHashMap.newKeySet();
    senders.forEach(sender -> accepted.addAll(sender.sent));
    assertThat(received).containsExactlyInAnyOrderElementsOf(accepted);
    assertThat(senders).filteredOn(sender -> !sender.sent.isEmpty()).hasSize(2);
  }

  private void stopSenders() throws InterruptedException {
    for (Sender sender : senders) {
      sender.end();
    }
  }

  @Test
  void eachSideOfAPartitionElectsAndAfterwardsOneReplicaRemains() throws Exception {
    int[] gossip = {DaemonProcess.freePort(), DaemonProcess.freePort()};
    try (Cluster cluster = EmbeddedDaemon.cluster(folder);
        TcpProxy first = new TcpProxy(gossip[0]);
        TcpProxy second = new TcpProxy(gossip[1])) {
      List<TcpProxy> lines = List.of(first, second);
      for (int i = 0; i < 2; i++) {
        int proxy = DaemonProcess.freePort();
        List<String> options = new ArrayList<>(options(proxy));
        options.add("--advertise=127.0.0.1:" + lines.get(i).port());
        options.add("--join=127.0.0.1:" + lines.get(1 - i).port());
        options.add("--set=memberlist.rejoin_interval=1s");
        cluster.add("ring-" + i, gossip[i], options);
        new Sender(proxy, "prod", i == 0 ? "a" : "b");
      }
      cluster.settled(cluster.nodes, START);
      cluster.until(START, "one replica is accepted", this::oneIsAccepted);
      lines.forEach(TcpProxy::cut);
      cluster.until(
          MOVE, "each side accepts its replica", () -> senders.stream().allMatch(Sender::accepted));
      lines.forEach(TcpProxy::mend);
      cluster.until(MOVE, "one replica is accepted again", this::oneIsAccepted);
      stopSenders();
    }
  }

  private boolean oneIsAccepted() {
    return senders.stream().filter(Sender::accepted).count() == 1
        && senders.stream().filter(sender -> sender.status == DUPLICATE).count() == 1;
  }
}
