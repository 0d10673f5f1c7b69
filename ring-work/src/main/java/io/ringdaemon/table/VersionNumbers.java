package io.ringdaemon.table;

import io.ringdaemon.collect.BoundedMap;
import java.util.Map;

/**
 * Numbers the versions of a table's entries, and never uses a number twice for one entry.
 *
 * <p>The stored version isn't enough for that. A leader that loses its term and resumes it with the
 * same epoch may have sent a version that was never committed, but still exists on another node. A
 * different change with the same or a lower number could later be replaced by that version.
 *
 * <p>Confined to the loop. <b>Bounds:</b> one number for each entry.
 */
public final class VersionNumbers {
  private final Map<String, Long> used;

  public VersionNumbers(int maxEntries) {
    this.used = BoundedMap.lru(maxEntries);
  }

  /**
   * The number for the next version of an entry. It is at least the time, so that without voters
   * the later of two changes wins.
   *
   * @param now Unix milliseconds
   */
  public long next(String id, long stored, long now) {
    long next = Math.max(Math.max(stored, used.getOrDefault(id, 0L)) + 1, now);
    used.put(id, next);
    return next;
  }
}
