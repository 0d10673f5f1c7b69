package io.ringdaemon.feature.pairs;

import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * Remembers which values were seen for each key, until they haven't been seen for ten minutes.
 *
 * <p><b>Threading:</b> not safe. <b>Bounds:</b> {@link #MAX_VALUES}; further ones are ignored.
 */
final class Sightings<K, V> {
  private static final int MAX_VALUES = 10_000;

  /** Outlasts the longest scrape interval that Prometheus can query. */
  private static final Duration KEPT = Duration.ofMinutes(10);

  private record Times(long first, long last) {}

  private final Map<K, Map<V, Times>> seen = new HashMap<>();
  private int size;

  /** Returns for how long the value has been known. */
  Duration add(K key, V value, long now) {
    Times known = seen.getOrDefault(key, Map.of()).get(value);
    if (known != null || size < MAX_VALUES) {
      size += known == null ? 1 : 0;
      seen.computeIfAbsent(key, any -> new HashMap<>())
          .put(value, new Times(known == null ? now : known.first, now));
    }
    return known == null ? Duration.ZERO : Duration.ofNanos(now - known.first);
  }

  Set<V> of(K key) {
    return Collections.unmodifiableSet(seen.getOrDefault(key, Map.of()).keySet());
  }

  void forgetOld(long now) {
    seen.values().forEach(it -> it.values().removeIf(times -> now - times.last > KEPT.toNanos()));
    seen.values().removeIf(Map::isEmpty);
    size = seen.values().stream().mapToInt(Map::size).sum();
  }
}
