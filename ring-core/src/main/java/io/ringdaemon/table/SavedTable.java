package io.ringdaemon.table;

import io.ringdaemon.kv.EntryMap;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.kv.Mergeable;
import io.ringdaemon.table.TableDisk.Copy;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Restores a gossiped table from the disk, and saves it whenever it changes.
 *
 * <p>In a ring with voters, a node that starts without a copy is <i>blank</i>: it may have lost
 * changes that it had confirmed. The copy says so until a leader has sent the whole table, so that
 * another restart doesn't hide it.
 *
 * <p><b>Threading:</b> confined to the loop.
 */
public final class SavedTable<V extends EntryMap<?, V>> {
  private final KvStore store;
  private final Key<V> key;
  private final TableDisk<V> disk;
  private final KvStore.Watch watch;
  private boolean complete;
  private V ahead; // changes that are on disk, but not yet in the store; each copy must keep them
  private Copy<V> last; // the copy that was last given to the disk
  private @Nullable CompletionStage<Void> flushing; // of the last copy

  public SavedTable(KvStore store, Key<V> key, TableDisk<V> disk, boolean hasVoters) {
    this.store = store;
    this.key = key;
    this.disk = disk;
    this.complete = disk.atStart().map(Copy::complete).orElse(!hasVoters);
    this.ahead = disk.atStart().map(Copy::table).orElse(key.codec().empty());
    this.last = new Copy<>(key.codec().empty(), complete);
    var unused = store.cas(key, held -> held.merge(ahead).value());
    this.watch = store.watch(key, table -> save());
  }

  boolean isBlank() {
    return !complete;
  }

  /** The store now has all changes that were ever committed. */
  void onComplete() {
    if (!complete) {
      complete = true;
      save();
    }
  }

  private void save() {
    if (advance()) {
      disk.save(last);
    }
  }

  /** Completes when the stored table and these changes are on the disk. */
  CompletionStage<Void> flush(V changes) {
    ahead = ahead.merge(changes).value();
    if (advance()
        || flushing == null
        || flushing.toCompletableFuture().isCompletedExceptionally()) {
      flushing = disk.flush(last);
    }
    return flushing;
  }

  /** Returns whether there is something new to save. */
  private boolean advance() {
    Mergeable.Merged<V> merged = store.get(key).merge(ahead);
    ahead = merged.change().orElse(key.codec().empty());
    Copy<V> next = new Copy<>(merged.value(), complete);
    if (next.equals(last)) {
      return false;
    }
    last = next;
    flushing = null;
    return true;
  }

  public void stop() {
    watch.cancel();
  }
}
