package io.ringdaemon.gossip.mesh.memberlist;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.ringdaemon.gossip.mesh.memberlist.Message.Ack;
import io.ringdaemon.gossip.mesh.memberlist.Message.Alive;
import io.ringdaemon.gossip.mesh.memberlist.Message.Dead;
import io.ringdaemon.gossip.mesh.memberlist.Message.IndirectPing;
import io.ringdaemon.gossip.mesh.memberlist.Message.Nack;
import io.ringdaemon.gossip.mesh.memberlist.Message.Ping;
import io.ringdaemon.gossip.mesh.memberlist.Message.Source;
import io.ringdaemon.gossip.mesh.memberlist.Message.Suspect;
import io.ringdaemon.gossip.mesh.memberlist.StreamMessage.KnownNode;
import io.ringdaemon.gossip.mesh.memberlist.StreamMessage.NodeState;
import io.ringdaemon.gossip.mesh.memberlist.StreamMessage.PushPull;
import io.ringdaemon.proto.Hello;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Single rules: what memberlist did when it was fed with the same messages (live.txt). */
class SwimTest {
  private static final long MILLIS = 1_000_000;
  private static final long SECOND = 1_000 * MILLIS;
  private static final Endpoint B = new Endpoint(Samples.bytes(10, 0, 0, 2), 7946);
  private static final Endpoint C = new Endpoint(Samples.bytes(10, 0, 0, 3), 7946);
  private static final Endpoint STRANGER = new Endpoint(Samples.bytes(10, 9, 9, 9), 1000);

  private final Swim swim =
      new Swim(SwimSettings.LAN, alive("node-a", 1, Samples.A), 1400, new SplittableRandom(1));

  @Test
  void pingsAreAnsweredToTheirSourceOrToWhereTheyCameFrom() {
    assertThat(sent(swim.received(new Ping(77, "node-a", new Source(B, "b")), STRANGER, 0), B))
        .contains(new Ack(77, ByteString.EMPTY));
    assertThat(sent(swim.received(new Ping(78, "", Source.UNKNOWN), STRANGER, 0), STRANGER))
        .contains(new Ack(78, ByteString.EMPTY));
    assertThat(swim.received(new Ping(79, "another", Source.UNKNOWN), STRANGER, 0)).isEmpty();
  }

  @Test
  void nodesArePingedForOthersWhoGetTheAnswerOrANack() {
    Source requester = new Source(B, "node-b");
    for (boolean answers : new boolean[] {true, false}) {
      List<Directive> relayed =
          swim.received(new IndirectPing(500, C, "node-c", true, requester), B, 0);
      Ping ping = (Ping) sent(relayed, C).get(0);
      assertThat(ping.node()).isEqualTo("node-c");
      if (answers) {
        Ack ack = new Ack(ping.sequence(), Samples.bytes(1));
        assertThat(sent(swim.received(ack, C, 0), B)).contains(new Ack(500, ByteString.EMPTY));
        assertThat(swim.advance(500 * MILLIS)).isEmpty();
      } else {
        assertThat(swim.advance(999 * MILLIS)).isNotEmpty();
      }
    }
  }

  @Test
  void aNackFollowsIfTheOtherIsSilent() {
    swim.received(new IndirectPing(500, C, "node-c", true, new Source(B, "node-b")), B, 0);
    assertThat(swim.advance(499 * MILLIS)).isEmpty();
    assertThat(sent(swim.advance(500 * MILLIS), B)).contains(new Nack(500));
  }

  @Test
  void accusationsAreRefutedWithAHigherIncarnation() {
    assertThat(incarnation()).isEqualTo(1);
    swim.received(new Suspect(1, "node-a", "node-b"), B, 0);
    assertThat(incarnation()).isEqualTo(2);
    swim.received(new Dead(9, "node-a", "node-b"), B, 0);
    assertThat(incarnation()).isEqualTo(10);
    swim.received(new Suspect(9, "node-a", "node-b"), B, 0);
    assertThat(incarnation()).as("that is refuted already").isEqualTo(10);
    Alive earlierLife = alive("node-a", 20, Samples.A, "other meta");
    swim.received(earlierLife, B, 0);
    assertThat(incarnation()).isEqualTo(21);
    assertThat(swim.healthScore()).isEqualTo(3);
  }

  /** A push/pull with the same nodes as one of its own comes from the node itself. */
  @Test
  void twoNodesNeverSendTheSame() {
    Swim other = new Swim(SwimSettings.LAN, alive("node-b", 1, B), 1400, new SplittableRandom(1));
    swim.merge(other.all(true, 0), 0);
    other.merge(swim.all(true, 0), 0);
    assertThat(swim.all(true, 0).nodes())
        .hasSameElementsAs(other.all(true, 0).nodes())
        .isNotEqualTo(other.all(true, 0).nodes());
  }

