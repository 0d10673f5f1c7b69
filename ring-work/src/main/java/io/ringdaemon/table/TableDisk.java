package io.ringdaemon.table;

import io.ringdaemon.table.internal.EditNotes;
import io.ringdaemon.table.internal.Holds;
import io.ringdaemon.table.internal.Lineage;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * Where a node keeps its copy of a table, and data that can't simply be restored or merged.
 * Whatever it is asked to keep for the operator is written before the next copy, and is a warning
 * until the operator removes it. Confined to the loop.
 */
public interface TableDisk<V> extends Holds, Lineage<V>, EditNotes {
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

  /** Completes when the latest copy would survive a power loss. Fails if it can't be written. */
  CompletionStage<Void> sync();

  /** Why the last write failed; empty if it didn't. Any thread. */
  Optional<String> failure();
}
