package io.ringdaemon.table.internal;

/** Keeps an operator's edits from being lost in silence. Confined to the loop. */
public interface EditNotes {
  /**
   * Notes the edits that are being made again, in words; empty if there are none. If the process
   * ends before they are, the next one keeps them as undone.
   */
  void notePendingEdits(String text);

  /** Keeps edits that a merge has undone, in words. The first line names them. */
  void keepUndoneEdits(String text);
}
