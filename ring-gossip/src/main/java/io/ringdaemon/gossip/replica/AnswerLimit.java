package io.ringdaemon.gossip.replica;

import io.ringdaemon.collect.BoundedMap;
import io.ringdaemon.node.NodeLife;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;

/**
 * Limits the bytes sent per second in answer to one peer, so that small requests can't cause
 * unbounded answers. A peer that needs more asks again. Confined to its replica.
 */
final class AnswerLimit {
  /** Less than the send queue of a peer; a ring of 1,000 × 512 tokens fits. */
  static final long BYTES_PER_SECOND = 3 << 20;

  private static final int MAX_PEERS = 10_000;

  private static final class Window {
    private long start;
    private long bytes;
  }

  private final Map<NodeLife, Window> peers = BoundedMap.lru(MAX_PEERS);
  private final LongAdder withheld = new LongAdder();

  /** Whether an answer of this size may be sent now. Counts refusals. */
  boolean allows(NodeLife peer, long bytes, long nanos) {
    Window window = peers.computeIfAbsent(peer, key -> new Window());
    if (window.bytes == 0 || nanos - window.start >= TimeUnit.SECONDS.toNanos(1)) {
      window.start = nanos;
      window.bytes = 0;
    }
    if (window.bytes + bytes > BYTES_PER_SECOND) {
      withheld.increment();
      return false;
    }
    window.bytes += bytes;
    return true;
  }

  /** Answers withheld since the start. Any thread. */
  long withheld() {
    return withheld.sum();
  }
}
