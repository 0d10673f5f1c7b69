package io.ringdaemon.table.internal;

import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStore;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/**
 * The keys of etcd or Consul, which only the holder of a ring's lock can change.
 *
 * <p><b>Threading:</b> confined to the loop; stages complete there. <b>Bounds:</b> every request
 * completes or fails in limited time.
 */
public interface TableBackend {
  /** A node that has lost the lock may take itself for the holder for this long. */
  Duration LOCK_TIME = Duration.ofSeconds(5);

  /** What a key has. The revision changes with each write. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Value(byte[] bytes, long revision) {}

  /**
   * Changes that take effect together.
   *
   * @param guard a key that must still have {@code revision}; 0 means that it doesn't exist
   * @param changes the next value of each key; an empty one deletes it
   * @param otherGuards further keys, each with the revision that it must have
   */
  record Transaction(
      String guard,
      long revision,
      Map<String, Optional<byte[]>> changes,
      Map<String, Long> otherGuards) {
    public Transaction(String guard, long revision, Map<String, Optional<byte[]>> changes) {
      this(guard, revision, changes, Map.of());
    }

    /** Each key that the transaction checks, with its expected revision. */
    public Map<String, Long> guards() {
      Map<String, Long> all = new TreeMap<>(otherGuards);
      all.put(guard, revision);
      return all;
    }
  }

  /** Reads these keys at one moment after the call. Those that don't exist are left out. */
  CompletionStage<Map<String, Value>> read(List<String> keys);

  /** The names of the keys that begin with {@code prefix}. */
  CompletionStage<List<String>> list(String prefix);

  /**
   * A number that changes whenever a key that begins with {@code prefix} is written or deleted. No
   * values are read.
   */
  CompletionStage<Long> stamp(String prefix);

  /**
   * Completes with the guard's revision after the transaction. Fails if the store finds that this
   * node doesn't hold the lock, or that the guard has changed. After any other failure, the
   * transaction may still take effect.
   */
  CompletionStage<Long> commit(Transaction transaction);

  /** Calls {@code watcher} after each change. It may get an outdated value first. */
  KvStore.Watch watch(Key<TableHead> head, Consumer<TableHead> watcher);

  /** Warns the operator that the store has gone back. */
  void reportRestore(String what);

  /** The same, if a leader has gone on without the lost changes of this table. */
  void reportLoss(String table);

  /** Warns the operator that somebody else has changed keys of a table. */
  void reportDamage(String what);
}
