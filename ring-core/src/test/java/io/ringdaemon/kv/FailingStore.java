package io.ringdaemon.kv;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/** A store that refuses writes while a test wants that, and counts its watches. */
public final class FailingStore implements KvStore {
  private final KvStore store;

  /** Whether it refuses what is written. */
  public boolean fails;

  /** How many watches aren't cancelled. */
  public int watches;

  /** Whether it never hears from another node. */
  public boolean alone;

  public FailingStore(KvStore store) {
    this.store = store;
  }

  @Override
  public <V extends Mergeable<V>> V get(Key<V> key) {
    return store.get(key);
  }

  @Override
  public <V extends Mergeable<V>> CompletionStage<V> cas(Key<V> key, UnaryOperator<V> update) {
    return fails
        ? CompletableFuture.failedFuture(new IllegalStateException("the store is down"))
        : store.cas(key, update);
  }

  @Override
  public <V extends Mergeable<V>> Watch watch(Key<V> key, Consumer<V> watcher) {
    watches++;
    Watch watch = store.watch(key, watcher);
    return () -> {
      watches--;
      watch.cancel();
    };
  }

  @Override
  public CompletionStage<Void> firstContact() {
    return alone ? new CompletableFuture<>() : store.firstContact();
  }
}
