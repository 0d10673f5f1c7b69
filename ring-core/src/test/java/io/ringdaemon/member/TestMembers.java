package io.ringdaemon.member;

import io.ringdaemon.election.EpochStore;
import io.ringdaemon.election.LeaderRecordCodec;
import io.ringdaemon.kv.FailingStore;
import io.ringdaemon.kv.InMemoryKvStore;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.Mergeable;
import io.ringdaemon.lifecycle.LifecyclerConfig;
import io.ringdaemon.lifecycle.TokenStore;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.model.RingCodec;
import io.ringdaemon.node.Courier;
import io.ringdaemon.node.Liveness;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.partition.PartitionRingCodec;
import io.ringdaemon.ring.AnnouncedHashes;
import io.ringdaemon.ring.RingOptions;
import io.ringdaemon.time.VirtualTime;
import io.ringdaemon.token.HashFunction;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiPredicate;
import java.util.function.Consumer;

/**
 * Members of a ring whose stores tell each other every change, as gossip does, with a partition
 * ring. Messages from node to node can be lost.
 */
final class TestMembers {
  final VirtualTime time = new VirtualTime(1);
  final Map<String, Node> nodes = new TreeMap<>();

  /** Which messages arrive, by the name of the sender and the topic. */
  BiPredicate<String, String> arrives = (from, topic) -> true;

  /** Prepares each node that is added, on its loop. */
  Consumer<Node> beforeStart = node -> {};

  TestMembers(String... names) {
    for (String name : names) {
      add(name, HashFunction.FNV1A, false);
    }
  }

  /** Starts a node whose ring and partition ring have this hash of keys. */
  Node add(String name, HashFunction keyHash, boolean observes) {
    Node node = new Node(name, keyHash, observes);
    nodes.put(name, node);
    return node;
  }

  Node leader() {
    time.runUntil(Duration.ofSeconds(20), () -> nodes.values().stream().anyMatch(Node::leads));
    time.runFor(Duration.ofSeconds(5));
    return nodes.values().stream().filter(Node::leads).findFirst().orElseThrow();
  }

  /** One node, with a store of its own. */
  final class Node implements Courier {
    final String name;

    /** Why others can't reach it. */
    Optional<String> unreachable = Optional.empty();

    List<NodeLife> savedPeers = List.of();
    Set<String> lost = Set.of(); // nodes that it takes for dead although they run
    final VirtualTime.Node loop = time.node();
    final Map<String, Receiver> receivers = new HashMap<>();
    RingMember member;
    PartitionMember partitions;
    private final InMemoryKvStore memory = new InMemoryKvStore(loop.world());
    final FailingStore store = new FailingStore(memory);

    private final Liveness liveness =
        new Liveness() {
          @Override
          public Report of(NodeLife node) {
            boolean dead = nodes.containsKey(node.name()) && nodes.get(node.name()).loop.dead();
            return new Report(
                dead || lost.contains(node.name()) ? State.DEAD : State.ALIVE, Instant.EPOCH);
          }

          @Override
          public List<NodeLife> savedPeers() {
            return savedPeers;
          }

          @Override
          public Optional<String> unreachable() {
            return unreachable;
          }
        };

    private Node(String name, HashFunction keyHash, boolean observes) {
      this.name = name;
      loop.enter(() -> start(keyHash, observes));
    }

    private void start(HashFunction keyHash, boolean observes) {
      NodeLife self = new NodeLife(name, 1);
      LifecyclerConfig lifecycle =
          new LifecyclerConfig(
              name,
              name + ":80",
              "",
              self,
              1,
              Duration.ofSeconds(1),
              Duration.ofSeconds(5),
              Duration.ZERO,
              true,
              AnnouncedHashes.announcement(
                  AnnouncedHashes.partitionComponent("partitions"), keyHash));
      member =
          new RingMember(
              new RingMember.Config(
                  new RingOptions("test", 3, false, Duration.ofMinutes(1)).withKeyHash(keyHash),
                  "ring",
                  name,
                  observes ? Optional.empty() : Optional.of(lifecycle),
                  Optional.of(RingMember.ElectionRules.DEFAULTS),
                  new AutoForget(true, Duration.ofMinutes(1), false, /* dryRun= */ true)),
              new RingMember.Context(
                  loop.world(),
                  store,
                  liveness,
                  TokenStore.none(),
                  new NoEpochs(),
                  (node, timeout) -> CompletableFuture.completedFuture(true),
                  this,
                  null,
                  Metrics.noop(),
                  event -> {}));
      partitions =
          new PartitionMember(
              loop.world(),
              "partitions",
              store,
              "partitions",
              keyHash,
              observes
                  ? Optional.empty()
                  : Optional.of(
                      new PartitionMember.Ownership(
                          name, List.of(1), 1, Duration.ZERO, Duration.ZERO, true)),
              member,
              this,
              Metrics.noop(),
              event -> {});
      share(new Key<>("ring", RingCodec.INSTANCE));
      share(new Key<>("ring/leader", LeaderRecordCodec.INSTANCE));
      share(new Key<>("partitions", PartitionRingCodec.INSTANCE));
      beforeStart.accept(this);
      member.start();
      partitions.start();
    }

    <V extends Mergeable<V>> void share(Key<V> key) {
      memory.watch(
          key,
          value ->
              nodes.values().stream()
                  .filter(node -> node != this)
                  .forEach(node -> time.after(Duration.ofMillis(5), () -> node.merge(key, value))));
    }

    private <V extends Mergeable<V>> void merge(Key<V> key, V value) {
      loop.enter(() -> memory.cas(key, own -> own.merge(value).value()));
    }

    /** Its process dies, and the others notice that. */
    void kill() {
      loop.kill();
      for (Node node : nodes.values()) {
        if (!node.loop.dead()) {
          node.loop.execute(() -> node.member.refresh(name));
        }
      }
    }

    boolean leads() {
      return !loop.dead() && member.leadership().orElseThrow().selfLeads(loop.nanoTime());
    }

    @Override
    public void send(NodeLife to, String topic, byte[] message) {
      Node receiver = nodes.get(to.name());
      if (arrives.test(name, topic)) {
        time.after(Duration.ofMillis(2), () -> receiver.received(name, topic, message));
      }
    }

    private void received(String from, String topic, byte[] message) {
      Receiver receiver = receivers.get(topic);
      if (receiver != null) {
        loop.enter(() -> receiver.received(new NodeLife(from, 1), message));
      }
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

  private static final class NoEpochs implements EpochStore {
    @Override
    public CompletionStage<OptionalLong> load() {
      return CompletableFuture.completedFuture(OptionalLong.empty());
    }

    @Override
    public CompletionStage<Void> save(long epoch) {
      return CompletableFuture.completedFuture(null);
    }
  }
}
