package io.ringdaemon.lock;

import com.google.protobuf.ByteString;
import io.ringdaemon.command.Request;
import io.ringdaemon.command.Result;
import io.ringdaemon.election.Leadership;
import io.ringdaemon.kv.InMemoryKvStore;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.kv.Mergeable;
import io.ringdaemon.kv.ProtobufLimit;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.InstanceDesc.Origin;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.node.Courier;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.proto.LockMessage;
import io.ringdaemon.ring.Health;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.ring.RingOptions;
import io.ringdaemon.table.NoDisk;
import io.ringdaemon.table.TableStore;
import io.ringdaemon.time.VirtualTime;
import io.ringdaemon.token.Tokens;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * Nodes that keep the locks of a ring in virtual time. A test decides who leads, how healthy the
 * nodes look, and which messages arrive. Values spread only by {@link #gossip}.
 */
final class LockNodes {
  static final Key<LockTable> KEY = new Key<>("locks", LockTableCodec.INSTANCE);

  /** A message on its way. */
  record Sent(String from, String to, LockMessage message) {
    /** Whether it is a request for the whole table, or a changed entry. */
    boolean is(LockMessage.KindCase kind) {
      return kind == message.getKindCase();
    }
  }

  final VirtualTime time = new VirtualTime(1);
  final List<Sent> sent = new ArrayList<>();
  Predicate<Sent> arrives = message -> true;
  private final Map<String, Node> nodes = new TreeMap<>();
  private final Map<String, Health> health = new TreeMap<>();
  private String leader = "";
  private long epoch;

  /** Starts nodes with these names; the first one leads. */
  LockNodes(String... names) {
    for (String name : names) {
      health(name, Optional.empty());
    }
    lead(names[0]);
    for (String name : names) {
      nodes.put(name, new Node(name, SavedLocks.NONE));
      node(name).meetPeer();
    }
  }

  /** From now on this node leads, with a higher epoch. */
  void lead(String name) {
    leader = name;
    epoch++;
  }

  /** How all nodes see the instance of a node from now on. */
  void health(String name, Optional<Health.Reason> reason) {
    boolean healthy = reason.isEmpty() || reason.get() == Health.Reason.SUSPECTED;
    health.put(name, new Health(healthy, reason, time.now(), ""));
  }

  /** The node's instance is removed from the ring. */
  void forget(String name) {
    health.remove(name);
  }

  /** Replaces a node by one that has only what is on its disk, and has met no peer yet. */
  Node restart(String name, SavedLocks saved) {
    node(name).stop();
    nodes.put(name, new Node(name, saved));
    return node(name);
  }

  private record Uncontacted(KvStore store, CompletionStage<Void> firstContact) implements KvStore {
    @Override
    public <V extends Mergeable<V>> V get(Key<V> key) {
      return store.get(key);
    }

    @Override
    public <V extends Mergeable<V>> CompletionStage<V> cas(Key<V> key, UnaryOperator<V> update) {
      return store.cas(key, update);
    }

    @Override
    public <V extends Mergeable<V>> Watch watch(Key<V> key, Consumer<V> watcher) {
      return store.watch(key, watcher);
    }
  }

  Node node(String name) {
    return nodes.get(name);
  }

  /** Every node gets what the others have stored. */
  void gossip() {
    for (Node from : nodes.values()) {
      LockTable table = from.table();
      nodes.values().forEach(to -> to.merge(table));
    }
  }

  private Ring ring() {
    return ring(health, time.now());
  }

  /** A ring with an instance for each node, which has the node's name. */
  static Ring ring(Map<String, Health> byNode, Instant now) {
    List<Instance> instances = new ArrayList<>();
    byNode.forEach((name, seen) -> {
      InstanceDesc desc =
          InstanceDesc.of(name, name + ":80", "")
              .withState(InstanceState.ACTIVE)
              .withTokens(Tokens.of(name.charAt(0)))
              .withOrigin(new Origin(new NodeLife(name, 1), ""));
      instances.add(new Instance(desc, desc.tokens(), seen, Instant.EPOCH, false));
    });
    RingOptions options = new RingOptions("test", 3, false, Duration.ofMinutes(1));
    return Ring.of(options, "0", now, instances);
  }

  /** One node with its own copy of the table. */
  final class Node implements Courier {
    final VirtualTime.Node loop = time.node();
    final Map<String, Receiver> receivers = new HashMap<>();
    private final String name;
    private final InMemoryKvStore store = new InMemoryKvStore(loop.world());
    private final CompletableFuture<Void> contact = new CompletableFuture<>();
    private LockKeeper keeper;
    private int requests;

    private Node(String name, SavedLocks saved) {
      this.name = name;
      loop.enter(() ->
          keeper =
              new LockKeeper(
                  new LockContext(
                      loop.world(),
                      new TableStore.Gossiped(new Uncontacted(store, contact), this),
                      KEY,
                      new NodeLife(name, 1),
                      3 << 20,
                      new NoDisk<>(LockTable.EMPTY),
                      saved,
                      Optional.empty()),
                  LockNodes.this::ring,
                  this::leadership));
    }

    private Optional<Leadership> leadership() {
      return Optional.of(
          new Leadership(
              Optional.of(new Leadership.Leader(leader, "", epoch)),
              epoch,
              Instant.EPOCH,
              Leadership.Rules.DEFAULTS,
              Optional.empty(),
              name,
              nanos -> true,
              Optional.empty()));
    }

    void meetPeer() {
      loop.enter(() -> contact.complete(null));
    }

    boolean loaded() {
      return keeper.loaded().toCompletableFuture().isDone();
    }

    LockTable table() {
      return store.get(KEY);
    }

    void merge(LockTable table) {
      loop.enter(() -> store.cas(KEY, own -> own.merge(table).value()));
    }

    /** How long a session has left here. */
    Duration left(String session) {
      return Duration.ofMillis(keeper.millisLeft(session));
    }

    void stop() {
      loop.enter(keeper::stop);
    }

    /** Executes a command here, which only the leader does. */
    CompletableFuture<Result<LockResult>> execute(LockCommand command) {
      CompletableFuture<Result<LockResult>> answer = new CompletableFuture<>();
      Request<LockCommand> request = new Request<>(name + requests++, command, 0, List.of(), "");
      loop.enter(() -> keeper.execute(request).thenAccept(answer::complete));
      return answer;
    }

    /** The same, when the answer must come within a moment. */
    LockResult done(LockCommand command) {
      CompletableFuture<Result<LockResult>> answer = execute(command);
      time.runUntil(Duration.ofSeconds(1), answer::isDone);
      return answer.join().effect().orElseThrow();
    }

    @Override
    public void send(NodeLife to, String topic, byte[] bytes) {
      Sent message =
          new Sent(name, to.name(), ProtobufLimit.parse(bytes, LockMessage.getDefaultInstance()));
      sent.add(message);
      if (arrives.test(message)) {
        Node receiver = nodes.get(to.name());
        time.after(Duration.ofMillis(2), () -> receiver.received(name, topic, bytes));
      }
    }

    private void received(String from, String topic, byte[] bytes) {
      Receiver receiver = receivers.get(topic);
      if (receiver != null) {
        loop.enter(() -> receiver.received(new NodeLife(from, 1), bytes));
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

  /** A session that expires, and doesn't depend on a node. */
  static LockCommand createSession(String id, Duration ttl) {
    return new LockCommand.CreateSession(
        id, new Session("", "", Duration.ZERO, false, ttl, false, 0, 0));
  }

  /** A session that ends when its node fails. */
  static LockCommand createAt(String id, String node) {
    return new LockCommand.CreateSession(
        id, new Session("", node, Duration.ZERO, false, Duration.ZERO, true, 0, 0));
  }

  /** Acquires or releases the key "key". */
  static LockCommand.Transaction operation(Operation.Verb verb, String session) {
    return new LockCommand.Transaction(
        List.of(new Operation(verb, "key", ByteString.EMPTY, 0, 0, session)));
  }
}
