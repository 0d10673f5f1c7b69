package io.ringdaemon.gossip.wire;

import io.ringdaemon.internal.Heap;

/**
 * How many bytes all values of another program may take, as it sends them. While they are decoded,
 * they take a multiple of that. So the limit grows with the heap.
 */
public final class StateLimit {
  public static final int BYTES = Math.clamp(Heap.FOR_LIMITS / 16, 8 << 20, 64 << 20);

  private StateLimit() {}
}
