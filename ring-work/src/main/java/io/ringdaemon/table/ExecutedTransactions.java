package io.ringdaemon.table;

import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * The latest transactions that were executed, so that a new leader doesn't execute them again if
 * their clients never got the answer. Confined to the loop. <b>Bounds:</b> {@link #MAX}.
 */
final class ExecutedTransactions {
  static final int MAX = 10_000;

  private final TreeMap<Long, Long> idsByIndex = new TreeMap<>();
  private final Set<Long> ids = new HashSet<>();

  /**
   * Adds a transaction whose changes have this index. Id 0 is ignored, because it means that the
   * transaction has no id.
   */
  void add(long index, long id) {
    if (id == 0 || !ids.add(id)) {
      return;
    }
    Long other = idsByIndex.put(index, id); // two leaders used the same index
    if (other != null) {
      ids.remove(other);
    }
    if (idsByIndex.size() > MAX) {
      ids.remove(idsByIndex.pollFirstEntry().getValue());
    }
  }

  boolean contains(long id) {
    return ids.contains(id);
  }

  /** Ids by index. */
  Map<Long, Long> all() {
    return Map.copyOf(idsByIndex);
  }
}
