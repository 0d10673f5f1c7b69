package io.ringdaemon.feature.pairs;

import com.sun.management.OperatingSystemMXBean;
import com.sun.net.httpserver.HttpServer;
import io.ringdaemon.daemon.config.Defaults;
import io.ringdaemon.daemon.config.HaConfig;
import io.ringdaemon.daemon.local.NettyLoop;
import io.ringdaemon.feature.pairs.WriteRequests.Series;
import io.ringdaemon.gossip.wire.SnappyBlock;
import io.ringdaemon.hatracker.ReplicaElections;
import io.ringdaemon.hatracker.ReplicaElections.Peers;
import io.ringdaemon.kv.InMemoryKvStore;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.time.World;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ForkJoinPool;

/**
 * Samples per second and processor time per sample: directly to a receiver, through the proxy, and
 * to the proxy if it drops them. Sender and receiver are in the same process each time, so the
 * difference is what the proxy costs.
 */
final class RemoteWriteBench {
  /** As many as Prometheus sends at once. */
  private static final int SAMPLES = 2_000;

  private static final int SENDERS = 4;
  private static final Duration RUN = Duration.ofSeconds(5);
  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  private RemoteWriteBench() {}

  public static void main(String[] args) throws Exception {
    HttpServer receiver =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    ExecutorService threads = Executors.newFixedThreadPool(SENDERS);
    receiver.setExecutor(threads);
    receiver.createContext(
        "/",
        exchange -> {
          exchange.getRequestBody().readAllBytes();
          exchange.sendResponseHeaders(204, -1);
          exchange.close();
        });
    receiver.start();
    String direct = "http://127.0.0.1:" + receiver.getAddress().getPort() + "/";
    NettyLoop loop = new NettyLoop(Metrics.noop());
    HaRuntime proxy = proxy(loop, direct);
    String through = "http://127.0.0.1:" + proxy.listen().toCompletableFuture().join().getPort();
    System.out.printf("%-24s %14s %18s%n", "2,000 samples a request", "samples/s", "CPU ns/sample");
    for (int run = 0; run < 3; run++) { // the first ones warm up
      measure("direct", direct, "a");
      measure("forwarded", through, "a");
      measure("dropped", through, "b");
    }
    proxy.stop().toCompletableFuture().join();
    loop.stop();
    receiver.stop(0);
    threads.shutdown();
  }

  private static HaRuntime proxy(NettyLoop loop, String receiver) {
    HaConfig usual = Defaults.CONFIG.ha();
    HaConfig config =
        new HaConfig(
            true,
            "127.0.0.1:0",
            false,
            List.of(receiver),
            usual.clusterLabel(),
            usual.replicaLabel(),
            usual.tenantHeader(),
            usual.failoverTimeout(),
            false,
            usual.maxClusters(),
            usual.requestTimeout(),
            "",
            "",
            "",
            usual.kvstore());
    World world = new World(Clock.systemUTC(), loop, new SplittableRandom(1));
    return CompletableFuture.supplyAsync(
            () ->
                new HaRuntime(
                    config,
                    List.of(),
                    () -> true,
                    world,
                    (tracker, listener, memory) ->
                        new ReplicaElections(
                            world,
                            new InMemoryKvStore(world),
                            "ha-tracker/",
                            tracker,
                            new Peers(HaRuntimeTest.NOBODY, List::of, Duration.ofSeconds(2)),
                            listener,
                            Metrics.noop()),
                    Receivers.of(config),
                    ForkJoinPool.commonPool(),
                    Metrics.noop()),
            loop)
        .join();
  }

  private static byte[] request(String replica) {
    List<Series> all = new ArrayList<>();
    for (int i = 0; i < SAMPLES; i++) {
      all.add(
          Series.of(
              1_797_868_920_271L,
              "__name__",
              "http_request_duration_seconds_bucket",
              "__replica__",
              replica,
              "cluster",
              "europe-west",
              "handler",
              "/api/v1/query/" + i / 10,
              "instance",
              "10.0.0." + i % 200 + ":9100",
              "job",
              "api",
              "le",
              "0." + i % 10));
    }
    return SnappyBlock.compress(WriteRequests.v1(all));
  }

  private static void measure(String name, String to, String replica) {
    byte[] body = request(replica);
    OperatingSystemMXBean system =
        (OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
    long processor = system.getProcessCpuTime();
    long began = System.nanoTime();
    List<CompletableFuture<Long>> senders = new ArrayList<>();
    ExecutorService threads = Executors.newFixedThreadPool(SENDERS);
    for (int i = 0; i < SENDERS; i++) {
      senders.add(CompletableFuture.supplyAsync(() -> send(URI.create(to), body, began), threads));
    }
    long requests = senders.stream().mapToLong(CompletableFuture::join).sum();
    double seconds = (System.nanoTime() - began) / 1e9;
    long used = system.getProcessCpuTime() - processor;
    threads.shutdown();
    System.out.printf(
        "%-24s %,14.0f %18d%n", name, requests * SAMPLES / seconds, used / (requests * SAMPLES));
  }

  private static long send(URI to, byte[] body, long began) {
    HttpRequest request =
        HttpRequest.newBuilder(to)
            .header("Content-Type", "application/x-protobuf")
            .header("Content-Encoding", "snappy")
            .POST(HttpRequest.BodyPublishers.ofByteArray(body))
            .build();
    long requests = 0;
    while (System.nanoTime() - began < RUN.toNanos()) {
      int status =
          HTTP.sendAsync(request, HttpResponse.BodyHandlers.discarding()).join().statusCode();
      if (status / 100 != 2) {
        throw new IllegalStateException("answered with " + status);
      }
      requests++;
    }
    return requests;
  }
}
