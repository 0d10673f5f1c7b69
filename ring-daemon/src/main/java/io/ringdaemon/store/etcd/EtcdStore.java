package io.ringdaemon.store.etcd;

import io.ringdaemon.store.Backend;
import io.ringdaemon.store.StoreLock;
import io.ringdaemon.time.World;

/** What code outside {@link EtcdLoader} sees of {@link EtcdBackend}. */
public interface EtcdStore extends Backend {
  /**
   * Connects at the first request. Fails with {@link IllegalArgumentException} on bad certificates.
   */
  static EtcdStore open(EtcdConfig config) {
    return EtcdLoader.backend(config);
  }

  /** Starts to check how full etcd is. The caller stops it. */
  SpaceWatch watchSpace();

  /** See {@link EtcdLock#EtcdLock}. */
  StoreLock lock(World world, String prefix, String candidate);
}
