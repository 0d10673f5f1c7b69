package io.ringdaemon.lock;

import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.lock.internal.StrongTable;
import io.ringdaemon.node.Courier;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.table.VotedCopy;
import io.ringdaemon.time.World;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Where a node keeps the locks of a ring. Immutable. It isn't a record, so that it can gain parts
 * without another public constructor.
 */
public final class LockContext {
  final World world;
  final KvStore store;
  final Key<LockTable> key;
  final NodeLife self;
  final @Nullable Courier courier;
  final long maxMemory;
  final SavedLocks saved;
  final Optional<StrongTable<LockTable>> strong;

  private LockContext(
      World world,
      KvStore store,
      Key<LockTable> key,
      NodeLife self,
      @Nullable Courier courier,
      long maxMemory,
      SavedLocks saved,
      Optional<StrongTable<LockTable>> strong) {
    this.world = world;
    this.store = store;
    this.key = key;
    this.self = self;
    this.courier = courier;
    this.maxMemory = maxMemory;
    this.saved = saved;
    this.strong = strong;
  }

  /**
   * For the locks at {@code key}, without saved locks and without a copy on voters.
   *
   * @param courier null if the store itself orders changes, as etcd and Consul do
   * @param maxMemory limit for all sessions and keys, in bytes
   */
  public static LockContext of(
      World world,
      KvStore store,
      Key<LockTable> key,
      NodeLife self,
      @Nullable Courier courier,
      long maxMemory) {
    return new LockContext(
        world, store, key, self, courier, maxMemory, SavedLocks.NONE, Optional.empty());
  }

  /**
   * With the locks from this node's disk. They are merged as soon as it is known what the peers
   * have.
   */
  public LockContext withSaved(SavedLocks locks) {
    return new LockContext(world, store, key, self, courier, maxMemory, locks, strong);
  }

  /** With the voters' copy, which strong locks need; empty if the ring has no voters. */
  public LockContext withStrong(Optional<? extends VotedCopy<LockTable>> copy) {
    return new LockContext(
        world, store, key, self, courier, maxMemory, saved, copy.map(LockContext::asStrongTable));
  }

  private static StrongTable<LockTable> asStrongTable(VotedCopy<LockTable> copy) {
    if (copy instanceof StrongTable<LockTable> table) {
      return table;
    }
    throw new IllegalArgumentException(
        "Strong locks need the daemon's own VotedCopy, not a " + copy.getClass().getName());
  }
}
