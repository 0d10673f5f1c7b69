package io.ringdaemon.kv;

import io.ringdaemon.time.VirtualTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/**
 * Values that several nodes in virtual time share, as through etcd: a write takes a few
 * milliseconds, and everybody is told of each new value.
 */
public final class SharedStore {
  private Duration way = Duration.ofMillis(2);

  /** What each node reports for every key. */
  public Optional<StoreTrouble> trouble = Optional.empty();

  private record Watcher(VirtualTime.Node node, Consumer<Object> told) {}

  private final VirtualTime time;
  private final Map<String, Object> values = new TreeMap<>();
  private final Map<String, List<Watcher>> watchers = new TreeMap<>();

  /** How many watches of a node are not cancelled. */
  public long watches(VirtualTime.Node node) {
    return watchers.values().stream()
        .flatMap(List::stream)
        .filter(watcher -> watcher.node == node)
        .count();
  }

  public SharedStore(VirtualTime time) {
    this.time = time;
  }

  /** How long requests take to the store from now on, and answers from it. */
  public void way(Duration duration) {
    way = duration;
  }

  @SuppressWarnings("unchecked") // a key's name and codec belong together
  private <V extends Mergeable<V>> V value(Key<V> key) {
    return (V) values.computeIfAbsent(key.name(), name -> key.codec().empty());
  }

  private <V extends Mergeable<V>> void change(Key<V> key, UnaryOperator<V> update) {
    V before = value(key);
    Optional<V> change = before.changeTo(update.apply(before), time.now());
    if (change.isPresent()) {
      V now = before.merge(change.get()).value();
      values.put(key.name(), now);
      for (Watcher watcher : watchers.getOrDefault(key.name(), List.of())) {
        watcher.node.execute(() -> watcher.told.accept(now));
      }
    }
  }

  /** The store as that node reaches it. */
  public KvStore from(VirtualTime.Node node) {
    return new KvStore() {
      @Override
      public <V extends Mergeable<V>> V get(Key<V> key) {
        return value(key);
      }

      @Override
      public <V extends Mergeable<V>> CompletionStage<V> cas(Key<V> key, UnaryOperator<V> update) {
        CompletableFuture<V> done = new CompletableFuture<>();
        time.after(
            way,
            () -> {
              try {
                change(key, update);
                V now = value(key);
                node.after(way, () -> done.complete(now));
              } catch (RuntimeException refused) {
                node.after(way, () -> done.completeExceptionally(refused));
              }
            });
        return done;
      }

      @Override
      @SuppressWarnings("unchecked")
      public <V extends Mergeable<V>> Watch watch(Key<V> key, Consumer<V> watcher) {
        Watcher added = new Watcher(node, told -> watcher.accept((V) told));
        watchers.computeIfAbsent(key.name(), name -> new ArrayList<>()).add(added);
        V now = value(key);
        node.execute(() -> watcher.accept(now));
        return () -> watchers.get(key.name()).remove(added);
      }

      @Override
      public Optional<StoreTrouble> trouble(String key) {
        return trouble;
      }

      @Override
      public CompletionStage<Void> firstContact() {
        return CompletableFuture.completedFuture(null);
      }
    };
  }
}
