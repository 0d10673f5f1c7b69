package io.ringdaemon.web;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.ringdaemon.client.LeaderLease;
import io.ringdaemon.client.RingClient;
import io.ringdaemon.election.WorkLease;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.replication.Answer;
import io.ringdaemon.replication.BatchOptions;
import io.ringdaemon.replication.QuorumOptions;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.KeyMove;
import io.ringdaemon.ring.Operation;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.token.HashFunction;
import io.ringdaemon.token.Tokens;
import io.ringdaemon.web.api.PrometheusMetrics;
import io.ringdaemon.web.api.WebRoutes;
import io.ringdaemon.web.http.CsrfGuard;
import io.ringdaemon.web.http.HttpServer;
import io.ringdaemon.web.http.PlainHttp;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The client library with the real HTTP server, over real sockets. */
@Tag("slow")
@Timeout(120)
final class RingClientTest {
  private static final Duration SOON = Duration.ofMinutes(1);

  private final FakeService service = new FakeService();
  private final List<HttpServer> servers = new ArrayList<>();

  private String serve() {
    return serve(0);
  }

  private String serve(int at) {
    var metrics = new PrometheusMetrics();
    var routes =
        WebRoutes.of(
            service, metrics, CsrfGuard.anyHost(), PlainHttp.gate(metrics), PlainHttp.TIMERS);
    HttpServer server = PlainHttp.server(routes, metrics);
    servers.add(server);
    int port = server.start("127.0.0.1", at).toCompletableFuture().join().getPort();
    return "http://127.0.0.1:" + port;
  }

  @AfterEach
  void stop() {
    servers.forEach(server -> server.stop().toCompletableFuture().join());
  }

  private static void until(BooleanSupplier condition) throws InterruptedException {
    long began = System.nanoTime();
    while (!condition.getAsBoolean()) {
      assertThat(System.nanoTime() - began).isLessThan(SOON.toNanos());
      TimeUnit.MILLISECONDS.sleep(2);
    }
  }

  private static List<String> owners(Ring ring, int key, Operation operation) {
    try {
      return ring.owners(key, operation).instances().stream().map(Instance::id).toList();
    } catch (RuntimeException e) {
      return List.of(String.valueOf(e.getMessage()));
    }
  }

  /** Some instances have another state, health or tokens, join or leave. */
  private static List<Instance> changed(List<Instance> before, SplittableRandom random) {
    List<Instance> all = new ArrayList<>(before);
    for (int i = 0; i < 3; i++) {
      int at = random.nextInt(all.size());
      String id = all.get(at).id();
      Tokens tokens = all.get(at).owned();
      String zone = all.get(at).zone();
      switch (random.nextInt(5)) {
        case 0 -> all.set(at, Views.instance(id, InstanceState.LEAVING, tokens, zone, "healthy"));
        case 1 -> all.set(at, Views.instance(id, InstanceState.ACTIVE, tokens, zone, "dead"));
        case 2 ->
            all.set(
                at,
                Views.instance(
                    id, InstanceState.ACTIVE, Tokens.ofInts(random.ints(64)), zone, "suspected"));
        case 3 -> all.remove(at);
        default ->
            all.add(
                Views.instance(
                    "new-" + random.nextInt(1 << 30),
                    InstanceState.ACTIVE,
                    Tokens.ofInts(random.ints(64)),
                    zone,
                    "healthy"));
      }
    }
    return all;
  }

  @Test
  void aClientFollowsAChangeOfTheHashAndReportsAllKeysAsMoved() throws Exception {
    Ring ring = Views.ring("default", 1, Views.many("pod", 5, 64));
    Ring mixed = Views.mixed(ring);
    service.with(ring);
    try (RingClient client = RingClient.builder("default").daemon(serve()).connect()) {
      client.await(SOON);
      service.with(mixed);
      until(() -> client.ring().options().keyHash() == HashFunction.MIXED);

      for (int i = 0; i < 100; i++) {
        assertThat(client.owner("user-" + i).id())
            .isEqualTo(mixed.liveOwners(HashFunction.MIXED.tokenOf("user-" + i)).get(0).id());
      }
      assertThat(KeyMove.between(ring, client.ring()).stream().mapToDouble(KeyMove::share).sum())
          .isEqualTo(1);
    }
  }

