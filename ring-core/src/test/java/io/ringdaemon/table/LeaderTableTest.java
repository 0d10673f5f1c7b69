package io.ringdaemon.table;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.election.Leadership;
import io.ringdaemon.kv.InMemoryKvStore;
import io.ringdaemon.kv.Key;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.RingCodec;
import io.ringdaemon.model.RingDesc;
import io.ringdaemon.node.Courier;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.time.VirtualTime;
import io.ringdaemon.vote.Vote;
import io.ringdaemon.vote.VoteStore;
import io.ringdaemon.vote.VoterList;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** A table with five voters, of which the first leads. */
class LeaderTableTest {
  private static final Key<RingDesc> KEY = new Key<>("table", RingCodec.INSTANCE);
  private static final List<NodeLife> ALL =
      IntStream.range(0, 5).mapToObj(i -> new NodeLife("n" + i, 1)).toList();

  private final VirtualTime time = new VirtualTime(1);
  private final VirtualTime.Node loop = time.node();
  private final Map<String, Courier.Receiver> receivers = new HashMap<>();
  private LeaderTable<RingDesc> leader;
  private int reachable = 5; // how many voters the leader takes for alive, including itself
  private int answering = 5; // how many get its messages
  private boolean leads = true;

  LeaderTableTest() {
    loop.enter(() -> leader = ALL.stream().map(node -> new Voter(node).table()).toList().get(0));
  }

  private final class Voter implements Courier, VoteStore {
    private final NodeLife self;

    private Voter(NodeLife self) {
      this.self = self;
    }

    private LeaderTable<RingDesc> table() {
      var leadership =
          new Leadership(
              Optional.of(new Leadership.Leader("n0", "", 7)),
              7,
              time.now(),
              Leadership.Rules.DEFAULTS,
              Optional.empty(),
              self.name(),
              nanos -> leads,
              Optional.empty());
      var lead = Optional.of(leadership);
      var list = new VoterList(List.of("0", "1", "2", "3", "4"));
      var vote = new Vote(loop.world(), "ring", self, list, this::nodeAt, this, this);
      var world = loop.world();
      var store = new InMemoryKvStore(world);
      var context =
          new LeaderTable.Context(
              world, store, self, () -> null, () -> lead, this, Optional.of(vote));
      return new LeaderTable<>(context, "test", KEY, () -> {});
    }

    private Optional<NodeLife> nodeAt(String address) {
      return Optional.of(Integer.parseInt(address)).filter(i -> i < reachable).map(ALL::get);
    }

    @Override
    public void send(NodeLife to, String topic, byte[] message) {
      if (ALL.indexOf(to) < answering) {
        loop.after(Duration.ofMillis(2), () -> receivers.get(to + topic).received(self, message));
      }
    }

    @Override
    public void receive(String topic, Receiver receiver) {
      receivers.put(self + topic, receiver);
    }

    @Override
    public void stopReceiving(String topic) {}

    @Override
    public CompletionStage<Optional<Saved>> load() {
      return new CompletableFuture<>();
    }

    @Override
    public CompletionStage<Void> save(Saved saved) {
      return new CompletableFuture<>();
    }
  }

  /** Returns the leader's term, if it may change the table by then. */
  private Optional<LeaderTable<RingDesc>.Term> tickFor(int seconds) {
    for (int i = 0; i < seconds; i++) {
      loop.enter(leader::tick);
      time.runFor(Duration.ofSeconds(1));
    }
    return leader.leading();
  }

  private CompletableFuture<Boolean> remove(LeaderTable<RingDesc>.Term term, int entries) {
    long now = time.now().getEpochSecond();
    var tombstones = IntStream.range(0, entries).mapToObj(i -> InstanceDesc.tombstone("" + i, now));
    RingDesc removed = RingDesc.of(tombstones.toList());
    loop.enter(() -> term.commit(removed, removed, Map.of()));
    return term.stored().toCompletableFuture();
  }

  @Test
  void claimsAndCopiesAreRepeatedUntilMostVotersAnswer() {
    answering = 2;
    assertThat(tickFor(10)).isEmpty();
    answering = 3;
    var term = tickFor(1).orElseThrow();
    reachable = 1;
    CompletableFuture<Boolean> stored = remove(term, 1);
    tickFor(5);
    reachable = 5;
    answering = 2;
    tickFor(5);
    assertThat(stored).isNotDone();
    answering = 3;
    tickFor(5);
    assertThat(stored).isCompletedWithValue(true);
  }

  @Test
  void answersDoNotCountOnceTheVotesHaveExpired() {
    CompletableFuture<Boolean> stored = remove(tickFor(1).orElseThrow(), 1);
    leads = false;
    time.runFor(Duration.ofSeconds(1));
    assertThat(stored).isCompletedWithValue(false);
  }

  @Test
  void aLeaderDropsTombstonesAboveTheLimit() {
    var term = tickFor(1).orElseThrow();
    var unused = remove(term, LeaderTable.MAX_TOMBSTONES + 1);
    term.limitTombstones();
    assertThat(term.table().tombstones()).isEqualTo(LeaderTable.MAX_TOMBSTONES);
  }
}
