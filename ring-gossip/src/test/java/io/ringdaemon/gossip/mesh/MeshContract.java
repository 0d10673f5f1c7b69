package io.ringdaemon.gossip.mesh;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringdaemon.Stalls;
import io.ringdaemon.gossip.mesh.peers.TestMeshConfig;
import io.ringdaemon.gossip.mesh.wire.Address;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What every mesh promises, over real sockets and in real time. */
@Tag("slow")
public abstract class MeshContract {
  protected static final Duration SOON = Duration.ofMinutes(1);

  private final RealNode.Engine engine;

  protected MeshContract(RealNode.Engine engine) {
    this.engine = engine;
  }

  /** A contact that a stall has broken is made again well within {@link #SOON}. */
  private RealNode node(String name, String... seeds) {
    return withOptions(RealNode.options(name, seeds).withRejoinInterval(Duration.ofSeconds(10)))
        .start();
  }

  private RealNode patientNode(String name, String... seeds) {
    return withOptions(RealNode.options(name, seeds).withPingInterval(RealNode.SLOW_PINGS)).start();
  }

  private RealNode withOptions(TestMeshConfig options) {
    return new RealNode(engine, options);
  }

  @Test
  void threeNodesFindEachOtherAndSeeACrash() {
    try (RealNode a = node("a");
        RealNode b = node("b", a.address());
        RealNode c = node("c", a.address())) {
      List<RealNode> all = List.of(a, b, c);
      RealNode.await(
          "all see all",
          SOON,
          () -> all.stream().allMatch(node -> node.in(PeerState.ALIVE).size() == 2));
      c.mesh.stop().toCompletableFuture().orTimeout(1, TimeUnit.MINUTES).join();
      // After a stall, one of them may hear of the death before it hears of the suspicion.
      RealNode.await(
          "c is suspect",
          SOON,
          () -> a.seen.ever("c", PeerState.SUSPECT) || b.seen.ever("c", PeerState.SUSPECT));
      RealNode.await(
          "c is dead",
          SOON,
          () ->
              a.in(PeerState.DEAD).equals(Set.of("c")) && b.in(PeerState.DEAD).equals(Set.of("c")));
      a.awaitAlive("b");
      b.awaitAlive("a");
    }
  }

  @Test
  void twentyNodesStartedAtOnceConverge() {
    List<RealNode> all = new ArrayList<>();
    try {
      all.add(node("n0"));
      for (int i = 1; i < 20; i++) {
        all.add(node("n" + i, all.get(0).address()));
      }
      RealNode.await(
          "all see all",
          SOON,
          () -> all.stream().allMatch(node -> node.in(PeerState.ALIVE).size() == 19));
      all.remove(19).close();
      RealNode.await(
          "n19 is dead",
          SOON,
          () -> all.stream().allMatch(node -> node.in(PeerState.DEAD).contains("n19")));
      RealNode.await(
          "all others are alive",
          SOON,
          () -> all.stream().allMatch(node -> node.in(PeerState.ALIVE).size() == 18));
    } finally {
      all.forEach(RealNode::close);
    }
  }

  @Test
  void messagesArriveAndProbesAreAnswered() {
    try (RealNode a = node("a");
        RealNode b = node("b", a.address())) {
      RealNode.await("they meet", SOON, () -> a.in(PeerState.ALIVE).contains("b"));
      RealNode.await("they meet", SOON, () -> b.in(PeerState.ALIVE).contains("a"));
      b.deliver(a, "hello");
      RealNode.await("a answers", SOON, () -> probe(b, a));
      a.mesh.stop().toCompletableFuture().orTimeout(1, TimeUnit.MINUTES).join();
      assertThat(probe(b, a)).isFalse();
    }
  }

  /** More than the limits allow at a time: whatever a probe or a message took is given back. */
  @Test
  void probesAndMessagesGoOnWorking() {
    try (RealNode a = node("a");
        RealNode b = node("b", a.address())) {
      RealNode.await("they meet", SOON, () -> b.in(PeerState.ALIVE).contains("a"));
      AtomicInteger answered = new AtomicInteger();
      RealNode.await(
          "1,100 probes are answered",
          SOON.multipliedBy(2),
          () -> {
            while (answered.get() < 1_100 && probe(b, a)) {
              answered.incrementAndGet();
            }
            return answered.get() == 1_100;
          });
      RealNode.await(
          "the round trip is known",
          SOON,
          () -> b.mesh.roundTrip(b.mesh.peers().get(0)).isPresent());
      RealNode.await(
          "10 MB arrive",
          SOON.multipliedBy(2),
          () -> {
            for (int i = 0; i < 10; i++) {
              b.mesh.send(a.mesh.self().id(), new byte[50_000]);
            }
            return a.seen.messages.size() >= 200;
          });
    }
  }

