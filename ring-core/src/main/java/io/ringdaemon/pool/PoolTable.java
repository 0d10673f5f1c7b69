package io.ringdaemon.pool;

import io.ringdaemon.kv.EntryMap;
import io.ringdaemon.kv.SharedList;
import io.ringdaemon.proto.PoolRecord;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** All pools, and the tombstones of removed ones. Immutable. */
public final class PoolTable extends EntryMap<PoolEntry, PoolTable> {
  public static final PoolTable EMPTY =
      new PoolTable(new String[0], SharedList.of(List.of()), null);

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
    return entries().stream().map(PoolEntry::pool).filter(pool -> !pool.isRemoved()).toList();
  }

  /** A pool that never existed looks like a removed one with version 0. */
  public Pool pool(String name) {
    return entry(name)
        .map(PoolEntry::pool)
        .orElseGet(() -> new Pool(PoolRecord.newBuilder().setName(name).setRemoved(true).build()));
  }

  /** How large the pool {@code name} may become beside the others. */
  int roomFor(String name) {
    return PoolLimits.MAX_TABLE_BYTES
        - pools().stream().filter(pool -> !pool.name().equals(name)).mapToInt(Pool::bytes).sum();
  }
}
