package io.ringdaemon.gossip.mesh.memberlist;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.ringdaemon.gossip.mesh.memberlist.Message.Ack;
import io.ringdaemon.gossip.mesh.memberlist.Message.Alive;
import io.ringdaemon.gossip.mesh.memberlist.Message.Dead;
import io.ringdaemon.gossip.mesh.memberlist.Message.IndirectPing;
import io.ringdaemon.gossip.mesh.memberlist.Message.Ping;
import io.ringdaemon.gossip.mesh.memberlist.Message.Source;
import io.ringdaemon.gossip.mesh.memberlist.Message.Suspect;
import io.ringdaemon.gossip.mesh.memberlist.StreamMessage.NodeState;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** How long a node waits for others, from when, and what it does again and again. */
class SwimPatienceTest {
  private static final long MILLIS = 1_000_000;
  private static final String SUSPECT = "node-2";

  private final Swim swim = new Swim(SwimSettings.LAN, alive(0, 1), 1400, new SplittableRandom(1));

  private static Endpoint endpoint(int node) {
    return new Endpoint(Samples.bytes(10, 0, 0, 1 + node), 7946);
  }

  private static Alive alive(int node, long incarnation) {
    return new Alive(
        incarnation, "node-" + node, endpoint(node), ByteString.EMPTY, Samples.VERSIONS);
  }

  private void introduce(int nodes) {
    for (int node = 1; node <= nodes; node++) {
      swim.received(alive(node, 1), endpoint(node), 0);
    }
  }

  private Optional<NodeState> state(String name) {
    return swim.all(false, 0).nodes().stream()
        .filter(known -> known.node().node().equals(name))
        .map(StreamMessage.KnownNode::state)
        .findAny();
  }

  private void accuse(int accuser, long at) {
    swim.received(new Suspect(1, SUSPECT, "node-" + accuser), endpoint(accuser), at);
  }

  @Test
  void aConfirmedSuspectHasFourSecondsFromTheFirstAccusation() {
    introduce(6);
    accuse(3, 10_000 * MILLIS);
    accuse(4, 12_000 * MILLIS);
    accuse(5, 13_000 * MILLIS);
    swim.advance(13_999 * MILLIS);
    assertThat(state(SUSPECT)).contains(NodeState.SUSPECT);
    swim.advance(14_000 * MILLIS);
    assertThat(state(SUSPECT)).contains(NodeState.DEAD);
  }

  @Test
  void oneAccuserAloneMustWaitSixTimesAsLongHoweverOftenItRepeatsItself() {
    introduce(6);
    for (int second = 10; second < 33; second++) {
      accuse(3, second * 1_000L * MILLIS);
    }
    swim.advance(33_999 * MILLIS);
    assertThat(state(SUSPECT)).contains(NodeState.SUSPECT);
    swim.advance(34_000 * MILLIS);
    assertThat(state(SUSPECT)).contains(NodeState.DEAD);
  }

  @Test
  void aSuspectThatAnswersIsNotDeclaredDeadLater() {
    introduce(6);
    accuse(3, 0);
    accuse(4, 1_000 * MILLIS);
    swim.received(alive(2, 2), endpoint(2), 2_000 * MILLIS);
    swim.advance(30_000 * MILLIS);
    swim.advance(60_000 * MILLIS);
    assertThat(state(SUSPECT)).contains(NodeState.ALIVE);
  }

  @Test
  void aNodeThatWasSuspectedBeforeCanBeDeclaredDead() {
    introduce(6);
    accuse(3, 0);
    swim.received(alive(2, 2), endpoint(2), 1_000 * MILLIS);
    swim.received(new Suspect(2, SUSPECT, "node-3"), endpoint(3), 2_000 * MILLIS);
    swim.advance(26_000 * MILLIS);
    assertThat(state(SUSPECT)).contains(NodeState.DEAD);
  }

  /** Lets time pass, while the others answer. Returns what this node does. */
  private List<Directive> run(long fromMillis, long toMillis) {
    List<Directive> all = new ArrayList<>();
    for (long at = fromMillis; at <= toMillis; at += 100) {
      List<Directive> directives = swim.advance(at * MILLIS);
      all.addAll(directives);
      for (Message message : sent(directives)) {
        if (message instanceof Ping ping) {
          all.addAll(
              swim.received(new Ack(ping.sequence(), ByteString.EMPTY), endpoint(1), at * MILLIS));
        }
      }
    }
    return all;
  }

