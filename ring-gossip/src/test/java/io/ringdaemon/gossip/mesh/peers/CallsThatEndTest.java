package io.ringdaemon.gossip.mesh.peers;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.gossip.mesh.JoinResult;
import io.ringdaemon.gossip.mesh.PeerState;
import io.ringdaemon.gossip.mesh.scalecube.DialBack;
import io.ringdaemon.gossip.mesh.scalecube.Probes;
import io.ringdaemon.gossip.mesh.scalecube.SuspicionTracker;
import io.ringdaemon.gossip.mesh.scalecube.link.IgnoredEvents;
import io.ringdaemon.gossip.mesh.scalecube.link.Link;
import io.ringdaemon.gossip.mesh.scalecube.link.Links;
import io.ringdaemon.gossip.mesh.scalecube.link.TestWire;
import io.ringdaemon.gossip.mesh.scalecube.link.TestWire.TestPipe;
import io.ringdaemon.gossip.mesh.wire.MeshMetrics;
import io.ringdaemon.gossip.mesh.wire.Wire;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.proto.DialedBack;
import io.ringdaemon.proto.Frame;
import io.ringdaemon.proto.Hello;
import io.ringdaemon.time.VirtualTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What asks other nodes has a limited number of open calls. Each that ends makes room. */
class CallsThatEndTest {
  private static final NodeLife ME = new NodeLife("me", 1);

  private static final MeshConfig CONFIG = TestMeshConfig.of("me", 1, "10.0.0.1", 1).build();

  private final VirtualTime time = new VirtualTime(1);
  private final VirtualTime.Node node = time.node();
  private final TestWire wire = new TestWire();
  private final PeerTable peers = new PeerTable(node.world(), ME, change -> {});
  private final Links links =
      new Links(node.world(), wire, new MeshMetrics(Metrics.noop(), List::of), new Events());
  private final Probes probes =
      new Probes(
          node.world(),
          links,
          new RoundTrips(node.world(), Duration.ofMillis(500)),
          (address, began) -> {},
          () -> {});
  private final Problems problems = new Problems(node.world(), CONFIG);
  private final DialBack dialBack = new DialBack(node.world(), links, probes, peers, problems);

  private final class Events implements IgnoredEvents {
    @Override
    public void opened(Link link, Hello peer) {
      dialBack.opened(link, peer);
    }

    @Override
    public void frame(Link link, Hello peer, Frame frame) {
      probes.onReply(peer, frame.getProbeReply());
    }
  }

  @BeforeEach
  void introduce() {
    links.introduce(TestWire.hello("me", "10.0.0.1:1").getHello());
  }

  private static String address(int i) {
    return "10.0." + i / 250 + "." + (2 + i % 250) + ":1";
  }

  private void settle() {
    time.runFor(Duration.ofMillis(1));
  }

  private List<Boolean> probe(String address) {
    List<Boolean> answer = beginProbe(address);
    settle();
    return answer;
  }

  private List<Boolean> beginProbe(String address) {
    List<Boolean> answer = new ArrayList<>();
    node.enter(() ->
        probes
            .probe(new NodeLife("peer", 1), address, Duration.ofMillis(500))
            .thenAccept(answer::add));
    return answer;
  }

  @Test
  void probesThatFailMakeRoomForOthers() {
    wire.refuses = true;
    for (int i = 0; i < 1_500; i++) {
      assertThat(probe(address(i))).containsExactly(false);
    }
    assertThat(wire.dials).isEqualTo(1_500);
  }

  @Test
  void probesThatAreNotAnsweredEndAndMakeRoomForOthers() {
    for (int i = 0; i < 3; i++) {
      List<List<Boolean>> answers =
          IntStream.range(10 * i, 10 * i + 1_000).mapToObj(j -> beginProbe(address(j))).toList();
      time.runFor(Duration.ofMillis(499));
      assertThat(answers).allMatch(List::isEmpty);
      settle();
      assertThat(answers).allSatisfy(answer -> assertThat(answer).containsExactly(false));
    }
  }

  private void call(int i) {
    TestPipe caller = new TestPipe("/" + address(i)).owned(links::accepted);
    caller.receive(TestWire.hello("n-" + i, address(i)));
    settle();
    caller.hangUp();
    settle();
  }

  @Test
  @Tag("slow")
  void everyNewCallerIsCalledBackHoweverManyCouldNotBeReached() {
    wire.refuses = true;
    IntStream.range(0, 400).forEach(this::call);
    assertThat(wire.dials).isEqualTo(400);
  }

  @Test
  void everyNewCallerIsCalledBackHoweverManyWereReached() {
    for (int i = 0; i < 400; i++) {
      call(i);
      wire.dialed.get(i).receive(TestWire.hello("n-" + i, address(i)));
      settle();
    }
    assertThat(wire.dialed).hasSize(400);
  }

  @Test
  void aReportThatThisNodeIsUnreachableEndsWithTheNextCallOrAfterAWhile() {
    Hello peer = TestWire.hello("n-1", address(1)).getHello();
    peers.onContact(new Member("n-1", new NodeLife("n-1", 1), address(1)));
    dialBack.onDialedBack(peer, DialedBack.getDefaultInstance());
    assertThat(dialBack.unreachable("10.0.0.1:1")).isPresent();
    call(1);
    assertThat(dialBack.unreachable("10.0.0.1:1")).isEmpty();
    for (int i = 0; i < 3; i++) {
      dialBack.onDialedBack(peer, DialedBack.getDefaultInstance());
      time.runFor(Duration.ofMinutes(2));
      assertThat(dialBack.unreachable("10.0.0.1:1")).isPresent();
    }
    time.runFor(Duration.ofMinutes(1));
    assertThat(dialBack.unreachable("10.0.0.1:1")).isEmpty();
  }

  private Map<String, JoinResult> join(JoinRequests joins, String seed, Duration wait) {
    CompletableFuture<Map<String, JoinResult>> answer = new CompletableFuture<>();
    node.enter(() -> joins.join(List.of(seed), answer));
    time.runFor(wait);
    return answer.getNow(Map.of());
  }

  private JoinRequests joins(BiConsumer<String, Wire.Delivery> contact) {
    return new JoinRequests(node.world(), new Resolver(node.world(), wire), contact);
  }

  @Test
  void joinsThatHaveEndedMakeRoomForOthers() {
    JoinRequests joins = joins((address, delivery) -> delivery.written());
    for (int i = 0; i < 100; i++) {
      assertThat(join(joins, address(i), Duration.ofMillis(1))).containsValue(JoinResult.ANSWERED);
    }
  }

  @Test
  void aJoinEndsAfterThreeSecondsWithoutAnAnswer() {
    JoinRequests joins = joins((address, delivery) -> {});
    for (int i = 0; i < 100; i++) {
      assertThat(join(joins, address(i), Duration.ofSeconds(3)))
          .containsValue(JoinResult.failed("no answer within 3 s"));
    }
  }

  @Test
  void suspectsThatAreGoneMakeRoomForOthers() {
    SuspicionTracker suspicions = new SuspicionTracker(peers, id -> false);
    for (int i = 0; i < 3_000; i++) {
      suspicions.suspect("gone-" + i);
      suspicions.gone("gone-" + i);
    }
    peers.onContact(new Member("id", new NodeLife("peer", 1), address(1)));
    suspicions.suspect("id");
    assertThat(peers.snapshot().get(0).state()).isEqualTo(PeerState.SUSPECT);
    suspicions.contact("id");
    assertThat(peers.snapshot().get(0).state()).isEqualTo(PeerState.ALIVE);
  }
}
