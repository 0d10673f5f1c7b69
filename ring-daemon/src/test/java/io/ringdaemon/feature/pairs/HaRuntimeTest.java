package io.ringdaemon.feature.pairs;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.ringdaemon.FreePorts;
import io.ringdaemon.daemon.config.Defaults;
import io.ringdaemon.daemon.config.HaConfig;
import io.ringdaemon.daemon.local.NettyLoop;
import io.ringdaemon.feature.pairs.WriteRequests.Series;
import io.ringdaemon.gossip.wire.SnappyBlock;
import io.ringdaemon.hatracker.ClusterId;
import io.ringdaemon.hatracker.ReplicaElections;
import io.ringdaemon.hatracker.ReplicaElections.Peers;
import io.ringdaemon.kv.InMemoryKvStore;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.node.Courier;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.time.World;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ForkJoinPool;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The proxy with a real listener, before a receiver that notes what it is sent. Labels and header
 * have other names than by default.
 */
class HaRuntimeTest {
  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private static final String V1 = "application/x-protobuf";
  private static final String V2 = V1 + ";proto=io.prometheus.write.v2.Request";

  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Received(Map<String, List<String>> headers, byte[] body) {}

  /** Another node that never answers is none. */
  static final Courier NOBODY =
      new Courier() {
        @Override
        public void send(NodeLife to, String topic, byte[] message) {}

        @Override
        public void receive(String topic, Receiver receiver) {}

        @Override
        public void stopReceiving(String topic) {}
      };

  private final Queue<Received> received = new ConcurrentLinkedQueue<>();
  private final NettyLoop loop = new NettyLoop(Metrics.noop());
  private HttpServer receiver;
  private HaRuntime proxy;
  private URI address;
  private volatile int status = 204;
  private volatile String written = "1";
  private volatile CountDownLatch held = new CountDownLatch(0);

