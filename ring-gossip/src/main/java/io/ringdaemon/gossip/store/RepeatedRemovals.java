package io.ringdaemon.gossip.store;

import io.ringdaemon.collect.BoundedMap;
import io.ringdaemon.kv.DateLimit;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.Mergeable;
import io.ringdaemon.kv.Quota;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Finds entries that this node removed and another program brings back. Such programs remember a
 * removal only for minutes, so one that didn't answer for longer still has the entry, and the
 * others accept it again. What others removed is left to them.
 *
 * <p>Confined to the loop. <b>Bounds:</b> {@link #MAX} removals; the oldest are dropped.
 */
final class RepeatedRemovals {
  private static final int MAX = 10_000;

  /** Other programs remember a removal for at least this long. */
  private static final Duration REMEMBERED = Duration.ofMinutes(2);

  /** A repeated removal is dated back, so that an entry written since then wins. */
  private static final Duration DATED_BACK = Duration.ofMinutes(1);

  private record Name(String key, String id) {}

  /** The timestamps of the removed entries. */
  private final Map<Name, Long> removed = BoundedMap.fifo(MAX);

  /**
   * Notes which entries a local change removed, and returns their ids. Tables and rings of
   * applications are left out: other programs don't have them, and their many removals would push
   * out the others.
   */
  <V extends Mergeable<V>> List<String> onLocalChange(Key<V> key, V before, V after) {
    List<String> ids = new ArrayList<>();
    if (key.codec().quota() == Quota.CLUSTER && after.tombstones() > before.tombstones()) {
      before.eachEntry((id, timestamp, hash) -> {
        if (isRemoved(after, id) && !isRemoved(before, id)) {
          removed.put(new Name(key.name(), id), timestamp);
          ids.add(id);
        }
      });
    }
    return ids;
  }

  /**
   * The entries of a received value that this node removed, and that weren't written since then.
   */
  <V extends Mergeable<V>> List<String> broughtBack(Key<V> key, V received, V held) {
    List<String> ids = new ArrayList<>();
    if (!removed.isEmpty()) {
      received.eachEntry((id, timestamp, hash) -> {
        Long last = removed.get(new Name(key.name(), id));
        if (last != null && timestamp <= last && !isRemoved(received, id) && isRemoved(held, id)) {
          ids.add(id);
        }
      });
    }
    return ids;
  }

  /** Those of the removed entries whose removal other programs may have forgotten. */
  static <V extends Mergeable<V>> List<String> outdated(V held, List<String> ids, Instant now) {
    return ids.stream().filter(id -> mayBeForgotten(timestamp(held, id), now)).toList();
  }

  /** Whether other programs may have forgotten a removal with this timestamp. */
  static boolean mayBeForgotten(long timestamp, Instant now) {
    return timestamp < now.minus(REMEMBERED).getEpochSecond();
  }

  /** When to date a removal that is repeated now. */
  static long date(Instant now) {
    return now.minus(DATED_BACK).getEpochSecond();
  }

  /** Those of the entries whose timestamp is more than a day ahead. */
  static <V extends Mergeable<V>> List<String> impossible(V value, List<String> ids, Instant now) {
    return ids.stream().filter(id -> timestamp(value, id) > DateLimit.seconds(now)).toList();
  }

  private static <V extends Mergeable<V>> boolean isRemoved(V value, String id) {
    return value.only(List.of(id)).tombstones() > 0;
  }

  private static <V extends Mergeable<V>> long timestamp(V value, String id) {
    long[] found = {0};
    value.only(List.of(id)).eachEntry((any, timestamp, hash) -> found[0] = timestamp);
    return found[0];
  }
}