  @Test
  void nodesMeetOverIpv6AndByHostName() {
    try (RealNode a = withOptions(TestMeshConfig.of("a", 1, "::1", 0)).start();
        RealNode b =
            withOptions(
                    TestMeshConfig.of("b", 2, "::1", 0)
                        .withSeeds(List.of("[0:0:0:0:0:0:0:1]:" + a.port())))
                .start();
        RealNode c = node("c");
        RealNode d = node("d", "localhost:" + c.port())) {
      assertThat(a.address()).isEqualTo("[::1]:" + a.port());
      RealNode.await("by IPv6", SOON, () -> b.in(PeerState.ALIVE).contains("a"));
      RealNode.await("by name", SOON, () -> d.in(PeerState.ALIVE).contains("c"));
      assertThat(b.peer("a").address()).isEqualTo(a.address());
      assertThat(d.peer("c").address()).isEqualTo(c.address());
    }
  }

  @Test
  void listeningEverywhereAnAddressIsAdvertisedThatPeersReach() {
    try (RealNode a = node("a");
        RealNode b =
            withOptions(
                    TestMeshConfig.of("b", 2, "0.0.0.0", 0)
                        .withSeeds(List.of(a.address()))
                        .withAbout("", "0.0.0.0:80", ""))
                .start()) {
      RealNode.await("they meet", SOON, () -> a.in(PeerState.ALIVE).contains("b"));
      RealNode.await("they meet", SOON, () -> b.in(PeerState.ALIVE).contains("a"));
      assertThat(b.address()).doesNotStartWith("0.0.0.0");
      assertThat(a.peer("b").address()).isEqualTo(b.address());
      String host = Address.written(b.address()).orElseThrow().host();
      assertThat(a.peer("b").httpAddress()).isEqualTo(host + ":80");
    }
  }

  @Test
  void goodbyeIsHeardAtOnce() {
    try (RealNode a = patientNode("a");
        RealNode b = patientNode("b", a.address())) {
      RealNode.await("they meet", SOON, () -> a.in(PeerState.ALIVE).contains("b"));
      RealNode.await("they meet", SOON, () -> b.in(PeerState.ALIVE).contains("a"));
      b.mesh.leave().toCompletableFuture().orTimeout(60, TimeUnit.SECONDS).join();
      RealNode.await("b left", SOON, () -> a.in(PeerState.LEFT).contains("b"));
      assertThat(a.seen.ever("b", PeerState.DEAD)).isFalse();
    }
  }

  @Test
  void aPortInUseIsReportedWithTheAddressAndWhatToDo() {
    try (RealNode a = node("a")) {
      RealNode second = withOptions(TestMeshConfig.of("b", 2, "127.0.0.1", a.port()));
      assertThatThrownBy(second::start)
          .isInstanceOf(CompletionException.class)
          .cause()
          .isInstanceOf(MeshException.class)
          .hasMessageContaining("127.0.0.1:" + a.port())
          .hasMessageContaining("choose a free port");
      second.close();
    }
  }

  @Test
  void aNodeAloneStartsWithoutWaitingForItsSeeds() throws IOException {
    try (ServerSocket silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
      String seed = "127.0.0.1:" + silent.getLocalPort();
      Stalls.repeatIfStalled(
          Duration.ofSeconds(1),
          () -> {
            try (RealNode a = node("a", seed)) {
              assertThat(a.mesh.problems().toString())
                  .as("it has started before the seed's time is up")
                  .doesNotContain(seed);
            }
          });
    }
    try (RealNode a = node("a", "127.0.0.1:1")) {
      RealNode.await(
          "it says why it is alone",
          SOON,
          () -> a.mesh.problems().toString().contains("127.0.0.1:1 (connection refused)"));
    }
  }