  private static List<Message> sent(List<Directive> directives) {
    return directives.stream()
        .flatMap(directive ->
            directive instanceof Directive.Send send
                ? send.messages().stream()
                : Stream.<byte[]>empty())
        .map(bytes -> MessageCodec.decode(bytes, 0, bytes.length))
        .toList();
  }

  /** So that no node with older news brings it back. */
  @Test
  void aDeadNodeIsRememberedForHalfAMinute() {
    introduce(1);
    swim.start(0);
    run(0, 40_000);
    assertThat(state("node-1")).contains(NodeState.ALIVE);
    swim.received(new Dead(1, "node-1", "node-1"), endpoint(1), 40_000 * MILLIS);
    run(40_100, 69_900);
    assertThat(state("node-1")).contains(NodeState.LEFT);
    run(70_000, 72_000);
    assertThat(state("node-1")).isEmpty();
  }

  @Test
  void newsAreSentSeveralTimesHoweverLongTheNodeHasRun() {
    introduce(6);
    swim.start(0);
    run(0, 60_000);
    swim.received(new Suspect(1, "node-0", "node-3"), endpoint(3), 60_000 * MILLIS);
    assertThat(sent(run(60_100, 60_500)))
        .filteredOn(alive(0, 2)::equals)
        .hasSizeGreaterThanOrEqualTo(4);
  }

  @Test
  void aNodeComparesItselfWithAnotherSoonAndThenEveryHalfMinute() {
    introduce(6);
    swim.start(0);
    assertThat(run(0, 3_000)).hasAtLeastOneElementOfType(Directive.Synchronize.class);
    assertThat(run(3_100, 303_000))
        .filteredOn(Directive.Synchronize.class::isInstance)
        .hasSizeBetween(9, 11);
  }

  @Test
  void aNodeTakenForDeadIsTold() {
    introduce(6);
    swim.start(0);
    run(0, 10_000);
    Dead news = new Dead(1, SUSPECT, "node-3");
    swim.received(news, endpoint(3), 10_000 * MILLIS);
    List<Directive> toDead =
        run(10_100, 11_000).stream()
            .filter(one -> one instanceof Directive.Send send && send.to().equals(endpoint(2)))
            .toList();
    assertThat(sent(toDead)).contains(news);
  }

  @Test
  void everyPingToASuspectTellsItSo() {
    introduce(1);
    swim.start(0);
    int pings = 0;
    for (long at = 0; at <= 20_000; at += 100) {
      boolean suspected = state("node-1").equals(Optional.of(NodeState.SUSPECT));
      List<Message> sent = sent(swim.advance(at * MILLIS));
      if (suspected && sent.stream().anyMatch(Ping.class::isInstance)) {
        assertThat(sent).contains(new Suspect(1, "node-1", "node-0"));
        pings++;
      }
    }
    assertThat(pings).isPositive();
  }

  @Test
  void aNodeTrustsItselfAgainOnceOthersAnswer() {
    introduce(6);
    swim.start(0);
    swim.received(new Suspect(1, "node-0", "node-3"), endpoint(3), 0);
    assertThat(swim.healthScore()).isPositive();
    run(0, 5_000);
    assertThat(swim.healthScore()).isZero();
  }

  @Test
  void aNodeThatAnswersOnAStreamIsNotSuspected() {
    introduce(1);
    swim.start(0);
    for (long at = 0; at <= 30_000; at += 100) {
      for (Directive directive : swim.advance(at * MILLIS)) {
        if (directive instanceof Directive.PingOnStream asked) {
          swim.answeredOnStream(asked.ping().sequence());
        }
      }
      assertThat(state("node-1")).contains(NodeState.ALIVE);
    }
  }

  private boolean relays(int request, long at) {
    List<Message> sent =
        sent(
            swim.received(
                new IndirectPing(
                    request,
                    endpoint(2),
                    SUSPECT,
                    request % 3 == 1,
                    new Source(endpoint(1), "node-1")),
                endpoint(1),
                at));
    Optional<Ping> ping =
        sent.stream().filter(Ping.class::isInstance).map(Ping.class::cast).findAny();
    if (request % 3 == 0) {
      ping.ifPresent(
          asked -> swim.received(new Ack(asked.sequence(), ByteString.EMPTY), endpoint(2), at));
    }
    return ping.isPresent();
  }

  @Test
  void aNodePingsForOthersHoweverManyAskedBefore() {
    for (int i = 0; i < 4_000; i++) {
      assertThat(relays(i, i * MILLIS)).isTrue();
    }
  }
}
