package io.ringdaemon.table;

import io.ringdaemon.kv.EntryMap;
import io.ringdaemon.kv.Key;
import io.ringdaemon.table.internal.Seal;
import io.ringdaemon.table.internal.TableBackend;
import io.ringdaemon.table.internal.TableHead;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Reads a {@link MovableTable} without taking part in it. Confined to the loop. */
public final class StoredEntries {
  private StoredEntries() {}

  /** The entries as one value, at one moment; empty unless the table has moved to them. */
  public static <V extends EntryMap<?, V>> CompletionStage<Optional<V>> read(
      TableBackend backend, Key<V> value, Key<V> entries) {
    TableKeys<V> keys = new TableKeys<>(backend, entries, MovableTable.SUFFIX);
    var nothing = new TableKeys.Snapshot<>(TableHead.NONE, entries.codec().empty());
    return backend
        .read(List.of(value.name()))
        .thenCompose(found ->
            found.values().stream().anyMatch(it -> Seal.matches(it.bytes()))
                ? keys.readHead()
                    .thenCompose(head -> keys.read(nothing, head))
                    .thenApply(read -> Optional.of(read.table()))
                : CompletableFuture.completedFuture(Optional.empty()));
  }
}