  @BeforeEach
  void start() throws Exception {
    int port = FreePorts.one(); // nobody else takes it when a test stops the receiver
    receiver = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 0);
    receiver.createContext("/api/v1/write", this::receive);
    receiver.start();
    startProxy(Duration.ofMinutes(1), Duration.ofSeconds(30));
  }

  /** Replaces the proxy if one runs. */
  private void startProxy(Duration requestTimeout, Duration failoverTimeout) {
    if (proxy != null) {
      proxy.stop().toCompletableFuture().join();
    }
    World world = new World(Clock.systemUTC(), loop, new SplittableRandom(1));
    HaConfig config =
        new HaConfig(
            true,
            "127.0.0.1:0",
            false,
            List.of(
                "http://127.0.0.1:1/",
                "http://127.0.0.1:" + receiver.getAddress().getPort() + "/api/v1/write"),
            "pair",
            "server",
            "X-Tenant",
            failoverTimeout,
            false,
            2,
            Duration.ofMinutes(1),
            "",
            "",
            "",
            Defaults.CONFIG.ha().kvstore());
    proxy =
        CompletableFuture.supplyAsync(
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
                                new Peers(NOBODY, List::of, Duration.ZERO),
                                listener,
                                Metrics.noop()),
                        new Receivers(
                            config.forwardTo().stream().map(URI::create).toList(),
                            requestTimeout,
                            ReceiverTest.tls("", "", "")),
                        ForkJoinPool.commonPool(),
                        Metrics.noop()),
                loop)
            .join();
    InetSocketAddress bound = proxy.listen().toCompletableFuture().join();
    address = URI.create("http://127.0.0.1:" + bound.getPort() + "/api/v1/write");
  }

  @AfterEach
  void stop() {
    proxy.stop().toCompletableFuture().join();
    receiver.stop(0);
    loop.stop();
  }

  private void receive(HttpExchange exchange) throws IOException {
    byte[] body = exchange.getRequestBody().readAllBytes();
    received.add(new Received(exchange.getRequestHeaders(), body));
    try {
      held.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    exchange.getResponseHeaders().add("Retry-After", "7");
    if (!written.isEmpty()) {
      exchange.getResponseHeaders().add("X-Prometheus-Remote-Write-Samples-Written", written);
    }
    if (status == 308) {
      exchange.getResponseHeaders().add("Location", "http://10.0.0.9/write");
    }
    exchange.sendResponseHeaders(status, -1);
    exchange.close();
  }

  private HttpResponse<String> post(String type, byte[] body) throws Exception {
    return HTTP.send(
        HttpRequest.newBuilder(address)
            .header("Content-Type", type)
            .header("Content-Encoding", "snappy")
            .header("X-Tenant", "team")
            .POST(HttpRequest.BodyPublishers.ofByteArray(body))
            .build(),
        HttpResponse.BodyHandlers.ofString());
  }

  private static Series series(String cluster, String replica) {
    return Series.of(1_000, "__name__", "up", "pair", cluster, "server", replica);
  }

  private HttpResponse<String> post(WriteFormat format, Series... series) throws Exception {
    return post(
        format == WriteFormat.V1 ? V1 : V2,
        SnappyBlock.compress(WriteRequests.of(format, List.of(series))));
  }

  @ParameterizedTest
  @EnumSource
  void samplesOfOneReplicaReachTheReceiver(WriteFormat format) throws Exception {
    assertThat(post(format, series("prod", "a")).statusCode()).isEqualTo(204);
    HttpResponse<String> dropped = post(format, series("prod", "b"));
    assertThat(dropped.statusCode()).isEqualTo(202);
    assertThat(dropped.body()).contains("replica \"b\"", "replica \"a\" is elected", "\"prod\"");
    HttpResponse<String> mixed = post(format, series("prod", "b"), series("prod", "a"));
    assertThat(mixed.statusCode()).isEqualTo(204);
    String written = "X-Prometheus-Remote-Write-Samples-Written";
    assertThat(mixed.headers().firstValue(written)).contains("2");
    if (format == WriteFormat.V2) {
      assertThat(dropped.headers().firstValue(written)).contains("1");
    }
    assertThat(received).hasSize(2);
    for (Received one : received) {
      assertThat(one.headers()).containsEntry("X-tenant", List.of("team"));
      assertThat(WriteRequests.read(format, SnappyBlock.decompress(one.body(), 1 << 20)))
          .containsExactly(Series.of(1_000, "__name__", "up", "pair", "prod"));
    }
    assertThat(proxy.status().orElseThrow().clusters())
        .singleElement()
        .satisfies(cluster -> {
          assertThat(cluster.id().tenant()).isEqualTo("team");
          assertThat(cluster.replica()).isEqualTo("a");
          assertThat(cluster.standby()).isEqualTo("b");
          assertThat(cluster.duplicates()).isEqualTo(2);
        });
  }

  @ParameterizedTest
  @CsvSource({"429", "400", "500"})
  void answersOfTheReceiverArePassedBack(int answer) throws Exception {
    status = answer;
    HttpResponse<String> response = post(WriteFormat.V1, series("prod", "a"));
    assertThat(response.statusCode()).isEqualTo(answer);
    assertThat(response.headers().firstValue("Retry-After")).contains("7");
  }

  @Test
  void eachPairsRulesAreStoredAndOnlyASeriesOfBothIsAProblem() throws Exception {
    for (String pair : List.of("eu", "us")) {
      post(WriteFormat.V1, series(pair, pair + "-0"));
      Series rule =
          Series.of(1_000, "__name__", "sum", "of", pair, "pair", "es", "server", pair + "-0");
      assertThat(post(WriteFormat.V1, rule).statusCode()).isEqualTo(204);
    }
    assertThat(received).hasSize(4);
    assertThat(proxy.problems().orElseThrow()).isEmpty();

    post(
        WriteFormat.V1,
        Series.of(2_000, "__name__", "sum", "of", "eu", "pair", "es", "server", "us-0"));
    assertThat(proxy.problems().orElseThrow())
        .anyMatch(it -> it.what().contains("Several pairs send the same series"));
  }

  @Test
  void aPairWhoseRequestsAllFailIsUndeliveredWhileAnotherSucceeds() throws Exception {
    written = "";
    for (int round = 0; round < 2; round++) {
      status = 401;
      post(WriteFormat.V1, series("eu", "a"));
      status = 204;
      post(WriteFormat.V1, series("us", "a"));
    }

    assertThat(proxy.status().orElseThrow().clusters())
        .extracting(cluster -> cluster.undelivered().isPositive())
        .containsExactly(true, false);
  }

  @Test
  void nothingIsAcknowledgedWithoutAReceiver() throws Exception {
    receiver.stop(0);
    HttpResponse<String> response = post(WriteFormat.V1, series("prod", "a"));
    assertThat(response.statusCode()).isEqualTo(503);
    assertThat(response.body()).startsWith("Not delivered: can't connect to http://127.0.0.1:");
  }

  @Test
  void aReceiverThatDoesNotAnswerIsNotWaitedForTooLong() throws Exception {
    startProxy(Duration.ofMillis(200), Duration.ofSeconds(30));
    held = new CountDownLatch(1);
    HttpResponse<String> response = post(WriteFormat.V1, series("prod", "a"));
    held.countDown();
    assertThat(response.statusCode()).isEqualTo(503);
    assertThat(response.body()).contains("didn't answer in time");
  }

  /** The sample of the elected replica is old, so a pause of minutes is expected. */
  @ParameterizedTest
  @CsvSource({"429", "503"})
  @Tag("slow")
  void theStandbyKeepsItsSamplesDuringAnOutage(int answer) throws Exception {
    startProxy(Duration.ofMinutes(1), Duration.ofSeconds(1));
    status = answer;
    assertThat(post(WriteFormat.V1, series("prod", "a")).statusCode()).isEqualTo(answer);
    Series standby = Series.of(System.currentTimeMillis() + 1_100, "pair", "prod", "server", "b");
    Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> post(WriteFormat.V1, standby).statusCode() != 202);
    check(post(WriteFormat.V1, standby), 503, "Keep these");
    assertThat(received).hasSize(1);

    status = 204;
    assertThat(post(WriteFormat.V1, series("prod", "a"), standby).statusCode()).isEqualTo(204);
    check(post(WriteFormat.V1, standby), 202, "replica \"a\" is elected");
  }

  private String elected(String cluster) {
    return proxy.status().orElseThrow().clusters().stream()
        .filter(it -> it.id().cluster().equals(cluster))
        .findFirst()
        .orElseThrow()
        .replica();
  }

  /** The elected replica keeps sending {@code ofElected}, until b is elected for the cluster. */
  private void awaitStandby(String cluster, WriteFormat format, Series... ofElected) {
    Awaitility.await()
        .atMost(Duration.ofSeconds(30))
        .until(() -> {
          post(format, ofElected);
          post(WriteFormat.V1, series(cluster, "b"));
          return elected(cluster).equals("b");
        });
  }

  @ParameterizedTest
  @CsvSource({"V2, 204", "V2, 415", "V2, 400", "V1, 400", "V1, 413"})
  @Tag("slow")
  void aReplicaOfWhichNothingIsStoredGivesWay(WriteFormat format, int answer) throws Exception {
    startProxy(Duration.ofMinutes(1), Duration.ofSeconds(1));
    post(WriteFormat.V1, series("prod", "a"));
    status = answer;
    written = "";

    awaitStandby("prod", format, series("prod", "a"));
  }

  @Test
  void aSuccessOfVersion2WithoutCountsIsExplained() throws Exception {
    written = "";
    check(post(WriteFormat.V2, series("prod", "a")), 415, "doesn't know remote write 2.0");
  }

  /** A limit of the receiver hits both replicas, and each change would cost samples. */
  @Test
  void aReplicaThatIsRejectedLikeTheOneBeforeItStays() throws Exception {
    post(WriteFormat.V1, series("prod", "a"));
    proxy.change(new ClusterId("team", "prod"), "b").toCompletableFuture().join();
    status = 400;
    written = "";
    post(WriteFormat.V1, series("prod", "b"));
    Awaitility.await().atMost(Duration.ofMinutes(1)).until(() -> silence().toMillis() > 200);

    long began = System.nanoTime();
    post(WriteFormat.V1, series("prod", "b"));
    assertThat(silence()).isLessThanOrEqualTo(Duration.ofNanos(System.nanoTime() - began));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  @Tag("slow")
  void theDaemonsMetricsKeepNoDeadReplicaElected(boolean comeAlone) throws Exception {
    startProxy(Duration.ofMinutes(1), Duration.ofSeconds(1));
    post(WriteFormat.V1, series("staging", "a"));
    Series about =
        Series.of(1_000, "__name__", DaemonMetrics.ELECTED, "pair", "staging", "server", "a");

    awaitStandby(
        "staging",
        WriteFormat.V1,
        comeAlone ? new Series[] {about} : new Series[] {about, series("prod", "a")});
  }

  private Duration silence() {
    return proxy.status().orElseThrow().clusters().get(0).lastSeen();
  }

  /** Otherwise wrong credentials, or an outage after them, would decide who is elected. */
  @Test
  void aReplicaIsSilentOnlyWhileTheReceiverRefusesIt() throws Exception {
    status = 401;
    written = "";
    post(WriteFormat.V1, series("prod", "a"));
    Awaitility.await().atMost(Duration.ofMinutes(1)).until(() -> silence().toMillis() > 200);
    post(WriteFormat.V1, series("prod", "a"));
    assertThat(silence().toMillis()).isGreaterThan(200);

    receiver.stop(0);
    long began = System.nanoTime();
    post(WriteFormat.V1, series("prod", "a"));
    assertThat(silence()).isLessThanOrEqualTo(Duration.ofNanos(System.nanoTime() - began));
  }

  @Test
  void memoryOfRequestsThatFailCanBeUsedAgain() throws Exception {
    long most = Runtime.getRuntime().maxMemory() / 3 / WriteRequest.MEMORY;
    byte[] corrupt = new byte[6];
    long length = most / 2;
    for (int i = 0; i < 5; i++) { // as a varint
      corrupt[i] = (byte) ((length >> (7 * i) & 0x7F) | (i < 4 ? 0x80 : 0));
    }

    for (int i = 0; i < 5; i++) {
      assertThat(post(V1, corrupt).statusCode()).isEqualTo(400);
    }

    assertThat(post(WriteFormat.V1, series("prod", "a")).statusCode()).isEqualTo(204);
  }

  @Test
  void badRequestsAreRefusedWithTheReason() throws Exception {
    byte[] good = SnappyBlock.compress(WriteRequests.v1(List.of(series("prod", "a"))));
    byte[] corrupt = good.clone();
    corrupt[corrupt.length / 2] ^= (byte) 0xFF;
    corrupt[corrupt.length - 1] ^= (byte) 0xFF;
    byte[] bomb = {(byte) 0xFF, (byte) 0xFF, (byte) 0xFF, (byte) 0xFF, 7, 0, 0};
    check(post(V1, new byte[] {(byte) 0xFF}), 400, "Invalid request");
    check(post(V1, bomb), 413, "2147483647 bytes uncompressed");
    check(post("application/json", good), 415, "application/x-protobuf");
    check(post(WriteFormat.V1, Series.of(1, "__name__", "up")), 400, "external_labels");
    assertThat(post(V1, corrupt).statusCode()).isEqualTo(400);
    post(WriteFormat.V1, series("one", "a"));
    post(WriteFormat.V1, series("two", "a"));
    check(post(WriteFormat.V1, series("three", "a")), 400, "ha.max_clusters");
    assertThat(received).hasSize(2);
  }

  @Test
  void whatCanBeStoredOfARequestIsStored() throws Exception {
    post(WriteFormat.V2, series("one", "a"), series("two", "a"));
    received.clear();
    Series unlabelled = Series.of(1, "__name__", "up");
    HttpResponse<String> response =
        post(WriteFormat.V2, series("one", "a"), series("three", "a"), unlabelled);
    check(response, 400, "external_labels");
    assertThat(response.headers().firstValue("X-Prometheus-Remote-Write-Samples-Written"))
        .contains("1");
    assertThat(received).hasSize(1);
    assertThat(
            WriteRequests.read(
                WriteFormat.V2, SnappyBlock.decompress(received.remove().body(), 1 << 20)))
        .containsExactly(Series.of(1_000, "__name__", "up", "pair", "one"));
    check(post(WriteFormat.V2, series("one", "b"), unlabelled), 400, "external_labels");
  }

  /** Prometheus would send the samples of both replicas there. */
  @Test
  void aRedirectIsExplainedAndNotPassedOn() throws Exception {
    status = 308;
    HttpResponse<String> response = post(WriteFormat.V1, series("prod", "a"));
    check(response, 502, "redirects to http://10.0.0.9/write: set ha.forward_to");
    assertThat(response.headers().firstValue("Location")).isEmpty();
  }

  @Test
  void aRequestWithoutHeadersIsOfTheFirstVersion() throws Exception {
    byte[] body = SnappyBlock.compress(WriteRequests.v1(List.of(series("prod", "a"))));
    HttpRequest request =
        HttpRequest.newBuilder(address).POST(HttpRequest.BodyPublishers.ofByteArray(body)).build();
    assertThat(HTTP.send(request, HttpResponse.BodyHandlers.discarding()).statusCode())
        .isEqualTo(204);
  }

  @Test
  @Tag("slow")
  void oneHundredThousandClustersAreRefused() throws Exception {
    for (int from = 0; from < 100_000; from += 1_000) {
      Series[] some =
          IntStream.range(from, from + 1_000)
              .mapToObj(i -> series("c" + i, "a"))
              .toArray(Series[]::new);
      check(post(WriteFormat.V1, some), 400, "ha.max_clusters");
    }
    assertThat(proxy.status().orElseThrow().clusters()).hasSize(2);
    assertThat(received).as("of the first two clusters").hasSize(1);
  }

  private static void check(HttpResponse<String> response, int status, String reason) {
    assertThat(response.statusCode()).as(response.body()).isEqualTo(status);
    assertThat(response.body()).contains(reason);
  }
}
