package io.ringdaemon.hatracker;

import io.ringdaemon.hatracker.HaTracker.Verdict;
import io.ringdaemon.kv.FailingStore;
import io.ringdaemon.kv.InMemoryKvStore;
import io.ringdaemon.kv.Key;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.node.Courier;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.time.VirtualTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/** Nodes with a store each, whose changes reach the others after a while. */
final class TestNodes {
  static final Duration TIMEOUT = Duration.ofSeconds(30);

  final VirtualTime time;
  final List<Node> nodes = new ArrayList<>();
  private final SplittableRandom chance;

  /** Nodes on different sides don't reach each other. */
  final Set<Node> cutOff = new HashSet<>();

  double loss;

  TestNodes(int count, long seed, HaTracker.Settings settings) {
    time = new VirtualTime(seed);
    chance = new SplittableRandom(seed);
    for (int i = 0; i < count; i++) {
      nodes.add(new Node("node-" + i, settings, count == 1));
    }
  }

  static HaTracker.Settings settings() {
    return new HaTracker.Settings(TIMEOUT, false, 100, 1 << 20);
  }

  /** Cuts a node off from the others; all notice that at once. */
  void cutOff(Node lost) {
    List<NodeLife> others = lost.others();
    cutOff.add(lost);
    for (Node node : nodes) {
      (node == lost ? others : List.of(lost.life))
          .forEach(peer -> node.enter(elections -> elections.lost(peer)));
    }
  }

  private void deliver(Node from, Node to, Runnable work) {
    if (cutOff.contains(from) == cutOff.contains(to) && chance.nextDouble() >= loss) {
      time.after(Duration.ofMillis(1 + chance.nextInt(20)), () -> to.loop.enter(work));
    }
  }

  static final Duration ALONE_AFTER = Duration.ofSeconds(2);

  final class Node implements Courier {
    final NodeLife life;
    final VirtualTime.Node loop = time.node();
    final HaTracker tracker;
    final List<HaTracker.Change> changes = new ArrayList<>();
    final FailingStore store = new FailingStore(new InMemoryKvStore(loop.world()));
    final Map<String, Receiver> receivers = new HashMap<>();
    private ReplicaElections elections;
    int messages;

    private Node(String name, HaTracker.Settings settings, boolean alone) {
      store.alone = alone;
      life = new NodeLife(name, 1);
      tracker = new HaTracker(settings);
      loop.enter(() -> {
        elections =
            new ReplicaElections(
                loop.world(),
                store,
                "ha-tracker/",
                tracker,
                new ReplicaElections.Peers(this, this::others, ALONE_AFTER),
                changes::addAll,
                Metrics.noop());
        for (int i = 0; i < ReplicaElections.KEYS; i++) {
          Key<ElectedReplicas> key = new Key<>("ha-tracker/" + i, ElectedReplicasCodec.INSTANCE);
          store.watch(key, value -> gossip(key, value));
        }
      });
    }

    private List<NodeLife> others() {
      return nodes.stream()
          .filter(node -> node != this && cutOff.contains(node) == cutOff.contains(this))
          .map(node -> node.life)
          .toList();
    }

    /** Sends the value to all, again and again until they have it. */
    private void gossip(Key<ElectedReplicas> key, ElectedReplicas value) {
      for (Node other : nodes) {
        if (other != this && !value.entries().isEmpty()) {
          deliver(this, other, () -> other.store.cas(key, own -> own.merge(value).value()));
        }
      }
    }

    /** What anti-entropy does now and then. */
    void exchangeAll() {
      for (int i = 0; i < ReplicaElections.KEYS; i++) {
        Key<ElectedReplicas> key = new Key<>("ha-tracker/" + i, ElectedReplicasCodec.INSTANCE);
        loop.enter(() -> gossip(key, store.get(key)));
      }
    }

    /** What all clusters take in the store. */
    long memory() {
      return IntStream.range(0, ReplicaElections.KEYS)
          .mapToObj(i -> new Key<>("ha-tracker/" + i, ElectedReplicasCodec.INSTANCE))
          .mapToLong(key -> store.get(key).memory())
          .sum();
    }

    @Override
    public void send(NodeLife to, String topic, byte[] message) {
      messages++;
      Node receiver = nodes.stream().filter(node -> node.life.equals(to)).findFirst().orElseThrow();
      deliver(this, receiver, () -> receiver.receive(life, topic, message));
    }

    private void receive(NodeLife from, String topic, byte[] message) {
      Optional.ofNullable(receivers.get(topic)).ifPresent(it -> it.received(from, message));
    }

    @Override
    public void receive(String topic, Receiver receiver) {
      receivers.put(topic, receiver);
    }

    @Override
    public void stopReceiving(String topic) {
      receivers.remove(topic);
    }

    Arrival arrival() {
      long now = time.now().toEpochMilli();
      return new Arrival(loop.nanoTime(), now, now);
    }

    /** Samples arrive, as at the proxy: if undecided, they wait for the election. */
    void samples(String cluster, String replica, Consumer<Verdict> verdict) {
      loop.enter(() -> {
        Verdict first = tracker.check("t", cluster, replica, arrival());
        if (first != Verdict.UNDECIDED) {
          verdict.accept(first);
          return;
        }
        elections
            .settle("t", cluster, replica, arrival())
            .thenRun(() -> verdict.accept(tracker.check("t", cluster, replica, arrival())));
      });
    }

    String elected(String cluster) {
      return tracker.elected("t", cluster).orElse("");
    }

    void enter(Consumer<ReplicaElections> work) {
      loop.enter(() -> work.accept(elections));
    }
  }
}
