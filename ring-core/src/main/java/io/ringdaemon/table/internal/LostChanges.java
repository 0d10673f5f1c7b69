package io.ringdaemon.table.internal;

import io.ringdaemon.kv.DateLimit;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStore;
import java.time.Instant;

/**
 * A store that can go back, as etcd and Consul do when they are restored. The clock alone doesn't
 * keep new epochs and indexes above the lost ones, because those may have been dated by a clock
 * that was ahead.
 */
public interface LostChanges {
  /** A time after the dates of all lost changes of a key that this node has seen. On the loop. */
  Instant lostUntil(String key);

  /** The same in Unix milliseconds for any store; 0 if nothing was lost, or the date is invalid. */
  static long until(KvStore store, Key<?> key, Instant now) {
    long until = store instanceof LostChanges lost ? lost.lostUntil(key.name()).toEpochMilli() : 0;
    return until < DateLimit.millis(now) ? until : 0;
  }
}
