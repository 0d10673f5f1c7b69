package io.ringdaemon.table.internal;

/** Keeps a table's copy out of use while it is too old to be merged. Confined to the loop. */
public interface Holds {
  /**
   * Whether the copy from the start is so old that it may have entries that were deleted long ago.
   * That ends if a wrong clock is corrected, or an operator accepts the copy.
   */
  boolean isOveraged();

  /** Asks the operator about the overaged copy, and calls {@code check} regularly meanwhile. */
  void beginHold(Runnable check);

  /** The copy that was on hold is used after all, or has given way to a current table. */
  void endHold(boolean used);
}
