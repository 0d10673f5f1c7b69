package io.ringdaemon.table;

import io.ringdaemon.kv.EntryMap;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.node.Courier;
import io.ringdaemon.table.SharedTable.Context;
import io.ringdaemon.table.SharedTable.Owner;
import io.ringdaemon.table.internal.FencedStore;
import io.ringdaemon.table.internal.ValueStore;
import org.jspecify.annotations.Nullable;

/** Where a ring's tables are kept. That decides which kind of {@link SharedTable} they are. */
public sealed interface TableStore {
  /** This node's copies of the tables. */
  KvStore kv();

  /** Carries requests to the leader; null if every node changes the tables itself. */
  @Nullable Courier courier();

  /** See {@link SharedTable#open}. */
  <V extends EntryMap<?, V>> SharedTable<V> open(
      Context context, String kind, Key<V> key, TableDisk<V> disk, Owner<V> owner);

  /** In gossip. Only the leader changes a table. */
  record Gossiped(KvStore kv, Courier courier) implements TableStore {
    @Override
    public <V extends EntryMap<?, V>> SharedTable<V> open(
        Context context, String kind, Key<V> key, TableDisk<V> disk, Owner<V> owner) {
      return new LeaderTable<>(context, courier, kind, key, disk, owner);
    }
  }

  /** Each table is one value, which every node changes. The store orders their changes. */
  record Values(KvStore kv, ValueStore limits) implements TableStore {
    @Override
    public @Nullable Courier courier() {
      return null;
    }

    @Override
    public <V extends EntryMap<?, V>> SharedTable<V> open(
        Context context, String kind, Key<V> key, TableDisk<V> disk, Owner<V> owner) {
      return new StoreTable<>(context.world(), kv, limits, key, owner);
    }
  }

  /** As entries in etcd or Consul. Only the holder of the ring's lock changes a table. */
  record Fenced(FencedStore kv, Courier courier) implements TableStore {
    @Override
    public <V extends EntryMap<?, V>> SharedTable<V> open(
        Context context, String kind, Key<V> key, TableDisk<V> disk, Owner<V> owner) {
      var movable = owner.movable().orElse(null);
      if (movable == null) {
        var copy = new TableCopy<>(kv, new TableKeys<>(kv.backend(), key, ""), disk);
        return new FencedTable<>(
            context, kv, courier, kind, copy, owner, new FencedTable.Gate<>() {});
      }
      Key<V> entries = new Key<>(movable.entriesKey(), key.codec());
      var copy =
          new TableCopy<>(kv, new TableKeys<>(kv.backend(), entries, MovableTable.SUFFIX), disk);
      return new MovableTable<>(context, kv, courier, kind, key, copy, owner, movable);
    }
  }
}
