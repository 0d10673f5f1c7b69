package io.ringdaemon.store.etcd;

import io.ringdaemon.store.Backend;
import io.ringdaemon.store.StoreLock;
import io.ringdaemon.time.World;
import java.util.concurrent.CompletionStage;

/** What the daemon sees of the client for etcd, which {@link EtcdLoader} loads. */
public interface EtcdStore extends Backend {
  /**
   * Connects at the first request. Fails with {@link IllegalArgumentException} on bad certificates.
   */
  static EtcdStore open(EtcdConfig config, ClusterTrust trust) {
    return EtcdLoader.backend(config, trust);
  }

  /** Starts to check how full etcd is. The caller stops it. */
  SpaceWatch watchSpace();

  /** Asks etcd for its members. Fails if it doesn't say which of them run. */
  CompletionStage<EtcdMajority> majority();

  /**
   * The lock of a ring's leader.
   *
   * @param prefix of all candidates' keys, outside the rings' own keys
   * @param candidate written into the key, for people who read it
   */
  StoreLock lock(World world, String prefix, String candidate);
}
