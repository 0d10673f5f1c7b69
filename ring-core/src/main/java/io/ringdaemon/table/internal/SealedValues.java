package io.ringdaemon.table.internal;

import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStore;

/**
 * The values in etcd or Consul. One with a {@link Seal} looks empty, and can't be changed. On the
 * loop.
 */
public interface SealedValues extends KvStore, ValueStore {
  /** As last read. The key's watchers are told when this changes. */
  boolean isSealed(Key<?> key);
}
