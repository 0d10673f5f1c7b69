package io.ringdaemon.pool;

import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.node.Courier;
import io.ringdaemon.table.SharedTable;
import io.ringdaemon.table.TableDisk;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * The tables of one {@link PoolKind}, read as one. Only pools can be {@linkplain LargePools large}.
 *
 * <p><b>Threading:</b> confined to the loop, except for {@link #obstacle}.
 */
final class PoolStore {
  private final List<StoredTable> tables = new ArrayList<>();
  private final StoredTable main;
  private final Optional<LargePools> large;
  private volatile boolean hasLarge;

  /** {@code onLeading} runs before this node's first change of each table as the leader. */
  PoolStore(
      PoolKind kind,
      SharedTable.Context context,
      String ringKey,
      Courier courier,
      Function<String, TableDisk<PoolTable>> disks,
      Runnable onLeading) {
    for (String name : kind.tables()) {
      Key<PoolTable> key = new Key<>(ringKey + "/" + name, PoolCodec.INSTANCE);
      tables.add(
          new StoredTable(
              context.store(),
              key,
              SharedTable.open(context, courier, name, key, disks.apply(name), onLeading::run)));
    }
    this.main = tables.get(tables.size() - 1);
    this.large =
        kind == PoolKind.POOL
            ? Optional.of(
                new LargePools(
                    context.world(),
                    main,
                    table(kind, LargePools.ENTRIES),
                    table(kind, LargePools.PIECES)))
            : Optional.empty();
  }

  private StoredTable table(PoolKind kind, String name) {
    return tables.get(kind.tables().indexOf(name));
  }

  StoredTable main() {
    return main;
  }

  Optional<LargePools> large() {
    return large;
  }

  boolean isLarge(String name) {
    return large.filter(it -> it.has(name)).isPresent();
  }

  /** From this node's copies. */
  PoolTable local() {
    return large.map(LargePools::local).orElseGet(main::local);
  }

  /** On the leader it includes changes that aren't stored yet. */
  PoolTable latest() {
    return large.map(LargePools::latest).orElseGet(main::latest);
  }

  /** Why this node leads but can't change a pool now. */
  Optional<String> whyUnavailable(String name) {
    return large.flatMap(it -> it.whyUnavailable(name));
  }

  /** Calls {@code watcher} now, and after each change of {@link #local}. */
  List<KvStore.Watch> watch(Runnable watcher) {
    return tables.stream()
        .map(table -> table.store().watch(table.key(), value -> watcher.run()))
        .toList();
  }

  /**
   * Why this node leads but can't change its tables. Those of large pools count only if there is
   * one.
   */
  Optional<String> obstacle() {
    return (hasLarge ? tables : List.of(main))
        .stream().flatMap(table -> table.shared().obstacle().stream()).findFirst();
  }

  void tick() {
    tables.forEach(table -> table.shared().tick());
    hasLarge = main.local().pools().stream().anyMatch(pool -> isLarge(pool.name()));
  }

  void stop() {
    tables.forEach(table -> table.shared().stop());
  }
}
