package io.ringdaemon.pool;

import io.ringdaemon.command.Result;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.table.SharedTable;
import io.ringdaemon.table.TableDisk;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;

/** One {@link PoolTable}. Confined to the loop. */
record StoredTable(
    KvStore store, Key<PoolTable> key, SharedTable<PoolTable> shared, TableDisk<PoolTable> disk) {
  /** What the disk had when this node started. */
  PoolTable atStart() {
    return disk.atStart().map(TableDisk.Copy::table).orElse(PoolTable.EMPTY);
  }

  /** This node's copy. */
  PoolTable local() {
    return store.get(key);
  }

  /** On the leader it includes changes that aren't stored yet. */
  PoolTable latest() {
    return shared.current().orElseGet(this::local);
  }

  boolean isWritable() {
    return shared.current().isPresent();
  }

  CompletionStage<?> merge(Pool entry) {
    return store.cas(key, held -> held.merge(PoolTable.of(List.of(entry))).value());
  }

  /** The outcome of a rule that writes these entries; there may be none. */
  static <R> SharedTable.Outcome<PoolTable, R> writing(
      List<Pool> entries, R result, SharedTable.State<PoolTable> state) {
    PoolTable table = state.table();
    for (Pool entry : entries) {
      table = table.with(new PoolEntry(entry));
    }
    return new SharedTable.Outcome<>(result, table, PoolTable.of(entries), Map.of());
  }

  /** Replaces an entry by a tombstone, unless it has changed meanwhile. */
  CompletionStage<Result<Boolean>> remove(Pool entry, long timestamp) {
    return remove(entry, entry, timestamp);
  }

  /** The same for a placeholder. Its tombstone follows the {@code last} version of its pool. */
  CompletionStage<Result<Boolean>> remove(Pool entry, Pool last, long timestamp) {
    return shared.applyTo(
        entry.name(),
        state ->
            state.table().pool(entry.name()).isSameVersion(entry)
                ? writing(
                    List.of(
                        new Pool(
                            entry
                                .next(state.votedEpoch(), last.version() + 1, timestamp)
                                .addAllEdits(last.record().getEditsList())
                                .setRemoved(true)
                                .build())),
                    true,
                    state)
                : SharedTable.Outcome.unchanged(false, state));
  }
}
