package io.ringdaemon.snapshot.internal;

import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.kv.Mergeable;
import java.util.Optional;

/** A store that limits the size of each value, as etcd and Consul do. */
public interface LimitedValues {
  /** Why the store would refuse this value; empty if it fits. */
  <V extends Mergeable<V>> Optional<String> tooLarge(Key<V> key, V value);

  /** Refuses a restore that leads to a value that is too large for this store. */
  static <V extends Mergeable<V>> void require(KvStore store, Key<V> key, V value) {
    Optional<String> why =
        store instanceof LimitedValues limited ? limited.tooLarge(key, value) : Optional.empty();
    if (why.isPresent()) {
      throw new SnapshotRefusedException(
          "The snapshot doesn't fit into the store: %s. Use a cluster with voters."
              .formatted(why.get()));
    }
  }
}
