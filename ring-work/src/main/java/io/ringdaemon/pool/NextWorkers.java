package io.ringdaemon.pool;

import io.ringdaemon.proto.PoolRecord;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;

/** Stores for which worker each item was recalled, so that any leader completes the move. Pure. */
final class NextWorkers {
  private NextWorkers() {}

  /** A new map from items to the IDs of workers. */
  static Map<String, String> of(Pool pool) {
    Map<String, String> next = new HashMap<>();
    Iterator<Integer> positions = pool.record().getNextWorkersList().iterator();
    for (String item : pool.recalled()) {
      int position = positions.hasNext() ? positions.next() : 0;
      if (position > 0 && position <= pool.workers().size()) {
        next.put(item, pool.workers().get(position - 1).getId());
      }
    }
    return next;
  }

  static PoolRecord addTo(PoolRecord record, Items items, Map<String, String> next) {
    if (next.isEmpty()) {
      return record;
    }
    Map<String, Integer> positions = new HashMap<>();
    record.getWorkersList().forEach(worker -> positions.put(worker.getId(), positions.size() + 1));
    PoolRecord.Builder whole = record.toBuilder();
    BitSet.valueOf(record.getRecalled().asReadOnlyByteBuffer()).stream()
        .forEach(item ->
            whole.addNextWorkers(positions.getOrDefault(next.getOrDefault(items.at(item), ""), 0)));
    return whole.build();
  }
}
