package io.ringdaemon.daemon.bench;

import com.sun.net.httpserver.HttpServer;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import io.ringdaemon.daemon.harness.StoreProcess;
import io.ringdaemon.feature.pairs.WriteRequests;
import io.ringdaemon.feature.pairs.WriteRequests.Series;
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
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;

/**
 * How long does the first request of a Prometheus pair take, which waits for the election, beside
 * the next one? With two daemons, by gossip and in etcd.
 */
final class PairElectionBench {
  private static final int PAIRS = 200;
  private static final int WARM_UP = 100;
  private static final Duration START = Duration.ofSeconds(60);
  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  private PairElectionBench() {}

  public static void main(String[] args) throws Exception {
    Path folder = Files.createTempDirectory("pair-election-bench");
    HttpServer receiver =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    receiver.createContext(
        "/",
        exchange -> {
          exchange.getRequestBody().readAllBytes();
          exchange.sendResponseHeaders(204, -1);
          exchange.close();
        });
    receiver.start();
    String to = "http://127.0.0.1:" + receiver.getAddress().getPort() + "/";
    System.out.printf("%nOne sample, two daemons%n");
    measure("gossip", Files.createDirectory(folder.resolve("gossip")), to, List.of());
    try (StoreProcess etcd = StoreProcess.start("etcd", folder)) {
      measure("etcd", Files.createDirectory(folder.resolve("pairs")), to, etcd.settings());
    }
    receiver.stop(0);
  }

  private static void measure(String store, Path folder, String receiver, List<String> kvstore)
      throws Exception {
    int seed = DaemonProcess.freePort();
    List<URI> proxies = new ArrayList<>();
    try (Cluster cluster = new Cluster(folder)) {
      for (int i = 0; i < 2; i++) {
        int proxy = DaemonProcess.freePort();
        proxies.add(URI.create("http://127.0.0.1:" + proxy + "/"));
        List<String> options = new ArrayList<>();
        options.add("--join=127.0.0.1:" + seed);
        options.add("--set=ha.enabled=true");
        options.add("--set=ha.max_clusters=0");
        options.add("--set=ha.listen_address=127.0.0.1:" + proxy);
        options.add("--set=ha.forward_to=[" + receiver + "]");
        kvstore.forEach(setting -> options.add("--set=ha.kvstore." + setting));
        cluster.add("ring-" + i, i == 0 ? seed : DaemonProcess.freePort(), options);
      }
      cluster.settled(cluster.nodes, START);
      Histogram first = new Histogram(3);
      Histogram next = new Histogram(3);
      for (int i = 0; i < WARM_UP + PAIRS; i++) {
        if (i == WARM_UP) {
          first.reset();
          next.reset();
        }
        URI proxy = proxies.get(i % 2);
        first.recordValue(send(proxy, "pair-" + i));
        next.recordValue(send(proxy, "pair-" + i));
      }
      print(store + ", first request of a pair", first);
      print(store + ", next request", next);
    }
  }

  private static long send(URI proxy, String pair) throws Exception {
    byte[] body =
        WriteRequests.compressed(
            Series.of(
                System.currentTimeMillis(), "__name__", "up", "__replica__", "a", "cluster", pair));
    HttpRequest request =
        HttpRequest.newBuilder(proxy)
            .header("Content-Type", "application/x-protobuf")
            .header("Content-Encoding", "snappy")
            .POST(HttpRequest.BodyPublishers.ofByteArray(body))
            .build();
    long began = System.nanoTime();
    int status = HTTP.send(request, HttpResponse.BodyHandlers.discarding()).statusCode();
    if (status != 204) {
      throw new IllegalStateException("answered with " + status);
    }
    return System.nanoTime() - began;
  }

  private static void print(String what, Histogram nanos) {
    System.out.printf(
        "  %-36s p50 %6.1f ms   p99 %6.1f ms   max %6.1f ms%n",
        what,
        nanos.getValueAtPercentile(50) / (double) TimeUnit.MILLISECONDS.toNanos(1),
        nanos.getValueAtPercentile(99) / (double) TimeUnit.MILLISECONDS.toNanos(1),
        nanos.getMaxValue() / (double) TimeUnit.MILLISECONDS.toNanos(1));
  }
}
