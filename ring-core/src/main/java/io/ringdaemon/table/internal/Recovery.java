package io.ringdaemon.table.internal;

/**
 * What a table's disk does for data that can't simply be restored or merged. Whatever it is asked
 * to keep is written before the next copy of the table, and is a warning until an operator removes
 * it. Confined to the loop.
 */
public interface Recovery<V> extends Holds, Lineage<V>, EditNotes {
  /** Whether changes are appended to a log, so that a large table costs no more. */
  boolean hasLog();
}
