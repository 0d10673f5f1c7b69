package io.ringdaemon.table.internal;

import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.Mergeable;
import java.time.Instant;
import java.util.Optional;

/**
 * A store in which a table is one value. etcd and Consul limit its size, and can be restored from a
 * backup. On the loop.
 */
public interface ValueStore {
  /** New data may fill this share of a value. The rest is kept for the work that exists. */
  double SHARE_FOR_GROWTH = 0.95;

  /** A store within one process, which has no such limit and no backups. */
  ValueStore IN_MEMORY =
      new ValueStore() {
        @Override
        public Instant lostUntil(String key) {
          return Instant.EPOCH;
        }

        @Override
        public <V extends Mergeable<V>> Optional<V> takeLost(Key<V> key) {
          return Optional.empty();
        }

        @Override
        public long storedBytes(Key<?> key) {
          return 0;
        }

        @Override
        public boolean isSealed(Key<?> key) {
          return false;
        }

        @Override
        public long maxBytes(Key<?> key) {
          return Long.MAX_VALUE;
        }

        @Override
        public <V extends Mergeable<V>> Optional<String> tooLarge(
            Key<V> key, V value, double share) {
          return Optional.empty();
        }
      };

  /** A time after the dates of all lost changes of a key that this node has seen. */
  Instant lostUntil(String key);

  /**
   * Once after each restore: the last value that this process saw before it. That value has no
   * entries if the process has started since.
   */
  <V extends Mergeable<V>> Optional<V> takeLost(Key<V> key);

  /** The size of the last known value, which is compressed. */
  long storedBytes(Key<?> key);

  long maxBytes(Key<?> key);

  /** Whether a value has a {@link Seal}, as last read. Its watchers are told when this changes. */
  boolean isSealed(Key<?> key);

  /** Why a value doesn't fit into this {@code share} of the limit; empty if it does. */
  <V extends Mergeable<V>> Optional<String> tooLarge(Key<V> key, V value, double share);
}
