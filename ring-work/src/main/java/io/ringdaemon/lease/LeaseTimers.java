package io.ringdaemon.lease;

import io.ringdaemon.collect.BoundedMap;
import java.util.Map;

/**
 * Measures on one node how long leases haven't been renewed, and how long they have been marked
 * (see {@link Lease}). A lease has a key {@code K}. A timer starts anew whenever it is asked about
 * another version {@code V}, because that version may include a renewal that this node hasn't seen.
 *
 * <p>Pure; times are elapsed milliseconds. <b>Bounds:</b> a timer that is dropped for lack of room
 * starts anew. If that keeps happening, its lease never ends, so only holders may have timers.
 */
public final class LeaseTimers<K, V> {
  private record Since<V>(V version, long millis) {
    Since<V> orNewVersion(Since<V> next) {
      return version.equals(next.version) ? this : next;
    }
  }

  private final Map<K, Since<V>> renewals;
  private final Map<K, Since<V>> marks;

  public LeaseTimers(int maxLeases) {
    this.renewals = BoundedMap.lru(maxLeases);
    this.marks = BoundedMap.lru(maxLeases);
  }

  /** This node has become the leader. The last one may have just renewed any unmarked lease. */
  public void countAnew() {
    renewals.clear();
  }

  public void renewed(K key, V version, long now) {
    renewals.put(key, new Since<>(version, now));
  }

  /** The time since the last renewal, or since this node was first asked about this version. */
  public long sinceRenewal(K key, V version, long now) {
    return now - renewals.merge(key, new Since<>(version, now), Since::orNewVersion).millis;
  }

  /**
   * The time since this node was first asked about the mark that {@code version} stored. Every node
   * must ask regularly, because any of them may lead later.
   */
  public long sinceMark(K key, V version, long now) {
    return now - marks.merge(key, new Since<>(version, now), Since::orNewVersion).millis;
  }
}