  @Test
  void aNodeThatHasLeftStaysSo() {
    swim.received(alive("node-b", 1, B), B, 0);
    assertThat(swim.leave(0)).isEqualTo(new Dead(1, "node-a", "node-a"));
    swim.received(alive("node-a", 5, Samples.A), B, 0);
    assertThat(states()).contains("node-a LEFT 1", "node-b ALIVE 1");
  }

  @Test
  void forOneIncarnationDeadWinsOverSuspectAndSuspectOverAlive() {
    swim.received(alive("node-b", 3, B), B, 0);
    swim.received(new Suspect(2, "node-b", "node-c"), C, 0);
    assertThat(states()).contains("node-b ALIVE 3");
    swim.received(new Suspect(3, "node-b", "node-c"), C, 0);
    swim.received(alive("node-b", 3, B), B, 0);
    assertThat(states()).contains("node-b SUSPECT 3");
    swim.received(alive("node-b", 4, B), B, 0);
    assertThat(states()).contains("node-b ALIVE 4");
    swim.received(new Dead(4, "node-b", "node-c"), C, 0);
    swim.received(new Suspect(9, "node-b", "node-c"), C, 0);
    assertThat(states()).contains("node-b DEAD 4");
    swim.received(new Dead(1, "unknown", "node-c"), C, 0);
    assertThat(states()).hasSize(2);
  }

  @Test
  void oddNodesAreTreatedAsMemberlistDoes() {
    Endpoint nine = new Endpoint(Samples.bytes(10, 0, 0, 9), 1);
    Endpoint mapped =
        new Endpoint(Samples.bytes(0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 255, 255, 10, 0, 0, 9), 1);
    swim.received(alive("x", 1, nine), nine, 0);
    assertThat(swim.received(alive("x", 2, mapped), nine, 0))
        .as("the same address in 16 bytes is another one")
        .containsExactly(new Directive.NameConflict(alive("x", 2, mapped), nine));
    swim.received(new Alive(1, "y", nine, ByteString.EMPTY, ByteString.EMPTY), nine, 0);
    swim.received(alive("z", 1, new Endpoint(nine.ip(), 0)), nine, 0);
    ByteString noVersion = Samples.bytes(0, 5, 2, 0, 0, 0);
    swim.received(new Alive(1, "w", nine, ByteString.EMPTY, noVersion), nine, 0);
    swim.received(alive("v", 1, new Endpoint(ByteString.EMPTY, 1)), nine, 0);
    assertThat(states())
        .containsExactlyInAnyOrder(
            "node-a ALIVE 1", "x ALIVE 1", "y ALIVE 1", "z ALIVE 1", "v ALIVE 1");
    assertThat(swim.reachable("z").orElseThrow().endpoint().port()).isEqualTo(7946);
  }

  @Test
  void aNameMovesToAnotherAddressOnceItsNodeHasLeft() {
    swim.received(alive("node-b", 7, B), B, 0);
    swim.received(alive("node-b", 8, C), C, 0);
    assertThat(swim.reachable("node-b").orElseThrow().endpoint()).isEqualTo(B);
    swim.received(new Dead(7, "node-b", "node-b"), B, 0);
    swim.received(alive("node-b", 1, C), C, 0);
    assertThat(swim.reachable("node-b").orElseThrow().endpoint()).isEqualTo(C);
  }

  @Test
  void whomAnotherNodeTakesForDeadIsOnlySuspected() {
    swim.received(alive("node-b", 1, B), B, 0);
    swim.received(alive("node-c", 1, C), C, 0);
    swim.merge(
        new PushPull(
            false,
            List.of(
                new KnownNode(alive("node-b", 1, B), NodeState.DEAD),
                new KnownNode(alive("node-c", 1, C), NodeState.LEFT)),
            ByteString.EMPTY),
        0);
    assertThat(states()).contains("node-b SUSPECT 1", "node-c LEFT 1");
  }

  @Test
  void versionsOfTheApplicationFollowTheCluster() {
    ByteString serf = Samples.bytes(1, 5, 2, 2, 5, 4);
    Alive agent = new Alive(1, "serf", B, ByteString.EMPTY, serf);
    swim.merge(
        new PushPull(false, List.of(new KnownNode(agent, NodeState.ALIVE)), ByteString.EMPTY), 0);
    assertThat(swim.all(false, 0).nodes())
        .allSatisfy(known -> assertThat(known.node().versions()).isEqualTo(serf));
  }

