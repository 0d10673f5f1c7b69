package io.ringdaemon.table;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Where a node keeps its copy of a gossiped table. Confined to the loop. */
public interface TableDisk<V> {
  /**
   * A saved table.
   *
   * @param complete whether it has all changes that this node has ever confirmed
   */
  record Copy<V>(V table, boolean complete) {}

  /** What the disk had when this node started. */
  Optional<Copy<V>> atStart();

  /** Replaces the copy soon. */
  void save(Copy<V> copy);

  /** Replaces the copy now. Completes when it would survive a power loss. */
  CompletionStage<Void> flush(Copy<V> copy);

  /** For a table that nobody saves, or that its owner saves. */
  static <V> TableDisk<V> none(V empty) {
    return new TableDisk<>() {
      @Override
      public Optional<Copy<V>> atStart() {
        return Optional.of(new Copy<>(empty, true));
      }

      @Override
      public void save(Copy<V> copy) {}

      @Override
      public CompletionStage<Void> flush(Copy<V> copy) {
        return CompletableFuture.completedFuture(null);
      }
    };
  }
}
