package io.ringdaemon.table.internal;

import io.ringdaemon.kv.KvStore;

/**
 * The values in etcd or Consul. One with a {@link Seal} looks empty, and can't be changed. On the
 * loop.
 */
public interface SealedValues extends KvStore, ValueStore {}
