package io.ringdaemon.table;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.election.Leadership;
import io.ringdaemon.election.Majority;
import io.ringdaemon.election.Obstacle;
import io.ringdaemon.kv.FailingStore;
import io.ringdaemon.kv.InMemoryKvStore;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.RingDesc;
import io.ringdaemon.node.Courier;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.ring.Health;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.ring.RingOptions;
import io.ringdaemon.time.PeriodicTask;
import io.ringdaemon.time.VirtualTime;
import io.ringdaemon.token.Tokens;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Nodes with a {@link LeaderTable} each, and no gossip. A test decides who leads, and which
 * messages arrive.
 */
abstract class GossipedTables extends SharedTableContract {
  final List<Node> nodes = new ArrayList<>();

  /** Nodes that the others take for dead. */
  final Set<Integer> down = new HashSet<>();

  /** Nodes that get no messages. */
  final Set<Integer> deaf = new HashSet<>();

  /** The most bytes that were ever under way from one node to another. */
  int maxUnderWay;

  /** Nodes that aren't in the list of voters. */
  final Set<Integer> nonVoters = new HashSet<>();

  Optional<Majority.Transfer> transfer = Optional.empty();

  /** False for a {@link Majority} that was written before it had {@code size()}. */
  boolean sizeKnown = true;

  long sentBytes;
  Duration latency = Duration.ofMillis(2);
  int leader = -1;
  private final boolean vote;
  private long epoch;

  GossipedTables(int count, boolean vote) {
    this.vote = vote;
    for (int i = 0; i < count; i++) {
      nodes.add(new Node(i, 1, Optional.empty()));
    }
  }

  @Override
  Writer writer(int node) {
    leader = node;
    epoch++;
    return new Writer(nodes.get(node).loop, nodes.get(node).table);
  }

  @Override
  void delayStoring(Duration duration) {
    deaf.add(leader);
    time.after(duration, deaf::clear);
  }

  @Override
  void failStore(int node, boolean fails) {
    nodes.get(node).store.fails = fails;
  }

  @Test
  void onlyTheLeaderAppliesRules() {
    Writer deposed = writer(0);
    done(writer(1).apply(READ));
    assertThat(deposed.apply(add(1)).join().effect()).isEmpty();
  }

  /** Adds 100 entries with about 1.5 MiB. */
  SharedTable.Rule<RingDesc, Integer> fill() {
    Tokens tokens = Tokens.ofInts(IntStream.range(0, 3_000).map(i -> (1 << 30) + i));
    RingDesc added =
        RingDesc.of(
            IntStream.range(0, 100)
                .mapToObj(i -> InstanceDesc.of("large-" + i, "host:80", "").withTokens(tokens))
                .map(it -> it.withTimestamp(time.now().getEpochSecond(), 1))
                .toList());
    return state -> {
      RingDesc table = state.table().merge(added).value();
      return new SharedTable.Outcome<>(table.entries().size(), table, added, Map.of());
    };
  }

  void onSent(int from, int to, byte[] message) {}

  void onWritten(int node, TableDisk.Copy<RingDesc> copy) {}

  /** A crash and a start. */
  void restart(int node) {
    Node old = nodes.get(node);
    old.loop.kill();
    nodes.set(node, new Node(node, old.self.life() + 1, old.onDisk));
  }

  private Ring ring() {
    List<Instance> instances = new ArrayList<>();
    for (Node node : nodes) {
      InstanceDesc desc =
          InstanceDesc.of(node.self.name(), "host:80", "")
              .withOrigin(new InstanceDesc.Origin(node.self, ""));
      boolean dead = down.contains(node.number);
      var reason = Optional.of(Health.Reason.DEAD).filter(any -> dead);
      var health = new Health(!dead, reason, time.now(), "");
      if (node.registered) {
        instances.add(new Instance(desc, desc.tokens(), health, Instant.EPOCH, false));
      }
    }
    var options = new RingOptions("test", 3, false, Duration.ofMinutes(1));
    return Ring.of(options, "0", time.now(), instances);
  }

  final class Node extends NoDisk<RingDesc> implements Courier {
    final VirtualTime.Node loop = time.node();
    final FailingStore store = new FailingStore(new InMemoryKvStore(loop.world()));
    boolean registered = true;
    Optional<Copy<RingDesc>> onDisk;
    Duration writeTime = Duration.ofMillis(1);
    boolean diskFull;
    int writes;
    private final Map<Integer, Integer> underWay = new HashMap<>(); // bytes, by receiver
    private final int number;
    final NodeLife self;
    Majority.Table voted;
    private SharedTable<RingDesc> table;
    private final Map<String, Receiver> receivers = new HashMap<>();
    Receiver receiver; // of the table's own topic

