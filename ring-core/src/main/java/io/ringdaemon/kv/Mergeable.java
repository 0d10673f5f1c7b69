package io.ringdaemon.kv;

import io.ringdaemon.node.NodeLife;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A value that replicas can change independently and merge later. Immutable: methods return new
 * values and change neither input.
 *
 * <p><b>Laws</b> (tested by {@code MergeLaws}): merging is idempotent, commutative and associative.
 */
public interface Mergeable<V extends Mergeable<V>> {
  /**
   * Merges {@code other} into this. The returned change is what a peer with this value must
   * receive.
   */
  Merged<V> merge(V other);

  /**
   * Merges a value that was received at {@code now}. A timestamp beyond {@link DateLimit} counts as
   * the oldest, so that any other entry replaces it. Received entries with such a timestamp are
   * refused, except those of instances of other programs, because there is no better data about
   * them.
   */
  Checked<V> merge(V other, Instant now);

  /**
   * Replaces timestamps beyond {@link DateLimit} by {@code now}, or drops the data if its timestamp
   * can't be replaced. Such timestamps remain after the clocks of all nodes were wrong.
   */
  V corrected(Instant now);

  /**
   * The difference between this and {@code updated}, the result of a local write: added and changed
   * entries, and a tombstone for each removed one. Empty if there is no difference. Timestamps
   * beyond {@link DateLimit} are corrected, because peers would refuse them.
   */
  Optional<V> changeTo(V updated, Instant now);

  /**
   * Drops tombstones older than {@code before}, and then the oldest ones until at most {@code
   * limit} remain.
   */
  Purged<V> withoutTombstones(Instant before, int limit);

  /**
   * Splits this into values that take at most about {@code maxBytes} each when encoded. Merging
   * them restores this.
   */
  List<Piece<V>> pieces(int maxBytes);

  /** A value with only the named entries, including tombstones. */
  V only(List<String> ids);

  /**
   * The named entries, each as a tombstone with this timestamp. Types of values without tombstones
   * return the entries unchanged.
   */
  default V removed(List<String> ids, long timestamp) {
    return only(ids);
  }

  /** Names of the entries that other programs may have written, without tombstones. */
  default List<String> writtenByOthers() {
    return List.of();
  }

  /** The entries that announce a restart, and the process that each names. */
  default Map<String, NodeLife> restarts() {
    return Map.of();
  }

  /** The value that remains when the key is deleted. */
  V afterDeletion();

  /** Whether deleting the key wouldn't change this value. */
  default boolean isDeleted() {
    return equals(afterDeletion());
  }

  /** Names of all entries, including tombstones, sorted. */
  List<String> content();

  /**
   * Passes each entry to {@code reader}, including tombstones, sorted by name. Replicas use this to
   * compare their values. The names are those of {@link #content}.
   */
  void eachEntry(EntryReader reader);

  /** How many entries are tombstones. */
  int tombstones();

  /** Approximate memory in bytes, including data derived from this value for look-ups. */
  long memory();

  /** Receives the entries of a value. */
  interface EntryReader {
    /**
     * Receives an entry. Two entries with the same id and hash are considered equal.
     *
     * @param timestamp if two entries differ, the later timestamp wins; if timestamps are equal,
     *     merging decides
     */
    void entry(String id, long timestamp, long hash);
  }

  /** A merged value, and what changed; empty if nothing did. */
  record Merged<V>(V value, Optional<V> change) {}

  /** A merged value, and the names of entries that were refused because of their timestamps. */
  record Checked<V>(Merged<V> merged, List<String> refused) {}

  /**
   * A value after tombstones were dropped: {@code expired} because of their age, {@code pushedOut}
   * because of the limit.
   */
  record Purged<V>(V value, int expired, int pushedOut) {}

  /** A part of a value, and its approximate size when encoded. */
  record Piece<V>(V value, int bytes) {}
}
