package io.ringdaemon.gossip.replica;

import io.ringdaemon.collect.BoundedMap;
import io.ringdaemon.gossip.replica.BroadcastQueue.Name;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The entries that changed last on this node. If two replicas differ, it is mostly because one of
 * these hasn't reached the other yet, so they are compared first. Confined to its replica.
 * <b>Bounds:</b> {@link #MAX}.
 */
final class RecentChanges {
  private static final int MAX = 16;
  private static final Duration MAX_AGE = Duration.ofSeconds(10);

  private final Map<Name, Instant> changed = BoundedMap.fifo(MAX);

  void add(String key, Collection<String> ids, Instant now) {
    for (String id : ids) {
      Name name = new Name(key, id);
      changed.remove(name);
      changed.put(name, now);
    }
  }

  /** Ids by key. If the clock was set, some ids may be missing or too old, which does no harm. */
  Map<String, List<String>> recent(Instant now) {
    Map<String, List<String>> byKey = new TreeMap<>();
    changed.forEach((name, at) -> {
      if (Duration.between(at, now).abs().compareTo(MAX_AGE) < 0) {
        byKey.computeIfAbsent(name.key(), key -> new ArrayList<>()).add(name.id());
      }
    });
    return byKey;
  }
}
