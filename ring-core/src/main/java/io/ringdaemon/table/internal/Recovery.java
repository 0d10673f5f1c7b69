package io.ringdaemon.table.internal;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * What a table's disk does for data that can't simply be restored or merged. Whatever it is asked
 * to keep is written before the next copy of the table, and is a warning until an operator removes
 * it. The defaults are those of a table without files. Confined to the loop.
 */
public interface Recovery<V> {
  /** That of a {@code TableDisk}, which may implement this interface too. */
  @SuppressWarnings("unchecked") // both interfaces of a disk are about the same table
  static <V> Recovery<V> of(Object disk) {
    return disk instanceof Recovery<?> own ? (Recovery<V>) own : new Recovery<>() {};
  }

  /** Whether changes are appended to a log, so that a large table costs no more. */
  default boolean hasLog() {
    return false;
  }

  /** Whether a damaged copy was set aside, which shows that the cluster isn't new. */
  default boolean hasDamagedCopy() {
    return false;
  }

  /**
   * Whether the copy from the start is so old that it may have entries that were deleted long ago.
   * That ends if a wrong clock is corrected, or an operator accepts the copy.
   */
  default boolean isOveraged() {
    return false;
  }

  /** Asks the operator about the overaged copy, and calls {@code check} regularly meanwhile. */
  default void beginHold(Runnable check) {}

  /** The copy that was on hold is used after all, or has given way to a current table. */
  default void endHold(boolean used) {}

  /**
   * The epoch of the latest leader that began with an empty table, although an absent node may have
   * had entries; 0 if none is known. Each message of the table carries it.
   */
  default long founded() {
    return 0;
  }

  default void setFounded(long epoch) {}

  /** For a table in etcd or Consul: the head of the copy from the start, or the last one set. */
  default TableHead head() {
    return TableHead.NONE;
  }

  /** Sets the head of the copies that are saved from now on. */
  default void setHead(TableHead head) {}

  /** Keeps a table that a leader has gone on without. */
  default void keepReplaced(V table) {}

  /**
   * Notes the edits that are being made again, in words; empty if there are none. If the process
   * ends before they are, the next one keeps them as undone.
   */
  default void notePendingEdits(String text) {}

  /** Keeps edits that a merge has undone for good, in words. The first line names them. */
  default void keepUndoneEdits(String text) {}

  /**
   * Completes when the latest copy is on the disk, or the disk has failed or is slow. Never fails.
   */
  default CompletionStage<Void> sync() {
    return CompletableFuture.completedFuture(null);
  }
}
