package io.ringdaemon.gossip.sim;

import io.ringdaemon.time.VirtualTime;
import java.time.Duration;

/** A queue of messages that passes a fixed number of bytes per second. */
final class Bottleneck {
  private final VirtualTime time;
  private final long bytesPerSecond;
  private final long maxWaitingBytes;
  private long busyUntil;
  private long bytes;

  Bottleneck(VirtualTime time, long bytesPerSecond, long maxWaitingBytes) {
    this.time = time;
    this.bytesPerSecond = bytesPerSecond;
    this.maxWaitingBytes = maxWaitingBytes;
  }

  boolean isFull() {
    return busyUntil - time.nanoTime() > nanosFor(maxWaitingBytes);
  }

  /** Returns after how many nanoseconds the message has passed. */
  long add(int size) {
    bytes += size;
    busyUntil = Math.max(busyUntil, time.nanoTime()) + nanosFor(size);
    return busyUntil - time.nanoTime();
  }

  /** All bytes that were added. */
  long bytes() {
    return bytes;
  }

  private long nanosFor(long size) {
    return size * Duration.ofSeconds(1).toNanos() / bytesPerSecond;
  }
}
