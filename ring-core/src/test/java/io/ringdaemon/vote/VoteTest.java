package io.ringdaemon.vote;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.election.Majority.VoterStatus;
import io.ringdaemon.node.Courier;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.time.VirtualTime;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

/** Votes go on after failures of disks and the network. Both of the two voters are needed. */
class VoteTest {
  private final VirtualTime time = new VirtualTime(1);
  private final Map<String, Courier.Receiver> receivers = new HashMap<>();
  private boolean diskFails = true;
  private boolean cut;
  private Duration latency = ofMillis(1);
  private final Node a = new Node("a");
  private final Node b = new Node("b");

  private final class Node implements Courier, VoteStore {
    private final NodeLife self;
    private final VirtualTime.Node loop = time.node();
    private final Vote vote;
    private boolean holds;

    private Node(String name) {
      self = new NodeLife(name, 1);
      var voters = new VoterList(List.of("a", "b"));
      vote =
          new Vote(
              new Vote.Context(
                  loop.world(),
                  "ring",
                  self,
                  address -> Optional.of(new NodeLife(address, 1)),
                  this,
                  this,
                  1),
              StampedList.configured(voters),
              voters);
    }

    private void acquire() {
      vote.acquire(() -> holds = false).thenRun(() -> holds = true);
    }

    private <T> CompletionStage<T> disk(T result) {
      return diskFails
          ? CompletableFuture.failedFuture(new IOException("I/O error"))
          : CompletableFuture.completedFuture(result);
    }

    @Override
    public CompletionStage<Optional<Saved>> load() {
      return disk(Optional.empty());
    }

    @Override
    public CompletionStage<Void> save(Saved saved) {
      return disk(null);
    }

    @Override
    public void send(NodeLife to, String topic, byte[] message) {
      if (!cut) {
        time.after(
            to.equals(self) ? Duration.ZERO : latency,
            () -> receivers.get(to.name()).received(self, message));
      }
    }

    @Override
    public void receive(String topic, Receiver receiver) {
      if (topic.equals(Vote.topic("ring"))) {
        receivers.put(self.name(), receiver);
      }
    }

    @Override
    public void stopReceiving(String topic) {}
  }

  private void mendDisks() {
    diskFails = false;
    time.runFor(ofSeconds(12)); // voters without a file wait 10 s
    assertThat(a.vote.problems()).isEmpty();
  }

  @Test
  void votersTakePartOnceTheirDisksWorkAgain() {
    time.runFor(ofSeconds(3));
    assertThat(a.vote.problems()).hasSize(2).allMatch(it -> it.contains("can't read"));
    mendDisks();
    diskFails = true;
    a.acquire();
    time.runFor(ofSeconds(3));
    assertThat(a.vote.problems()).hasSize(2).allMatch(it -> it.contains("can't save"));
    assertThat(a.holds).isFalse();
    mendDisks();
    assertThat(a.holds).isTrue();
  }

  @Test
  void votersDoNotCountTheirOwnStallAsTimeWithoutALeader() {
    mendDisks();
    a.acquire();
    time.runFor(ofSeconds(2));
    a.vote.release();

    a.loop.freeze(ofSeconds(20));
    b.loop.freeze(ofSeconds(20));
    time.runFor(ofSeconds(23));
    assertThat(b.vote.isIdle()).isFalse();

    time.runFor(ofSeconds(4));
    assertThat(b.vote.isIdle()).isTrue();
  }

  @Test
  void aNodeWithoutVotersIsNotTakenForOneThatFailed() {
    Courier.Receiver voter = receivers.put("b", (from, message) -> {});
    diskFails = false;
    time.runFor(ofSeconds(12));
    assertThat(a.vote.problems())
        .singleElement()
        .asString()
        .startsWith("b is in the cluster, but doesn't vote yet");

    receivers.put("b", voter);
    mendDisks();
    receivers.put("b", (from, message) -> {});
    time.runFor(ofSeconds(8));
    assertThat(a.vote.statuses())
        .containsExactly(
            new VoterStatus("a", "a", ""), new VoterStatus("b", "b", "doesn't answer"));
  }

  @Test
  void anIdleNodeNoticesThatVotersFailAndReturn() {
    mendDisks();
    cut = true;
    time.runUntil(ofSeconds(8), () -> a.vote.obstacle().isPresent());
    cut = false;
    time.runUntil(ofSeconds(1), () -> a.vote.problems().isEmpty());
  }

  @Test
  void votesCountFromTheirRequestAndTheirLossIsReported() {
    mendDisks();
    latency = ofMillis(100);
    a.acquire();
    time.runUntil(ofSeconds(1), () -> a.holds);
    assertThat(a.vote.heldUntil() - time.nanoTime()).isEqualTo(ofMillis(1_300).toNanos());
    cut = true;
    time.runUntil(ofSeconds(3), () -> !a.holds);
  }

  @Test
  void repeatedLossesOfTheLeadAreAReasonForPatienceButHandOversAreNot() {
    mendDisks();
    for (int losses = 0; losses < 3; losses++) {
      assertThat(b.vote.advice()).isEmpty();
      cut = false;
      a.acquire();
      time.runUntil(ofSeconds(5), () -> a.holds);
      a.vote.release();
      a.holds = false;
      a.acquire();
      time.runUntil(ofSeconds(5), () -> a.holds);
      cut = true;
      time.runUntil(ofSeconds(3), () -> !a.holds);
    }
    cut = false;
    time.runUntil(ofSeconds(6), () -> b.vote.advice().isPresent());
    assertThat(b.vote.advice().orElseThrow())
        .contains("3 times", "Raise leader_election.patience (1 here)");
    time.runUntil(Duration.ofMinutes(6), () -> b.vote.advice().isEmpty());
  }

  @Test
  void candidatesThatSplitTheVotesTryAgain() {
    mendDisks();
    a.acquire();
    b.acquire();
    time.runFor(ofMillis(400));
    assertThat(a.holds || b.holds).isFalse();
    time.runUntil(ofSeconds(5), () -> a.holds || b.holds);
  }
}
