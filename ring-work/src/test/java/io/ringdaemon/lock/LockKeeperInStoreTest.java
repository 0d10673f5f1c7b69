package io.ringdaemon.lock;

import static io.ringdaemon.lock.LockNodes.KEY;
import static io.ringdaemon.lock.LockNodes.createAt;
import static io.ringdaemon.lock.LockNodes.createSession;
import static io.ringdaemon.lock.LockNodes.operation;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.command.Request;
import io.ringdaemon.command.Result;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.kv.Mergeable;
import io.ringdaemon.kv.StoreTrouble;
import io.ringdaemon.lock.Operation.Verb;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.ring.Health;
import io.ringdaemon.ring.Health.Reason;
import io.ringdaemon.table.NoDisk;
import io.ringdaemon.table.TableStore;
import io.ringdaemon.table.internal.ValueStore;
import io.ringdaemon.time.VirtualTime;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

/** Locks in etcd or Consul, where each node renews and ends sessions by itself. */
class LockKeeperInStoreTest {
  private static final Duration TTL = Duration.ofSeconds(10);

  private final VirtualTime time = new VirtualTime(1);
  private LockTable stored = LockTable.EMPTY;
  private final Map<String, Health> health = new TreeMap<>();
  private final List<Node> nodes = new ArrayList<>();
  private final Node a = new Node();
  private final Node b = new Node();

  /** A node that sees changes of others after a while. Its own view may be outdated until then. */
  private final class Node implements KvStore {
    private final VirtualTime.Node loop = time.node();
    private final LockKeeper keeper;
    private Duration delay = Duration.ofMillis(5);
    private boolean cutOff;
    private LockTable seen = stored;

    private Node() {
      nodes.add(this);
      CompletableFuture<LockKeeper> started = new CompletableFuture<>();
      NodeLife self = new NodeLife("node-" + nodes.size(), 1);
      loop.enter(() ->
          started.complete(
              new LockKeeper(
                  new LockContext(
                      loop.world(),
                      new TableStore.Values(this, ValueStore.IN_MEMORY),
                      KEY,
                      self,
                      1 << 20,
                      new NoDisk<>(LockTable.EMPTY),
                      SavedLocks.NONE,
                      Optional.empty()),
                  () -> LockNodes.ring(health, time.now()),
                  Optional::empty)));
      keeper = started.join();
    }

    private LockResult done(LockCommand command) {
      CompletableFuture<Result<LockResult>> answer = new CompletableFuture<>();
      Request<LockCommand> request = new Request<>("id", command, 0, List.of(), "");
      loop.enter(() -> keeper.execute(request).thenAccept(answer::complete));
      return answer.join().effect().orElseThrow();
    }

    @Override
    @SuppressWarnings("unchecked") // one key, one type
    public <V extends Mergeable<V>> V get(Key<V> key) {
      return (V) seen;
    }

    @Override
    public <V extends Mergeable<V>> CompletionStage<V> latest(Key<V> key) {
      seen = stored;
      return CompletableFuture.completedFuture(get(key));
    }

    /** A change is refused if it is based on an outdated value, and made again with the latest. */
    @Override
    @SuppressWarnings("unchecked")
    public <V extends Mergeable<V>> CompletionStage<V> cas(Key<V> key, UnaryOperator<V> update) {
      if (cutOff) {
        return CompletableFuture.failedFuture(new IllegalStateException("no answer"));
      }
      if (!update.apply((V) seen).equals(seen)) {
        stored = (LockTable) update.apply((V) stored);
        seen = stored;
        nodes.forEach(node -> time.after(node.delay, node::see));
      }
      return CompletableFuture.completedFuture((V) seen);
    }

    private void see() {
      seen = cutOff ? seen : stored;
    }

    @Override
    public <V extends Mergeable<V>> Watch watch(Key<V> key, Consumer<V> watcher) {
      return () -> {};
    }

    @Override
    public CompletionStage<Void> firstContact() {
      return CompletableFuture.completedFuture(null);
    }

    @Override
    public Optional<StoreTrouble> trouble(String key) {
      return cutOff
          ? Optional.of(new StoreTrouble("no answer", Instant.EPOCH, Optional.empty()))
          : Optional.empty();
    }
  }

  private void runFor(int seconds) {
    time.runFor(Duration.ofSeconds(seconds));
  }

  private boolean lives() {
    return stored.session("s").isPresent();
  }

  @Test
  void aSessionThatIsRenewedThroughAnotherNodeLives() {
    a.done(createSession("s", TTL));
    for (int i = 0; i < 10; i++) {
      runFor(5);
      b.done(new LockCommand.RenewSession("s"));
    }
    assertThat(lives()).isTrue();
    runFor(22);
    assertThat(lives()).isFalse();
  }

  /** The renewal is stored, but this node hasn't seen it when it wants to end the session. */
  @Test
  void aSessionIsNotEndedIfAnotherNodeHasJustRenewedIt() {
    runFor(11); // after a start, other nodes have time to appear
    a.done(createSession("s", TTL));
    a.done(createSession("other", TTL)); // ends, so that there is something to write
    runFor(18);
    a.delay = Duration.ofSeconds(4);
    b.done(new LockCommand.RenewSession("s"));
    runFor(5);
    assertThat(stored.session("other")).isEmpty();
    assertThat(lives()).isTrue();
  }

  @Test
  void sessionsOutliveAnOutageOfTheStore() {
    a.done(createSession("s", TTL));
    runFor(10);
    nodes.forEach(node -> node.cutOff = true);
    runFor(60);
    nodes.forEach(node -> node.cutOff = false);
    runFor(5);
    b.done(new LockCommand.RenewSession("s"));
    runFor(10);
    assertThat(lives()).isTrue();

    runFor(20);
    assertThat(lives()).as("without further renewals").isFalse();
  }

  @Test
  void sessionsOutliveAPauseOfANode() {
    a.done(createSession("s", TTL));
    runFor(10);
    a.loop.freeze(Duration.ofSeconds(60));
    for (int i = 0; i < 12; i++) {
      b.done(new LockCommand.RenewSession("s"));
      runFor(5);
    }
    runFor(5);
    assertThat(lives()).isTrue();
  }

  /** After a pause, all others look dead until their next heartbeats have been read. */
  @Test
  void sessionsOfNodesThatLookDeadAfterAPauseAreKept() {
    Health well = new Health(true, Optional.empty(), Instant.EPOCH, "");
    for (String name : List.of("node-1", "node-2", "client")) {
      health.put(name, well);
    }
    a.done(createAt("s", "client"));
    runFor(15);
    a.loop.freeze(Duration.ofSeconds(60));
    b.loop.freeze(Duration.ofSeconds(60));
    runFor(59);
    health.put("client", new Health(false, Optional.of(Reason.HEARTBEAT), Instant.EPOCH, ""));
    runFor(5);
    health.put("client", well);
    runFor(30);
    assertThat(lives()).isTrue();
  }

  @Test
  void aCommandThatFailsInAnOutdatedViewIsRepeatedWithTheLatest() {
    runFor(1);
    b.delay = Duration.ofSeconds(5);
    a.done(createSession("s", TTL));
    assertThat(b.done(operation(Verb.LOCK, "s")).failures()).isEmpty();
  }
}
