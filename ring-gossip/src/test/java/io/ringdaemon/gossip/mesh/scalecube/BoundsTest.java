package io.ringdaemon.gossip.mesh.scalecube;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.gossip.mesh.Peer;
import io.ringdaemon.gossip.mesh.PeerState;
import io.ringdaemon.gossip.mesh.peers.Member;
import io.ringdaemon.gossip.mesh.peers.PeerTable;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.proto.SwimRecord;
import io.ringdaemon.time.VirtualTime;
import io.scalecube.cluster.transport.api.Message;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;
import reactor.core.publisher.MonoSink;

/** The small parts around scalecube, and what each of them may hold at most. */
class BoundsTest {
  private static final long SECOND = Duration.ofSeconds(1).toNanos();
  private final VirtualTime time = new VirtualTime(1);

  @Test
  void cancelledRequestsLeaveNoWaiter() {
    PendingRequests pending = new PendingRequests();
    for (int i = 0; i < 2 * PendingRequests.MAX; i++) {
      waiting(pending, "c" + i).subscribe().dispose();
    }
    assertThat(accepted(pending, PendingRequests.MAX)).isEqualTo(PendingRequests.MAX);
  }

  @Test
  void oneAnswerIsForAllWhoWaitForIt() {
    PendingRequests pending = new PendingRequests();
    List<Message> answers = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      waiting(pending, "same").subscribe(answers::add);
    }
    Message answer = Message.fromQualifier("answer");
    pending.take("same").forEach(waiter -> waiter.success(answer));
    assertThat(answers).containsExactly(answer, answer, answer);
    assertThat(pending.waiting("same")).isFalse();
  }

  @Test
  void answeredRequestsMakeRoomForOthers() {
    PendingRequests pending = new PendingRequests();
    for (int i = 0; i < 2; i++) {
      assertThat(accepted(pending, PendingRequests.MAX)).isEqualTo(PendingRequests.MAX);
      IntStream.range(0, PendingRequests.MAX)
          .forEach(j -> pending.take("c" + j).forEach(MonoSink::success));
    }
  }

  @Test
  void tooManyWaitersAreRefused() {
    PendingRequests pending = new PendingRequests();
    assertThat(accepted(pending, PendingRequests.MAX + 5)).isEqualTo(PendingRequests.MAX);
  }

  @Test
  void theSameGossipGoesToTheSameNodeOnceInTenSeconds() {
    GossipBudget budget = new GossipBudget();
    SwimRecord record = Samples.record("n1", SwimRecord.Status.ALIVE, 1);
    assertThat(budget.check("a", record, 0)).isEqualTo(GossipBudget.Verdict.SEND);
    assertThat(budget.check("a", record, 9 * SECOND)).isEqualTo(GossipBudget.Verdict.REPEATED);
    assertThat(budget.check("b", record, 9 * SECOND)).isEqualTo(GossipBudget.Verdict.SEND);
    assertThat(budget.check("a", Samples.record("n1", SwimRecord.Status.ALIVE, 2), 9 * SECOND))
        .isEqualTo(GossipBudget.Verdict.SEND);
    assertThat(budget.check("a", record, 11 * SECOND)).isEqualTo(GossipBudget.Verdict.SEND);
  }

  @Test
  void theSameGossipIsAcceptedOnceInTenSeconds() {
    GossipBudget budget = new GossipBudget();
    SwimRecord record = Samples.record("n1", SwimRecord.Status.ALIVE, 1);
    assertThat(budget.isNews(record, 0)).isTrue();
    assertThat(budget.isNews(record, 9 * SECOND)).isFalse();
    assertThat(budget.isNews(Samples.record("n1", SwimRecord.Status.SUSPECT, 1), 9 * SECOND))
        .isTrue();
    assertThat(budget.isNews(record, 11 * SECOND)).isTrue();
    SwimRecord passedOn = Samples.record("n2", SwimRecord.Status.ALIVE, 1);
    assertThat(budget.check("a", passedOn, 11 * SECOND)).isEqualTo(GossipBudget.Verdict.SEND);
    assertThat(budget.isNews(passedOn, 12 * SECOND)).isFalse();
  }

  @Test
  void gossipOpensFourConnectionsAtOnceAndThenOneInTwoSeconds() {
    GossipBudget budget = new GossipBudget();
    int opened = 0;
    for (int tenths = 0; tenths <= 105; tenths++) {
      opened += budget.allowsConnection(tenths * SECOND / 10) ? 1 : 0;
    }
    assertThat(opened).isEqualTo(4 + 5);
  }

  @Test
  void fiveHundredGossipsASecondLeaveANode() {
    GossipBudget budget = new GossipBudget();
    int sent = 0;
    for (int i = 0; i < 10_000; i++) {
      SwimRecord record = Samples.record("n1", SwimRecord.Status.ALIVE, i);
      if (budget.check("a", record, i * SECOND / 2_000) == GossipBudget.Verdict.SEND) {
        sent++;
      }
    }
    assertThat(sent).isBetween(5 * GossipBudget.PER_SECOND, 6 * GossipBudget.PER_SECOND);
  }

  @Test
  void gossipThatWasHeldBackCanBeSentASecondLater() {
    GossipBudget budget = new GossipBudget();
    for (int i = 0; i < GossipBudget.PER_SECOND; i++) {
      budget.check("a", Samples.record("n1", SwimRecord.Status.ALIVE, i), 0);
    }
    SwimRecord record = Samples.record("n2", SwimRecord.Status.ALIVE, 1);
    assertThat(budget.check("a", record, 0)).isEqualTo(GossipBudget.Verdict.OVER);
    assertThat(budget.check("a", record, SECOND)).isEqualTo(GossipBudget.Verdict.SEND);
  }

  @Test
  void suspicionIsTakenBackOnlyByAHigherIncarnation() {
    List<Peer> changes = new ArrayList<>();
    PeerTable peers = new PeerTable(time.node().world(), new NodeLife("me", 1), changes::add);
    RecordWatch watch = new RecordWatch(peers, "my-id");
    peers.onContact(new Member("id-of-n1", new NodeLife("n1", 1), "10.0.0.1:2"));
    watch.onRecord(Samples.record("n1", SwimRecord.Status.ALIVE, 2));
    watch.onRecord(Samples.record("n1", SwimRecord.Status.SUSPECT, 1)); // old news
    watch.onRecord(Samples.record("n1", SwimRecord.Status.SUSPECT, 2));
    watch.onRecord(Samples.record("n1", SwimRecord.Status.ALIVE, 2));
    watch.onRecord(Samples.record("n1", SwimRecord.Status.ALIVE, 3));
    assertThat(changes)
        .extracting(Peer::state)
        .containsExactly(PeerState.ALIVE, PeerState.SUSPECT, PeerState.ALIVE);
  }

  @Test
  void aMemberThatReturnsIsNoLongerSuspected() {
    PeerTable peers = new PeerTable(time.node().world(), new NodeLife("me", 1), change -> {});
    RecordWatch watch = new RecordWatch(peers, "my-id");
    watch.onRecord(Samples.record("n1", SwimRecord.Status.SUSPECT, 2));
    assertThat(watch.suspects("id-of-n1")).isTrue();
    watch.contacted("id-of-n1");
    assertThat(watch.suspects("id-of-n1")).isFalse();
  }

  @Test
  void incredibleIncarnationsAreNotLetIn() {
    PeerTable peers = new PeerTable(time.node().world(), new NodeLife("me", 1), change -> {});
    RecordWatch watch = new RecordWatch(peers, "id-of-n1");
    assertThat(watch.accepts(Samples.record("n1", SwimRecord.Status.SUSPECT, 5))).isTrue();
    assertThat(watch.accepts(Samples.record("n1", SwimRecord.Status.SUSPECT, 1_500_000))).isFalse();
    assertThat(watch.accepts(Samples.record("n2", SwimRecord.Status.ALIVE, 1_500_000))).isTrue();
    assertThat(watch.accepts(Samples.record("n2", SwimRecord.Status.ALIVE, 2_500_000))).isFalse();
  }

  private static long accepted(PendingRequests pending, int requests) {
    for (int i = 0; i < requests; i++) {
      waiting(pending, "c" + i).subscribe();
    }
    return IntStream.range(0, requests).filter(i -> pending.waiting("c" + i)).count();
  }

  private static Mono<Message> waiting(PendingRequests pending, String correlation) {
    return Mono.create(sink -> {
      sink.onCancel(() -> pending.remove(correlation, sink));
      if (!pending.add(correlation, sink)) {
        sink.success();
      }
    });
  }
}
