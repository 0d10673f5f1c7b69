package io.ringdaemon.pool.internal;

import java.time.Instant;

/**
 * A grant of an item, or of an election's lead, that has ended. Versions and epochs are dates.
 *
 * @param worker its ID
 * @param end the version that freed the item
 */
public record Term(String worker, String host, long epoch, long end, Cause cause) {
  public Instant since() {
    return Instant.ofEpochMilli(epoch);
  }

  public Instant until() {
    return Instant.ofEpochMilli(end);
  }
}
