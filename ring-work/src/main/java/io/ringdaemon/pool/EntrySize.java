package io.ringdaemon.pool;

import io.ringdaemon.proto.PoolWorker;
import java.util.Collection;
import java.util.List;

/** The size that a pool's entry can reach, as it counts towards the {@link PoolLimits}. */
final class EntrySize {
  /**
   * A list in an entry. This leaves room for {@link PoolLimits#MAX_WORKERS} with names of the usual
   * length.
   */
  private static final int MAX_INLINE_BYTES = 44 << 10;

  private static final int MAX_INLINE_ITEMS = 4_096;

  // The most that these take when encoded, whatever their values are.
  private static final int GRANT_BYTES = 8;
  private static final int WORKER_STATE_BYTES = 56;
  private static final int HEAD_BYTES = 2_248;

  private EntrySize() {}

  /** Whether a list can be kept in its pool's entry. */
  static boolean fitsInline(ItemList list) {
    return list.names().size() <= MAX_INLINE_ITEMS
        && !list.hasData()
        && listBytes(list.names()) <= MAX_INLINE_BYTES;
  }

  /** How many of the first items are "0", "1" and so on. Only that number is stored of them. */
  static int counted(List<String> items) {
    int count = 0;
    while (count < items.size() && items.get(count).equals(Integer.toString(count))) {
      count++;
    }
    return count;
  }

  /** The size of a list once all its items have workers. */
  private static int listBytes(List<String> items) {
    return items.size() * GRANT_BYTES
        + items.stream().skip(counted(items)).mapToInt(item -> PoolLimits.bytes(item) + 3).sum();
  }

  /**
   * The size that a pool's entry can reach without new items or workers, as long as nothing fails.
   */
  static int of(Items items, boolean large, Collection<PoolWorker> workers) {
    return HEAD_BYTES
        + (large ? items.size() * GRANT_BYTES : listBytes(items.all()))
        + workers.stream().mapToInt(EntrySize::ofWorker).sum();
  }

  /** Without its account, so that as many workers fit as in releases that stored none. */
  static int ofWorker(PoolWorker worker) {
    return WORKER_STATE_BYTES
        + PoolLimits.bytes(
            worker.getId() + worker.getIncarnation() + worker.getNode() + worker.getAddress())
        + PoolLimits.bytes(worker.getInstance())
        + 16; // tags and lengths
  }
}
