package io.ringdaemon.pool;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * Remembers the highest epoch that this node has seen for each item, and finds grants below it.
 *
 * <p>Without voters, both sides of a partition grant an item. When they merge, the side that
 * changed the pool last wins, although its grant may be the older one. A store that has seen the
 * other epoch would refuse that worker for ever. The nodes of the losing side notice this, and have
 * the leader make the grant anew.
 *
 * <p>Pure. <b>Bounds:</b> one number for each item of the table.
 */
final class HighestEpochs {
  private record Seen(Pool pool, Map<String, Long> highest, Map<String, Long> outdated) {}

  private Map<String, Seen> pools = Map.of();

  void see(PoolTable table) {
    Map<String, Seen> next = new HashMap<>();
    for (Pool pool : table.pools()) {
      Seen before = pools.getOrDefault(pool.name(), new Seen(pool, new HashMap<>(), Map.of()));
      next.put(
          pool.name(),
          pools.containsKey(pool.name()) && before.pool.isSameVersion(pool)
              ? before
              : compare(pool, before.highest));
    }
    pools = next;
  }

  private static Seen compare(Pool pool, Map<String, Long> highest) {
    highest.keySet().retainAll(Set.copyOf(pool.known().all()));
    Map<String, Long> outdated = new HashMap<>();
    pool.grants()
        .forEach((item, grant) -> {
          long epoch = highest.merge(item, grant.epoch(), Math::max);
          if (grant.epoch() < epoch && !grant.recalled()) {
            outdated.put(item, epoch);
          }
        });
    return new Seen(pool, highest, outdated);
  }

  /** By pool and item: the highest epoch of each item that is now held with a lower one. */
  Map<String, Map<String, Long>> outdated() {
    Map<String, Map<String, Long>> found = new HashMap<>();
    pools.forEach((name, seen) -> found.put(name, seen.outdated));
    found.values().removeIf(Map::isEmpty);
    return found;
  }
}