  @Test
  void aClientThatOnlyReportsTheStatusLineIsToldWhyItIsRefused() throws Exception {
    service.with(Views.mixed(Views.ring("a:ACTIVE:1")));
    URI url = URI.create(serve());
    try (Socket socket = new Socket(url.getHost(), url.getPort())) {
      String request =
          "GET /api/v1/rings/default?tokens=true&wait=10s&index= HTTP/1.0\r\nHost: 127.0.0.1\r\n\r\n";
      socket.getOutputStream().write(request.getBytes(StandardCharsets.UTF_8));
      assertThat(new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
          .startsWith("HTTP/1.1 406 Upgrade this client: the ring has key_hash mixed\r\n");
    }
  }

  @Test
  void lookupsGiveTheSameResultsAsTheDaemonAfterEachChange() throws Exception {
    SplittableRandom random = new SplittableRandom(3);
    List<Instance> instances = Views.many("pod", 50, 64, "a", "b", "c");
    service.with(Views.ring("default", 3, instances), "pod-0001");
    try (RingClient client = RingClient.builder("default").daemon(serve()).connect()) {
      client.await(SOON);
      Queue<KeyMove> moves = new ConcurrentLinkedQueue<>();
      client.onKeysMoved(moves::addAll);
      for (int change = 0; change < 100; change++) {
        instances = changed(instances, random);
        Ring expected = Views.ring("default", 3, instances);
        service.with(expected, instances.get(0).id());
        until(() -> client.ring().version().equals(expected.version()));
        if (change % 10 == 0) {
          until(() ->
              owners(client.ring(), 0, Operation.LIVE).equals(owners(expected, 0, Operation.LIVE)));
          for (int i = 0; i < 10_000; i++) {
            int key = random.nextInt();
            Operation operation = Operation.ALL.get(i % Operation.ALL.size());
            assertThat(owners(client.ring(), key, operation))
                .isEqualTo(owners(expected, key, operation));
          }
          for (int i = 0; i < 1_000; i++) {
            String key = "user-" + i;
            assertThat(client.owner(key).id())
                .isEqualTo(owners(expected, expected.tokenOf(key), Operation.LIVE).get(0));
          }
        }
      }
      assertThat(moves).isNotEmpty();
      assertThat(client.leader().orElseThrow().epoch()).isEqualTo(7);
      assertThat(client.shard("tenant", 3).instances()).hasSize(3);
    }
    until(() -> service.waiting() == 0);
  }

  @Test
  void lookupsContinueWithoutTheDaemonAndAnotherOneIsFollowed() throws Exception {
    service.with(Views.ring("a:ACTIVE:10 b:ACTIVE:2000000000"), "a");
    String first = serve();
    String second = serve();
    try (RingClient client = RingClient.builder("default").daemon(first).daemon(second).connect()) {
      client.await(SOON);
      until(() -> client.problem().isEmpty());
      servers.get(0).stop().toCompletableFuture().join();
      assertThat(client.owner("user-17").id()).isIn("a", "b");

      service.with(Views.ring("c:ACTIVE:10"), "c");

      until(() -> client.owner("user-17").id().equals("c"));
      servers.get(1).stop().toCompletableFuture().join();
      until(() -> client.problem().isPresent());
      assertThat(client.owner("user-17").id()).isEqualTo("c");
      assertThat(client.age()).isGreaterThan(Duration.ZERO);
    }
  }

  @Test
  void theFirstDaemonIsThisHostAndIsFollowedAgainOnceItAnswers() throws Exception {
    service.with(Views.ring("default", 1, Views.many("pod", 3, 8, "a")), "pod-0001");
    Socket reserved = new Socket();
    // It keeps the port, but doesn't listen.
    reserved.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
    int port = reserved.getLocalPort();
    try (RingClient client =
        RingClient.builder("default")
            .daemon("http://127.0.0.1:" + port)
            .daemon(serve())
            .connect()) {
      client.await(SOON);
      assertThat(client.owner("x")).isNotNull();
      assertThat(client.selfId()).isEmpty();
      reserved.close();
      serve(port);
      until(() -> !client.selfId().isEmpty());
      assertThat(client.selfId()).isEqualTo("pod-0001");
    }
  }

  @Test
  void aProblemOfTheFirstConnectionIsExplained() throws Exception {
    service.with(Views.ring("a:ACTIVE:10"), "a");
    try (RingClient client = RingClient.builder("other").daemon(serve()).connect()) {
      until(() ->
          catchThrowable(() -> client.await(Duration.ofMillis(10))) instanceof TimeoutException e
              && String.valueOf(e.getMessage()).contains("there is no ring other"));
      assertThatThrownBy(() -> client.owner("k")).hasMessageContaining("other");
    }
  }

  @Test
  void nobodyWaitsForAClosedClient() throws Exception {
    RingClient client = RingClient.builder("default").daemon("http://127.0.0.1:1").connect();
    var waiting =
        CompletableFuture.supplyAsync(
            () -> catchThrowable(() -> client.await(Duration.ofMinutes(5))));
    client.close();
    assertThat(waiting.get(SOON.toSeconds(), TimeUnit.SECONDS))
        .isInstanceOf(TimeoutException.class)
        .hasMessageContaining("the client is closed");
  }

  @Test
  void theLeadersWorkIsLeased() throws Exception {
    service.with(Views.ring("a:ACTIVE:10"), "a");
    try (RingClient client = RingClient.builder("default").daemon(serve()).connect()) {
      client.await(SOON);
      long began = System.nanoTime();
      try (LeaderLease lease = client.lead()) {
        assertThat(lease.await(SOON)).isTrue();
        until(() -> lease.epoch() == 7); // after a pause, the lease is invalid until it is renewed
        long requested = lease.validUntil() - WorkLease.LEASE.minusSeconds(1).toNanos();
        assertThat(requested - began).isBetween(0L, System.nanoTime() - began);

        service.lease = new WorkLease.Response(false, 0, Duration.ofMillis(50), "b is the leader.");
        until(() -> !lease.isHeld());
        service.lease = new WorkLease.Response(true, 9, Duration.ZERO, "");
        assertThat(lease.await(SOON)).isTrue();
        until(() -> lease.epoch() == 9);
      }
      until(() -> !service.released.isEmpty());
      assertThat(service.released).hasSize(1);
      assertThat(service.holders).containsOnly(service.released.get(0));
    }
  }

  @Test
  void aQuorumOfOwnersIsAsked() throws Exception {
    service.with(Views.ring("a:ACTIVE:10 b:ACTIVE:20 c:ACTIVE:30"), "a");
    try (RingClient client = RingClient.builder("default").daemon(serve()).connect()) {
      client.await(SOON);
      List<Answer<String>> answers =
          client
              .ask(
                  client.owners("user-17", Operation.READ),
                  (instance, call) ->
                      instance.id().equals("b")
                          ? CompletableFuture.failedStage(new IllegalStateException("down"))
                          : CompletableFuture.completedStage("value of " + instance.id()),
                  QuorumOptions.defaults())
              .get(20, TimeUnit.SECONDS);
      assertThat(answers).extracting(Answer::value).contains("value of a", "value of c");

      Queue<String> sent = new ConcurrentLinkedQueue<>();
      client
          .send(
              List.of("k1", "k2"),
              Operation.WRITE,
              (instance, indexes, batch) -> {
                sent.add(instance.id() + indexes.length);
                return CompletableFuture.completedStage("done");
              },
              BatchOptions.DEFAULTS)
          .result()
          .toCompletableFuture()
          .get(20, TimeUnit.SECONDS);
      assertThat(sent).containsExactlyInAnyOrder("a2", "b2", "c2");
    }
  }
}
