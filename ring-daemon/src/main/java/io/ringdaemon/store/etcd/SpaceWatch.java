package io.ringdaemon.store.etcd;

import java.util.Optional;

/** Checks regularly whether etcd fills up with old revisions. Any thread. */
public interface SpaceWatch {
  /** Empty while there is enough space, or while that isn't known. */
  Optional<EtcdSpace> fillingUp();

  void stop();
}
