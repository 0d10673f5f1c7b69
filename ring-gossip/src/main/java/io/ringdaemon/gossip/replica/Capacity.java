package io.ringdaemon.gossip.replica;

import io.ringdaemon.kv.Mergeable;
import io.ringdaemon.kv.Quota;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.LongAdder;

/**
 * Decides which entries from peers are kept. Known entries are updated even if there is no room for
 * new ones. Changes made on this node are always kept.
 *
 * <p><b>Bounds:</b> {@code Codec.maxEntries} entries and {@link #MAX_TOMBSTONES} tombstones a key;
 * a memory limit for all keys together, which updates of known entries may exceed by half. Refused
 * entries are counted.
 */
final class Capacity {
  static final int MAX_TOMBSTONES = 10_000;

  private final long mostBytes;
  private final LongAdder refused = new LongAdder();

  Capacity(long mostBytes) {
    this.mostBytes = mostBytes;
  }

  /** The part of {@code arriving} that there is room for; {@code used} bytes are taken already. */
  <V extends Mergeable<V>> V admitted(Slot<V> slot, V arriving, long used) {
    if (used <= mostBytes
        && slot.value().content().size() + arriving.content().size() <= MAX_TOMBSTONES) {
      return arriving;
    }
    Set<String> held = new HashSet<>(slot.value().only(arriving.content()).content());
    List<String> kept = new ArrayList<>();
    if (used <= mostBytes + mostBytes / 2) {
      kept.addAll(held);
    }
    if (held.size() < arriving.content().size() && used <= mostBytes) {
      int tombstones = slot.value().tombstones();
      int maxTombstones = MAX_TOMBSTONES + tombstonesBetweenPurges(slot);
      int instances = slot.value().content().size() - tombstones;
      for (String id : arriving.content()) {
        if (held.contains(id)) {
          continue;
        }
        boolean tombstone = arriving.only(List.of(id)).tombstones() > 0;
        if (tombstone ? tombstones < maxTombstones : instances < slot.key.codec().maxEntries()) {
          kept.add(id);
          tombstones += tombstone ? 1 : 0;
          instances += tombstone ? 0 : 1;
        }
      }
    }
    int left = arriving.content().size() - kept.size();
    if (left == 0) {
      return arriving;
    }
    refused.add(left);
    V admitted = arriving.only(kept);
    // A slot that is marked as full requests no new instances, so tombstones must not mark it.
    if (left > arriving.tombstones() - admitted.tombstones()) {
      slot.refusedEntries();
    }
    return admitted;
  }

  /**
   * Where a purge lets the oldest tombstones expire, new ones must get in until then. Otherwise old
   * ones would last for months, or each comparison would fetch the refused ones again.
   */
  private static int tombstonesBetweenPurges(Slot<?> slot) {
    if (slot.quota() == Quota.APPLICATIONS) {
      return MAX_TOMBSTONES / 2;
    }
    return slot.hasLastingTombstones() ? MAX_TOMBSTONES / 10 : 0;
  }

  /** Entries refused since the start. Any thread. */
  long refused() {
    return refused.sum();
  }
}
