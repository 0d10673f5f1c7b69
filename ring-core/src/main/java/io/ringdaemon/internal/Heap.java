package io.ringdaemon.internal;

/** The size of heap from which the limits on data follow (docs/limits.md). */
public final class Heap {
  /**
   * In bytes. If the launcher has sized the heap from its host, it names a fixed size here, so that
   * all hosts accept the same data.
   */
  public static final long FOR_LIMITS =
      Long.getLong("ring-daemon.heap-for-limits", Runtime.getRuntime().maxMemory());

  private Heap() {}
}
