package io.ringdaemon.gossip.mesh.scalecube;

import io.ringdaemon.collect.BoundedMap;
import java.time.Duration;
import java.util.Iterator;
import java.util.Map;

/** What was added in the last 10 s. <b>Bounds:</b> the newest 10,000. */
final class Recent<T> {
  private static final long WINDOW = Duration.ofSeconds(10).toNanos();
  private static final int MAX = 10_000;

  private final Map<T, Long> added = // oldest first
      BoundedMap.fifo(MAX);

  /** Whether it wasn't there yet. {@code now} is in nanoseconds. */
  boolean add(T thing, long now) {
    Iterator<Long> oldest = added.values().iterator();
    while (oldest.hasNext() && now - oldest.next() > WINDOW) {
      oldest.remove();
    }
    return added.putIfAbsent(thing, now) == null;
  }

  void remove(T thing) {
    added.remove(thing);
  }
}
