package io.ringdaemon.pool;

import io.ringdaemon.kv.EntryMap;
import io.ringdaemon.kv.SharedList;
import io.ringdaemon.proto.PoolRecord;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** All pools, and the tombstones of removed ones. Immutable. */
public final class PoolTable extends EntryMap<PoolEntry, PoolTable> {
  public static final PoolTable EMPTY =
      new PoolTable(new String[0], SharedList.of(List.of()), null);

  /** Null until it is needed. It is kept, because a table of pieces has thousands of tombstones. */
  private volatile @Nullable List<Pool> pools;

  private PoolTable(String[] ids, SharedList<PoolEntry> entries, @Nullable String version) {
    super(ids, entries, version);
  }

  static PoolTable of(List<Pool> pools) {
    return EMPTY.holding(pools.stream().map(PoolEntry::new).toList());
  }

  @Override
  protected PoolTable create(
      String[] ids, SharedList<PoolEntry> entries, @Nullable String version) {
    return new PoolTable(ids, entries, version);
  }

  /** Sorted by name. */
  public List<Pool> pools() {
    List<Pool> known = pools;
    if (known == null) {
      known = entries().stream().map(PoolEntry::pool).filter(pool -> !pool.isRemoved()).toList();
      pools = known;
    }
    return known;
  }

  /** A pool that never existed looks like a removed one with version 0. */
  public Pool pool(String name) {
    return entry(name)
        .map(PoolEntry::pool)
        .orElseGet(() -> new Pool(PoolRecord.newBuilder().setName(name).setRemoved(true).build()));
  }

  /** No pool has had a higher version or epoch, not even one whose tombstone is gone. */
  long highestVersion() {
    return entries().stream().mapToLong(entry -> entry.pool().version()).max().orElse(0);
  }

  /**
   * Keeps the tombstone with the highest version for ever. A pool that is created again then goes
   * on with higher epochs, even if the clock of the leader is behind that of an earlier one.
   */
  @Override
  public Purged<PoolTable> withoutTombstones(Instant before, int limit) {
    Optional<PoolEntry> kept =
        entries().stream()
            .filter(PoolEntry::isTombstone)
            .max(Comparator.comparingLong(entry -> entry.pool().version()));
    if (kept.isEmpty()) {
      return super.withoutTombstones(before, limit);
    }
    Purged<PoolTable> rest = without(kept.get().id()).purge(before, Math.max(0, limit - 1));
    return new Purged<>(
        rest.expired() + rest.pushedOut() == 0 ? this : rest.value().with(kept.get()),
        rest.expired(),
        rest.pushedOut());
  }

  private Purged<PoolTable> purge(Instant before, int limit) {
    return super.withoutTombstones(before, limit);
  }
}
