package io.ringdaemon.kv;

import io.ringdaemon.node.NodeLife;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/**
 * A key-value store whose keys can be watched. Stages complete and watchers run on the loop.
 *
 * <p><b>Threading:</b> confined to the loop.
 */
public interface KvStore {
  /** The value as known here, tombstones included; the codec's empty value if there is none. */
  <V extends Mergeable<V>> V get(Key<V> key);

  /**
   * Reads the value, including everything that was written before the call. In gossip this is the
   * value known here. Fails if the store doesn't answer.
   */
  default <V extends Mergeable<V>> CompletionStage<V> latest(Key<V> key) {
    return CompletableFuture.completedFuture(get(key));
  }

  /**
   * Replaces the value by the result of {@code update}; an equal result isn't written. {@code
   * update} is called again if another node wrote first, so it must be pure. Notifies watchers,
   * then completes with the value known here, or fails with the store's error. A change that is
   * cancelled before it was sent isn't written.
   */
  <V extends Mergeable<V>> CompletionStage<V> cas(Key<V> key, UnaryOperator<V> update);

  /**
   * Merges entries that another node has written. In gossip they aren't passed on if that node
   * reaches all others by itself. Otherwise like {@link #cas}.
   */
  default <V extends Mergeable<V>> CompletionStage<V> accept(Key<V> key, V entries) {
    return cas(key, held -> held.merge(entries).value());
  }

  /** Notes that these nodes were sent the entries as they are now, so that gossip skips them. */
  default <V extends Mergeable<V>> void sentTo(Key<V> key, V entries, Collection<NodeLife> nodes) {}

  /**
   * Deletes the key and its value on all nodes. A node that still uses the key writes it again. The
   * deletion is remembered as long as a tombstone, so that a peer that missed it can't restore the
   * key. Completes when the key is deleted here, or doesn't exist. Fails with {@link
   * UnsupportedOperationException} if the store can't delete.
   */
  default CompletionStage<Void> delete(Key<?> key) {
    return CompletableFuture.failedFuture(
        new UnsupportedOperationException("this store does not delete keys"));
  }

  /**
   * Names of the keys that have a value and begin with {@code prefix}, sorted. Fails with {@link
   * UnsupportedOperationException} if the store can't list keys.
   */
  default CompletionStage<List<String>> list(String prefix) {
    return CompletableFuture.failedFuture(
        new UnsupportedOperationException("this store does not list keys"));
  }

  /**
   * Calls {@code watcher} with the value now and after each change. Changes in quick succession may
   * be reported as one; the last is always reported.
   */
  <V extends Mergeable<V>> Watch watch(Key<V> key, Consumer<V> watcher);

  /**
   * Completes when this store has received its first data: in gossip the values of a peer, in etcd
   * and Consul an answer. In memory it completes at once.
   */
  CompletionStage<Void> firstContact();

  /**
   * Why {@link #firstContact} is still to come, although there are peers that have values. Empty
   * after it, and for a node that is alone.
   */
  default Optional<String> awaitedValues() {
    return Optional.empty();
  }

  /**
   * Marks an entry that this node writes before {@link #firstContact} as provisional. In gossip it
   * would replace an earlier entry that peers have. So when the store finds such peers, it calls
   * {@code withdraw}, and if that returns true, drops the entry without a tombstone.
   */
  default void provisional(Key<?> key, String id, BooleanSupplier withdraw) {}

  /** Why the value at {@code key} may be out of date; empty if no problem is known. Any thread. */
  default Optional<StoreTrouble> trouble(String key) {
    return Optional.empty();
  }

  /**
   * What is wrong with this node's clock, compared with its peers; empty if no problem is known.
   * Any thread.
   */
  default Optional<String> clockTrouble() {
    return Optional.empty();
  }

  /** A leader record has this epoch. A store that compares clocks learns which time is in use. */
  default void onEpoch(long epoch) {}

  /**
   * Why this node may not belong to the cluster that shares these values, so that it must not lead;
   * empty if no problem is known.
   */
  default Optional<String> clusterTrouble() {
    return Optional.empty();
  }

  /** A watch that can be ended. */
  interface Watch {
    void cancel();
  }
}
