package io.ringdaemon.lock.internal;

import io.ringdaemon.kv.EntryMap;
import io.ringdaemon.kv.Totals;

/**
 * A whole table as one entry, so that a later revision replaces all of an earlier one. If its
 * entries were merged one by one, a change that a deposed leader never committed could take effect
 * later, or only in part, and a deleted key could return. Immutable.
 *
 * @param epoch of the leader that wrote it
 * @param number grows within an epoch
 * @param strong false if locks are advisory; then the table is empty
 */
public record Revision<V extends EntryMap<?, V>>(
    long epoch, long number, boolean strong, V table, ExecutedIds executed)
    implements EntryMap.Entry<Revision<V>> {
  @Override
  public String id() {
    return "locks";
  }

  /** No clock decides between revisions. */
  @Override
  public long timestamp() {
    return 1;
  }

  @Override
  public boolean isTombstone() {
    return false;
  }

  @Override
  public Revision<V> tombstone(long timestamp) {
    throw new UnsupportedOperationException("a revision is only replaced");
  }

  @Override
  public Revision<V> join(Revision<V> other, long latest) {
    return other.epoch > epoch || (other.epoch == epoch && other.number > number) ? other : this;
  }

  @Override
  public Revision<V> corrected(long latest, long timestamp) {
    return this;
  }

  @Override
  public long hash() {
    return epoch << 32 ^ number;
  }

  /** No leader uses a number twice, so the content needn't be compared. */
  @Override
  public boolean equals(Object other) {
    return other instanceof Revision<?> it && epoch == it.epoch && number == it.number;
  }

  @Override
  public int hashCode() {
    return Long.hashCode(hash());
  }

  @Override
  public int size() {
    Totals sum = table.totals();
    return Math.toIntExact(32 + 8L * executed.size() + sum.bytes() + sum.tombstoneBytes());
  }

  @Override
  public int memory() {
    return Math.toIntExact(table.memory() + 32L * executed.size());
  }
}
