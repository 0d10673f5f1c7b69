package io.ringdaemon.collect;

import java.util.LinkedHashMap;
import java.util.Map;

/** A map that drops its first entry when it gets too large. Not thread-safe. */
public final class BoundedMap<K, V> extends LinkedHashMap<K, V> {
  private final int maxSize;

  private BoundedMap(int maxSize, boolean byAccess) {
    super(16, 0.75f, byAccess);
    this.maxSize = maxSize;
  }

  /** Drops the entry that was added first. */
  public static <K, V> Map<K, V> fifo(int maxSize) {
    return new BoundedMap<>(maxSize, false);
  }

  /** Drops the entry that was least recently used. */
  public static <K, V> Map<K, V> lru(int maxSize) {
    return new BoundedMap<>(maxSize, true);
  }

  @Override
  protected boolean removeEldestEntry(Map.Entry<K, V> eldest) {
    return size() > maxSize;
  }
}