  @Test
  void newsGoOutLeastSentFirstThenLongestThenNewest() {
    Broadcasts broadcasts = new Broadcasts();
    broadcasts.add("short", new byte[10]);
    broadcasts.add("long", new byte[30]);
    broadcasts.add("replaced", new byte[50]);
    broadcasts.add("replaced", new byte[20]);
    assertThat(broadcasts.take(45, 9, 2)).extracting(bytes -> bytes.length).containsExactly(30, 10);
    assertThat(broadcasts.take(100, 9, 2))
        .extracting(bytes -> bytes.length)
        .containsExactly(20, 30, 10);
    assertThat(broadcasts.take(100, 9, 2)).extracting(bytes -> bytes.length).containsExactly(20);
    assertThat(broadcasts.isEmpty()).isTrue();
  }

  @Test
  void aPingWithTheConfiguredNameIsAnsweredToo() {
    Hello about = Hello.newBuilder().setName("host-1").setLife(7).build();
    Alive self = new Alive(1, "host-1-7", Samples.A, NodeMeta.encode(about), Samples.VERSIONS);
    Swim named = new Swim(SwimSettings.LAN, self, 1400, new SplittableRandom(1));
    assertThat(sent(named.received(new Ping(1, "host-1", new Source(B, "b")), B, 0), B))
        .contains(new Ack(1, ByteString.EMPTY));
    assertThat(named.received(new Ping(2, "host-2", new Source(B, "b")), B, 0)).isEmpty();
  }

  /** Meanwhile a node of another cluster may have got its address. */
  @Test
  void afterAPauseANodeGetsNothingButPingsUntilItAnswersToItsName() {
    swim.start(SECOND);
    swim.received(alive("node-b", 1, B), B, SECOND);
    swim.received(alive("node-c", 1, C), C, SECOND);
    assertThat(swim.all(false, 2 * SECOND).nodes()).hasSize(3);

    long resumed = 60 * SECOND;
    assertThat(swim.all(true, resumed).nodes()).hasSize(1);
    assertThat(swim.recognizes("node-b", resumed)).isFalse();
    List<Directive> first = new ArrayList<>();
    Ping ping = null;
    for (long now = resumed; ping == null; now += SECOND / 10) {
      first.addAll(swim.advance(now));
      ping = ping(first);
    }
    assertThat(first).allMatch(it -> isPing(it) || it instanceof Directive.Pinged);

    Endpoint answering = ping.node().equals("node-b") ? B : C;
    Ack ack = new Ack(ping.sequence(), ByteString.EMPTY);
    assertThat(swim.received(ack, answering, resumed + SECOND))
        .contains(new Directive.Synchronize(answering));
    assertThat(swim.recognizes(ping.node(), resumed + SECOND)).isTrue();
    PushPull view =
        new PushPull(
            false,
            List.of(
                new KnownNode(alive("node-b", 1, B), NodeState.ALIVE),
                new KnownNode(alive("node-c", 1, C), NodeState.ALIVE)),
            ByteString.EMPTY);
    swim.merge(view, resumed + SECOND);
    assertThat(swim.all(false, resumed + SECOND).nodes()).hasSize(3);
  }

  private static boolean isPing(Directive directive) {
    return directive instanceof Directive.Send send
        && send.messages().size() == 1
        && MessageCodec.decode(send.messages().get(0), 0, send.messages().get(0).length)
            instanceof Ping;
  }

  private static Ping ping(List<Directive> directives) {
    return Stream.of(B, C)
        .flatMap(to -> sent(directives, to).stream())
        .filter(Ping.class::isInstance)
        .map(Ping.class::cast)
        .findFirst()
        .orElse(null);
  }

  private long incarnation() {
    return swim.reachable("node-a").orElseThrow().incarnation();
  }

  private List<String> states() {
    return swim.all(false, 0).nodes().stream()
        .map(known -> known.node().node() + " " + known.state() + " " + known.node().incarnation())
        .toList();
  }

  private static Alive alive(String name, long incarnation, Endpoint endpoint) {
    return alive(name, incarnation, endpoint, "");
  }

  private static Alive alive(String name, long incarnation, Endpoint endpoint, String meta) {
    return new Alive(incarnation, name, endpoint, ByteString.copyFromUtf8(meta), Samples.VERSIONS);
  }

  private static List<Message> sent(List<Directive> directives, Endpoint to) {
    List<Message> messages = new ArrayList<>();
    for (Directive directive : directives) {
      if (directive instanceof Directive.Send send && send.to().equals(to)) {
        send.messages().forEach(bytes -> messages.add(MessageCodec.decode(bytes, 0, bytes.length)));
      }
    }
    return messages;
  }
}
