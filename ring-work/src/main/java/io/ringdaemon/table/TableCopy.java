package io.ringdaemon.table;

import io.ringdaemon.kv.EntryMap;
import io.ringdaemon.kv.Key;
import io.ringdaemon.table.TableKeys.Position;
import io.ringdaemon.table.TableKeys.Snapshot;
import io.ringdaemon.table.internal.FencedStore;
import io.ringdaemon.table.internal.SharedRead;
import io.ringdaemon.table.internal.TableHead;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * This node's copy of a table in etcd or Consul, in memory and on its disk.
 *
 * <p><b>Guarantees:</b> the copy is a state that the store has had. It doesn't follow a store that
 * has gone back, so that a leader can write it back. If a leader has gone on without it, it is kept
 * for the operator.
 *
 * <p><b>Threading:</b> confined to the loop.
 */
final class TableCopy<V extends EntryMap<?, V>> {
  private final FencedStore store;
  private final Key<V> key;
  private final TableKeys<V> keys;
  private final TableDisk<V> disk;
  private final SharedRead<Optional<Position>> reads = new SharedRead<>(this::read);
  private Snapshot<V> snapshot;

  TableCopy(FencedStore store, TableKeys<V> keys, TableDisk<V> disk) {
    this.store = store;
    this.key = keys.key();
    this.keys = keys;
    this.disk = disk;
    V empty = key.codec().empty();
    V saved = disk.atStart().map(TableDisk.Copy::table).orElse(empty);
    this.snapshot = new Snapshot<>(disk.head(), disk.head().isEmpty() ? empty : saved);
    // A file without a head is from the time when this ring was in gossip.
    if (disk.head().isEmpty() && saved.entries().size() > saved.tombstones()) {
      disk.keepReplaced(saved);
      var _ = disk.flush(new TableDisk.Copy<>(empty, true));
    }
    store.publish(key, snapshot.table());
  }

  TableKeys<V> keys() {
    return keys;
  }

  Snapshot<V> snapshot() {
    return snapshot;
  }

  TableHead head() {
    return snapshot.head();
  }

  /** Reads what has changed. Then the copy has the store's head, or the store is behind it. */
  CompletionStage<Position> refresh() {
    return reads
        .get()
        .thenCompose(
            found -> found.map(CompletableFuture::completedStage).orElseGet(this::refresh));
  }

  /** Completes when the copy has all that was stored before the call; see {@link #read}. */
  CompletionStage<Optional<Position>> catchUp() {
    return reads.get();
  }

  /** Empty if the copy has gone beyond the head that was read first. */
  @SuppressWarnings("ReferenceEquality") // whether another call has replaced the copy meanwhile
  private CompletionStage<Optional<Position>> read() {
    Snapshot<V> known = snapshot;
    return keys.readHead()
        .thenCompose(stored -> {
          TableHead head = stored.head();
          if (head.isBehind(known.head()) || (head.equals(known.head()) && !head.isEmpty())) {
            return CompletableFuture.completedFuture(
                Optional.of(stored).filter(any -> snapshot == known));
          }
          return keys.read(known, stored)
              .thenCompose(read -> {
                if (snapshot != known) {
                  return read();
                }
                replace(read);
                return CompletableFuture.completedFuture(
                    Optional.of(stored).filter(any -> read.head().equals(head)));
              });
        });
  }

  /** Takes a state that this node has written, unless it has a later one. */
  void advance(Snapshot<V> next) {
    if (head().isBehind(next.head())) {
      replace(next);
    }
  }

  /** Takes a state that the store or a peer has. */
  void replace(Snapshot<V> next) {
    if (!next.head().includes(head())) {
      disk.keepReplaced(snapshot.table());
      if (next.head().isSameTable(head())) { // only a restore gives one table two histories
        store.backend().reportLoss(key.name().substring(key.name().lastIndexOf('/') + 1));
      }
    }
    snapshot = next;
    if (!next.head().isEmpty()) {
      disk.setHead(next.head());
      // A pool spans several tables. With save, a large one could reach the disk many seconds after
      // the others.
      var _ = disk.flush(new TableDisk.Copy<>(next.table(), true));
    }
    store.publish(key, next.table());
  }
}