  @Test
  void aSeedThatStartsLaterIsFound() throws IOException {
    Socket notListening = new Socket();
    notListening.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
    int port = notListening.getLocalPort();
    try (RealNode a = node("a", "127.0.0.1:" + port)) {
      try (notListening) {
        RealNode.await("it has tried", SOON, () -> !a.mesh.problems().isEmpty());
      }
      try (RealNode seed = withOptions(TestMeshConfig.of("seed", 2, "127.0.0.1", port)).start()) {
        meet(a, seed);
      }
    }
  }

  @Test
  void stoppingFreesThePortForTheNextLife() {
    try (RealNode a = node("a")) {
      int port = a.port();
      a.mesh.stop().toCompletableFuture().orTimeout(1, TimeUnit.MINUTES).join();
      a.mesh.stop().toCompletableFuture().orTimeout(1, TimeUnit.MINUTES).join();
      try (RealNode next = withOptions(TestMeshConfig.of("a", 2, "127.0.0.1", port)).start()) {
        assertThat(next.port()).isEqualTo(port);
      }
    }
  }

  @Test
  void largeMessagesArrive() {
    try (RealNode a = node("a");
        RealNode b = node("b", a.address())) {
      meet(a, b);
      b.deliver(a, "x".repeat(900_000));
    }
  }

  @Test
  void aRestartedNodeReplacesItsEarlierLifeAlsoAtAnotherAddress() {
    try (RealNode a = node("a");
        RealNode b = node("b", a.address())) {
      meet(a, b);
      b.mesh.stop().toCompletableFuture().orTimeout(1, TimeUnit.MINUTES).join();
      try (RealNode again = node("b", a.address())) {
        meet(a, again);
        RealNode.await(
            "the new one counts",
            SOON,
            () ->
                a.mesh.peers().stream()
                    .filter(peer -> peer.state().reachable())
                    .map(Peer::address)
                    .toList()
                    .equals(List.of(again.address())));
        assertThat(a.peer("b").address()).isEqualTo(again.address());
      }
    }
  }

  @Test
  void nodesOfDifferentClustersStayApartAndSayWhy() {
    try (RealNode a =
            withOptions(TestMeshConfig.of("a", 1, "127.0.0.1", 0).withClusterLabel("red")).start();
        RealNode b =
            withOptions(
                    TestMeshConfig.of("b", 2, "127.0.0.1", 0)
                        .withClusterLabel("blue")
                        .withSeeds(List.of(a.address())))
                .start()) {
      RealNode.await("a says why", SOON, () -> a.mesh.problems().toString().contains("\"blue\""));
      RealNode.await("b says so", SOON, () -> b.mesh.problems().toString().contains(a.address()));
      assertThat(a.mesh.peers()).isEmpty();
      assertThat(b.mesh.peers()).isEmpty();
      assertThat(b.mesh.clusterTrouble()).isPresent();
      assertThat(a.dropped("label")).isPositive();
    }
  }

  /** Kubernetes gives the addresses of old pods to new ones, even to those of another cluster. */
  @Test
  void aLostPeerIsOnlyContactedAgainIfItsNameIsStillAtItsAddress() {
    RealNode returning = node("returning");
    RealNode replaced = node("replaced");
    try (RealNode a = node("a")) {
      a.mesh.join(List.of(returning.address(), replaced.address()));
      meet(a, returning);
      meet(a, replaced);
      returning.close();
      replaced.close();
      RealNode.await("both are dead", SOON, () -> a.in(PeerState.DEAD).size() == 2);
      try (RealNode stranger =
              withOptions(TestMeshConfig.of("stranger", 2, "127.0.0.1", replaced.port())).start();
          RealNode again =
              withOptions(TestMeshConfig.of("returning", 2, "127.0.0.1", returning.port()))
                  .start()) {
        RealNode.await(
            "the one with the same name is back",
            SOON,
            () -> a.in(PeerState.ALIVE).contains(again.name()));
        assertThat(stranger.mesh.peers()).isEmpty();
        a.awaitAlive("returning");
      }
    }
  }

  private static void meet(RealNode a, RealNode b) {
    RealNode.await("they meet", SOON, () -> a.in(PeerState.ALIVE).contains(b.name()));
    RealNode.await("they meet", SOON, () -> b.in(PeerState.ALIVE).contains(a.name()));
  }

  protected static boolean probe(RealNode from, RealNode to) {
    return from.mesh
        .probe(to.mesh.self().id(), Duration.ofMillis(400))
        .toCompletableFuture()
        .orTimeout(1, TimeUnit.MINUTES)
        .join();
  }
}
