package io.ringdaemon.gossip.mesh.peers;

import io.ringdaemon.collect.BoundedMap;
import java.time.Duration;
import java.util.Map;

/**
 * Allows one log line per key and minute, so that other hosts can't fill the log. Pure.
 * <b>Bounds:</b> 256 keys.
 */
public final class LogLimiter {
  private static final int MAX_KEYS = 256;
  private static final long INTERVAL = Duration.ofMinutes(1).toNanos();

  private final Map<String, Long> last = BoundedMap.fifo(MAX_KEYS);

  public boolean allows(String key, long now) {
    Long previous = last.get(key);
    if (previous != null && now - previous < INTERVAL) {
      return false;
    }
    last.put(key, now);
    return true;
  }
}
