package io.ringdaemon.gossip.replica;

import io.ringdaemon.kv.Mergeable;
import java.util.ArrayList;
import java.util.List;

/** Collects entries into messages of about {@link #BYTES} each. */
final class UpdateBatches {
  private static final int BYTES = 40_000;

  /** The updates of one message, and their approximate size. */
  record Batch(List<Update<?>> updates, long bytes) {}

  private final List<Batch> full = new ArrayList<>();
  private List<Update<?>> updates = new ArrayList<>();
  private long bytes;

  /** Adds the named entries of a key, and its generation if named. */
  <V extends Mergeable<V>> void add(Slot<V> slot, List<String> ids) {
    Update<V> found = slot.only(ids);
    if (found.value().content().isEmpty() && ids.contains(Slots.GENERATION)) {
      put(found, 100);
    } else {
      for (Mergeable.Piece<V> piece : found.value().pieces(BYTES)) {
        put(new Update<>(slot.key, slot.generation(), piece.value()), piece.bytes());
      }
    }
  }

  private void put(Update<?> update, long size) {
    if (!updates.isEmpty() && bytes + size > BYTES) {
      full.add(new Batch(updates, bytes));
      updates = new ArrayList<>();
      bytes = 0;
    }
    updates.add(update);
    bytes += size;
  }

  List<Batch> all() {
    List<Batch> all = new ArrayList<>(full);
    if (!updates.isEmpty()) {
      all.add(new Batch(updates, bytes));
    }
    return all;
  }
}
