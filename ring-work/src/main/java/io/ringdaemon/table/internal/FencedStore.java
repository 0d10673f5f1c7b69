package io.ringdaemon.table.internal;

import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.kv.Mergeable;
import io.ringdaemon.kv.StoreTrouble;
import io.ringdaemon.kv.Watchers;
import io.ringdaemon.node.Liveness;
import io.ringdaemon.time.Loop;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * This node's copies of the tables that only a ring's leader changes in etcd or Consul. Each {@code
 * FencedTable} publishes its copy here, and nothing else can write to it.
 *
 * <p><b>Threading:</b> confined to the loop. <b>Bounds:</b> one copy for each table.
 */
public final class FencedStore implements KvStore {
  private final Loop loop;
  private final TableBackend backend;
  private final Liveness mesh;
  private final SealedValues values;
  private final Map<String, Slot<?>> slots = new HashMap<>();

  private final class Slot<V> {
    private final Watchers<V> watchers = new Watchers<>(loop);
    private V value;
    private Supplier<CompletionStage<?>> refresh = () -> CompletableFuture.completedFuture("");

    private Slot(V empty) {
      this.value = empty;
    }
  }

  /** {@code mesh} says which daemons can be asked for their copies. */
  public FencedStore(Loop loop, TableBackend backend, Liveness mesh, SealedValues values) {
    this.values = values;
    this.loop = loop;
    this.backend = backend;
    this.mesh = mesh;
  }

  public TableBackend backend() {
    return backend;
  }

  public Liveness mesh() {
    return mesh;
  }

  /** The plain values of the same etcd or Consul. */
  public SealedValues values() {
    return values;
  }

  /** Sets what {@link #latest} waits for. */
  public void refreshBy(Key<?> key, Supplier<CompletionStage<?>> refresh) {
    slot(key).refresh = refresh;
  }

  @Override
  public <V extends Mergeable<V>> CompletionStage<V> latest(Key<V> key) {
    return slot(key).refresh.get().thenApply(done -> get(key));
  }

  /** Replaces a copy, whether the new one is later or not. */
  public <V extends Mergeable<V>> void publish(Key<V> key, V copy) {
    Slot<V> slot = slot(key);
    slot.value = copy;
    slot.watchers.tell(copy);
  }

  @Override
  public <V extends Mergeable<V>> V get(Key<V> key) {
    return slot(key).value;
  }

  @Override
  public <V extends Mergeable<V>> CompletionStage<V> cas(Key<V> key, UnaryOperator<V> update) {
    return CompletableFuture.failedFuture(
        new UnsupportedOperationException("only the leader's transactions change " + key));
  }

  @Override
  public <V extends Mergeable<V>> Watch watch(Key<V> key, Consumer<V> watcher) {
    Slot<V> slot = slot(key);
    Watch watch = slot.watchers.add(watcher);
    watcher.accept(slot.value);
    return watch;
  }

  @Override
  public Optional<StoreTrouble> trouble(String key) {
    return values.trouble(key);
  }

  @Override
  public CompletionStage<Void> firstContact() {
    return CompletableFuture.completedFuture(null);
  }

  @SuppressWarnings("unchecked") // a key's name and codec belong together
  private <V extends Mergeable<V>> Slot<V> slot(Key<V> key) {
    return (Slot<V>) slots.computeIfAbsent(key.name(), name -> new Slot<>(key.codec().empty()));
  }
}
