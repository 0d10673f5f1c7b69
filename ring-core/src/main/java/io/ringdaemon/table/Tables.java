package io.ringdaemon.table;

import io.ringdaemon.kv.EntryMap;
import io.ringdaemon.kv.Key;
import io.ringdaemon.node.Courier;
import io.ringdaemon.table.internal.FencedStore;
import io.ringdaemon.table.internal.Lineage;
import io.ringdaemon.table.internal.Movable;
import io.ringdaemon.table.internal.Recovery;
import io.ringdaemon.table.internal.ValueStore;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the kind of a {@link SharedTable} by inspecting its store and disk. Released constructors
 * take a plain {@link KvStore} and {@link TableDisk}, so the types can't require more. {@code
 * StoresTest} checks that the daemon's own get all safeguards.
 */
@SuppressWarnings("unchecked") // all interfaces of a disk or an owner are about the same table
final class Tables {
  private Tables() {}

  static <V extends EntryMap<?, V>> SharedTable<V> open(
      SharedTable.Context context,
      @Nullable Courier courier,
      String kind,
      Key<V> key,
      TableDisk<V> disk,
      SharedTable.Owner<V> owner) {
    if (courier == null) {
      ValueStore values = context.store() instanceof ValueStore own ? own : ValueStore.IN_MEMORY;
      return new StoreTable<>(context.world(), context.store(), values, key, owner);
    }
    if (!(context.store() instanceof FencedStore store)) {
      return new LeaderTable<>(context, courier, kind, key, disk, recovery(disk, key), owner);
    }
    if (!(disk instanceof Lineage<?> lineage)) {
      throw new IllegalArgumentException(
          "the disk of " + key + " keeps no head, so a restore of the store would go unnoticed");
    }
    if (owner instanceof Movable<?> movable) {
      var entries =
          new TableKeys<>(
              store.backend(), new Key<>(movable.entriesKey(), key.codec()), MovableTable.SUFFIX);
      var copy = new TableCopy<>(store, entries, disk, (Lineage<V>) lineage);
      return new MovableTable<>(
          context, store, courier, kind, key, copy, owner, (Movable<V>) movable);
    }
    var copy =
        new TableCopy<>(
            store, new TableKeys<>(store.backend(), key, ""), disk, (Lineage<V>) lineage);
    return new FencedTable<>(
        context, store, courier, kind, copy, owner, new FencedTable.Gate<>() {});
  }

  static <V> Recovery<V> recovery(TableDisk<V> disk, Key<?> key) {
    return disk instanceof Recovery<?> own ? (Recovery<V>) own : new WithoutFiles<>(key.name());
  }
}