    private Node(int number, long life, Optional<Copy<RingDesc>> onDisk) {
      super(RingDesc.EMPTY);
      this.onDisk = onDisk;
      this.number = number;
      this.self = new NodeLife("" + number, life);
      loop.enter(this::start);
    }

    private void start() {
      Optional<Majority> voters = vote ? Optional.of(new AllVote(this)) : Optional.empty();
      var context =
          new SharedTable.Context(
              loop.world(),
              new TableStore.Gossiped(store, this),
              self,
              () -> ring(),
              this::leadership,
              voters);
      table = SharedTable.open(context, "test", KEY, this, () -> {});
      PeriodicTask.start(loop.world(), Duration.ofMillis(100), 0, table::tick);
    }

    private Optional<Leadership> leadership() {
      return Optional.of(
          new Leadership(
              Optional.of(new Leadership.Leader("" + leader, "", epoch)),
              epoch,
              Instant.EPOCH,
              Leadership.Rules.DEFAULTS,
              Optional.empty(),
              self.name(),
              nanos -> true,
              Optional.empty()));
    }

    @Override
    public void send(NodeLife to, String topic, byte[] message) {
      Node other = nodes.get(Integer.parseInt(to.name()));
      if (other.self.equals(to) && !deaf.contains(other.number)) {
        onSent(number, other.number, message);
        sentBytes += message.length;
        maxUnderWay =
            Math.max(maxUnderWay, underWay.merge(other.number, message.length, Integer::sum));
        time.after(latency, () -> underWay.merge(other.number, -message.length, Integer::sum));
        other.loop.after(latency, () -> other.receivers.get(topic).received(self, message));
      }
    }

    @Override
    public void receive(String topic, Receiver next) {
      receivers.put(topic, next);
      receiver = receivers.get(Courier.topic("test", KEY.name()));
    }

    @Override
    public void stopReceiving(String topic) {}

    @Override
    public Optional<Copy<RingDesc>> atStart() {
      return onDisk;
    }

    @Override
    public void save(Copy<RingDesc> copy) {
      var _ = flush(copy);
    }

    @Override
    public CompletionStage<Void> flush(Copy<RingDesc> copy) {
      writes++;
      if (diskFull) {
        return CompletableFuture.failedFuture(new IOException("disk full"));
      }
      CompletableFuture<Void> written = new CompletableFuture<>();
      loop.after(writeTime, () -> written.complete(null));
      return written.thenRun(() -> {
        onDisk = Optional.of(copy);
        onWritten(number, copy);
      });
    }
  }

  /** Tables only ask who the voters are. */
  private final class AllVote implements Majority {
    private final Node node;

    AllVote(Node node) {
      this.node = node;
    }

    @Override
    public int size() {
      return sizeKnown ? nodes.size() - nonVoters.size() : Majority.super.size();
    }

    @Override
    public int needed() {
      return (nodes.size() - nonVoters.size()) / 2 + 1;
    }

    @Override
    public List<NodeLife> voters() {
      return nodes.stream()
          .filter(it -> !down.contains(it.number) && !nonVoters.contains(it.number))
          .map(it -> it.self)
          .toList();
    }

    @Override
    public Optional<Transfer> transfer() {
      return transfer;
    }

    @Override
    public void attach(Table table) {
      node.voted = table;
    }

    @Override
    public void exceed(long least) {
      throw new UnsupportedOperationException();
    }

    @Override
    public long epoch() {
      throw new UnsupportedOperationException();
    }

    @Override
    public boolean follows(long earlier) {
      throw new UnsupportedOperationException();
    }

    @Override
    public long list() {
      throw new UnsupportedOperationException();
    }

    @Override
    public List<String> problems() {
      throw new UnsupportedOperationException();
    }

    @Override
    public Optional<Obstacle> obstacle() {
      throw new UnsupportedOperationException();
    }

    @Override
    public void stop() {
      throw new UnsupportedOperationException();
    }

    @Override
    public CompletionStage<Void> acquire(Runnable onLost) {
      throw new UnsupportedOperationException();
    }

    @Override
    public CompletionStage<Void> release() {
      throw new UnsupportedOperationException();
    }

    @Override
    public long heldUntil() {
      throw new UnsupportedOperationException();
    }
  }
}
