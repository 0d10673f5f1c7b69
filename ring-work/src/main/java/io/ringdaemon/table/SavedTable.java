package io.ringdaemon.table;

import io.ringdaemon.kv.DateLimit;
import io.ringdaemon.kv.EntryMap;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.kv.Mergeable;
import io.ringdaemon.table.TableDisk.Copy;
import io.ringdaemon.table.internal.TableHead;
import java.time.Instant;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Restores a gossiped table from the disk, and saves it whenever it changes.
 *
 * <p>In a ring with voters, a node that starts without a copy is <i>blank</i>: it may have lost
 * changes that it had confirmed. The copy says so until a leader has sent the whole table, so that
 * another restart doesn't hide it.
 *
 * <p>An overaged copy is <i>on hold</i>: it is neither restored nor overwritten, and the node is
 * blank. The hold ends when the copy is accepted, or when a leader has a current table.
 *
 * <p><b>Threading:</b> confined to the loop.
 */
public final class SavedTable<V extends EntryMap<?, V>> {
  private final KvStore store;
  private final Key<V> key;
  private final TableDisk<V> disk;

  private final KvStore.Watch watch;
  private @Nullable Copy<V> onHold;
  private boolean complete;
  private V ahead; // changes that are on disk, but not yet in the store; each copy must keep them
  private Copy<V> last; // the copy that was last given to the disk
  private @Nullable CompletionStage<Void> flushing; // of the last copy

  /** The last copy that a leader asked for. Later ones may have anything that gossip brought. */
  private Copy<V> confirmed;

  public SavedTable(KvStore store, Key<V> key, TableDisk<V> disk, boolean hasVoters) {
    this.store = store;
    this.key = key;
    this.disk = disk;
    disk.setHead(TableHead.NONE); // the ring may have been in etcd or Consul before
    this.confirmed = disk.atStart().orElse(new Copy<>(key.codec().empty(), !hasVoters));
    this.ahead = key.codec().empty();
    this.last = new Copy<>(ahead, confirmed.complete());
    if (hasData(confirmed.table()) && disk.isOveraged()) {
      onHold = confirmed;
      disk.beginHold(this::checkAge);
    } else {
      restore(confirmed);
    }
    // onFounded only keeps the complete copy of a ring with voters. Any other is freed here.
    boolean mayBeKept = hasVoters && confirmed.complete();
    if (!mayBeKept) {
      confirmed = new Copy<>(key.codec().empty(), confirmed.complete());
    }
    this.watch = store.watch(key, table -> save());
  }

  private static boolean hasData(EntryMap<?, ?> table) {
    return table.entries().size() > table.tombstones();
  }

  private void restore(Copy<V> copy) {
    complete = copy.complete();
    ahead = copy.table();
    var _ = store.cas(key, held -> held.merge(copy.table()).value());
  }

  /** Restores a copy on hold that no longer counts as overaged. */
  void checkAge() {
    Copy<V> copy = onHold;
    if (copy != null && !disk.isOveraged()) {
      onHold = null;
      disk.endHold(true);
      restore(copy);
      save();
    }
  }

  /** A leader has a current table. Unless that continues the copy on hold, the operator is told. */
  private void giveWay() {
    Copy<V> copy = onHold;
    if (copy != null) {
      onHold = null;
      confirmed = new Copy<>(key.codec().empty(), false);
      disk.endHold(false);
      long lastChange =
          copy.table().entries().stream().mapToLong(it -> it.timestamp()).max().orElse(0);
      // Epochs begin as Unix seconds, and may be a little ahead of the clock.
      if (disk.founded() > DateLimit.seconds(Instant.ofEpochSecond(lastChange))) {
        disk.keepReplaced(copy.table());
      }
    }
  }

  boolean isOnHold() {
    return onHold != null;
  }

  /**
   * The leader with this epoch has begun with an empty table.
   *
   * @param missed whether a table has confirmed data that this leader didn't know
   */
  void onFounded(long epoch, Predicate<V> missed) {
    if (epoch > disk.founded()) {
      if (onHold == null && confirmed.complete() && missed.test(confirmed.table())) {
        disk.keepReplaced(confirmed.table());
      }
      disk.setFounded(epoch);
    }
  }

  boolean isBlank() {
    return !complete;
  }

  /** The store now has all changes that were ever committed. */
  void onComplete() {
    if (!complete) {
      giveWay();
      complete = true;
      save();
      confirmed = last;
    }
  }

  private void save() {
    if (onHold == null && advance()) {
      disk.save(last);
    }
  }

  /** Completes when the stored table is on the disk. The store's watch may not have run yet. */
  CompletionStage<Void> sync() {
    save();
    return disk.sync();
  }

  /** Completes when the stored table and these changes are on the disk. */
  CompletionStage<Void> flush(V changes) {
    giveWay();
    ahead = ahead.merge(changes).value();
    if (advance()
        || flushing == null
        || flushing.toCompletableFuture().isCompletedExceptionally()) {
      flushing = disk.flush(last);
    }
    confirmed = last;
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
