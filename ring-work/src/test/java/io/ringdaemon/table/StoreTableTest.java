package io.ringdaemon.table;

import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.kv.Mergeable;
import io.ringdaemon.kv.SharedStore;
import io.ringdaemon.table.internal.ValueStore;
import io.ringdaemon.time.VirtualTime;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

class StoreTableTest extends SharedTableContract {
  private final SharedStore shared = new SharedStore(time);
  private final List<Node> nodes = List.of(new Node(), new Node(), new Node());

  /** Its watch is late: it knows only what it has read or written. */
  private final class Node implements KvStore {
    private final VirtualTime.Node loop = time.node();
    private final KvStore store = shared.from(loop);
    private Object seen = KEY.codec().empty();
    private boolean fails;

    @Override
    @SuppressWarnings("unchecked") // one key, one type
    public <V extends Mergeable<V>> V get(Key<V> key) {
      return (V) seen;
    }

    @Override
    public <V extends Mergeable<V>> CompletionStage<V> latest(Key<V> key) {
      return store.cas(key, held -> held).whenComplete((value, failure) -> seen = store.get(key));
    }

    @Override
    public <V extends Mergeable<V>> CompletionStage<V> cas(Key<V> key, UnaryOperator<V> update) {
      if (fails) {
        return CompletableFuture.failedFuture(new IllegalStateException("the store is down"));
      }
      return update.apply(get(key)).equals(seen)
          ? CompletableFuture.completedFuture(get(key))
          : store.cas(key, update).whenComplete((value, failure) -> seen = store.get(key));
    }

    @Override
    public <V extends Mergeable<V>> Watch watch(Key<V> key, Consumer<V> watcher) {
      return () -> {};
    }

    @Override
    public CompletionStage<Void> firstContact() {
      return store.firstContact();
    }
  }

  @Override
  Writer writer(int node) {
    var loop = nodes.get(node).loop;
    return new Writer(
        loop, new StoreTable<>(loop.world(), nodes.get(node), ValueStore.IN_MEMORY, KEY, () -> {}));
  }

  @Override
  void delayStoring(Duration duration) {
    shared.way(duration);
  }

  @Override
  void failStore(int node, boolean fails) {
    nodes.get(node).fails = fails;
  }
}
