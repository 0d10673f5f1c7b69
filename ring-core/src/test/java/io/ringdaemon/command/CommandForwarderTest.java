package io.ringdaemon.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.change.Change;
import io.ringdaemon.change.ChangeCodec;
import io.ringdaemon.change.Effect;
import io.ringdaemon.election.LeaderRecord;
import io.ringdaemon.election.Leadership;
import io.ringdaemon.kv.InMemoryKvStore;
import io.ringdaemon.kv.Key;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.InstanceDesc.Origin;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.model.RingCodec;
import io.ringdaemon.model.RingDesc;
import io.ringdaemon.node.Courier;
import io.ringdaemon.node.Liveness;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.RingOptions;
import io.ringdaemon.ring.RingWatcher;
import io.ringdaemon.time.VirtualTime;
import io.ringdaemon.token.Tokens;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

/** A leader and another node that send each other commands. */
class CommandForwarderTest {
  private static final Key<RingDesc> RING = new Key<>("ring", RingCodec.INSTANCE);
  private static final Change FORGET = new Change.Forget(List.of("x"), false);
  private static final Result<Effect> DONE =
      Result.done("v2", Effect.of(RingDesc.EMPTY, LeaderRecord.EMPTY));

  private final VirtualTime time = new VirtualTime(1);
  private final Map<String, Node> nodes = new HashMap<>();
  private final Node leader = new Node("leader");
  private final Node other = new Node("other");

  private final class Node implements Courier, CommandForwarder.Executor<Change, Effect> {
    private final String name;
    private final VirtualTime.Node loop = time.node();
    private final Map<String, Receiver> receivers = new HashMap<>();
    private RingWatcher watcher;
    private CommandForwarder<Change, Effect> forwarder;
    private CompletableFuture<Result<Effect>> outcome = CompletableFuture.completedFuture(DONE);
    private int executed;
    private boolean storeFails;

    private Node(String name) {
      this.name = name;
      nodes.put(name, this);
      loop.enter(this::start);
    }

    private void start() {
      InMemoryKvStore store = new InMemoryKvStore(loop.world());
      for (String id : List.of("leader", "other")) {
        InstanceDesc entry =
            InstanceDesc.of(id, id + ":80", "")
                .withState(InstanceState.ACTIVE)
                .withTokens(Tokens.of(id.length()))
                .withOrigin(new Origin(new NodeLife(id, 1), ""))
                .withTimestamp(time.now().getEpochSecond(), 1);
        store.cas(RING, ring -> ring.with(entry));
      }
      RingOptions options = new RingOptions("test", 1, false, Duration.ofMinutes(1));
      watcher = new RingWatcher(loop.world(), options, store, RING, Liveness.unknown());
      forwarder =
          new CommandForwarder<>(
              loop.world(),
              "ring",
              new NodeLife(name, 1),
              watcher,
              this::leadership,
              this,
              this,
              ChangeCodec.INSTANCE,
              Effect::memory,
              Metrics.noop());
    }

    private Optional<Leadership> leadership() {
      return Optional.of(
          new Leadership(
              Optional.of(new Leadership.Leader("leader", "", 7)),
              7,
              Instant.EPOCH,
              Leadership.Rules.DEFAULTS,
              Optional.empty(),
              name,
              nanos -> true,
              Optional.empty()));
    }

    private CompletableFuture<Result<Effect>> submit(String id, Change change) {
      CompletableFuture<Result<Effect>> answer = new CompletableFuture<>();
      Request<Change> request = new Request<>(id, change, 7, List.of(), "test");
      loop.enter(() -> forwarder.submit(request).thenAccept(answer::complete));
      time.runFor(Duration.ofMillis(50));
      return answer;
    }

    @Override
    public String version() {
      return "v1";
    }

    @Override
    public Optional<Instance> writer(Change change, long epoch) {
      return change instanceof Change.SetReadOnly set
          ? watcher.ring().instance(set.instanceId())
          : Optional.empty();
    }

    @Override
    public CompletionStage<Result<Effect>> execute(Request<Change> request) {
      executed++;
      return outcome;
    }

    @Override
    public CompletionStage<?> mergeResult(Request<Change> request, Result<Effect> result) {
      return storeFails
          ? CompletableFuture.failedFuture(new IllegalStateException("the store is down"))
          : CompletableFuture.completedFuture("");
    }

    @Override
    public void send(NodeLife to, String topic, byte[] message) {
      Node receiver = nodes.get(to.name());
      time.after(
          Duration.ofMillis(2),
          () ->
              receiver.loop.enter(
                  () -> receiver.receivers.get(topic).received(new NodeLife(name, 1), message)));
    }

    @Override
    public void receive(String topic, Receiver receiver) {
      receivers.put(topic, receiver);
    }

    @Override
    public void stopReceiving(String topic) {
      receivers.remove(topic);
    }
  }

  @Test
  void theLeaderExecutesTheCommandsOfOtherNodes() {
    assertThat(other.submit("1", FORGET)).isCompletedWithValue(DONE);
    assertThat(leader.executed).isEqualTo(1);
    assertThat(other.executed).isZero();
  }

  /** Gossip brings the result anyway. */
  @Test
  void aClientGetsTheResultEvenIfItCannotBeStoredHere() {
    other.storeFails = true;
    assertThat(other.submit("1", FORGET)).isCompletedWithValue(DONE);
  }

  @Test
  void theLeaderAnswersEvenIfItCannotStoreTheResultOfAnotherNode() {
    leader.storeFails = true;
    Change change = new Change.SetReadOnly("other", true);
    assertThat(leader.submit("1", change)).isCompletedWithValue(DONE);
    assertThat(other.executed).isEqualTo(1);
  }

  @Test
  void anIdCanBeUsedAgainOnceItsResultIsForgotten() {
    assertThat(leader.submit("1", FORGET)).isCompleted();
    assertThat(leader.submit("1", FORGET)).isCompleted();
    assertThat(leader.executed).isEqualTo(1);
    time.runFor(RecentResults.RETENTION);
    assertThat(leader.submit("1", FORGET)).isCompleted();
    assertThat(leader.executed).isEqualTo(2);
  }

  @Test
  void aCommandThatTimedOutCanBeSentAgain() {
    leader.outcome = new CompletableFuture<>();
    assertThat(leader.submit("1", FORGET)).isNotDone();
    time.runFor(Duration.ofSeconds(5));
    leader.loop.enter(() -> leader.outcome.complete(DONE));
    assertThat(leader.submit("1", FORGET)).isCompletedWithValue(DONE);
  }

  @Test
  void aStoppedForwarderReceivesNothing() {
    other.loop.enter(other.forwarder::stop);
    assertThat(other.receivers).isEmpty();
  }
}
