package io.ringdaemon.daemon.config;

import java.util.List;
import java.util.Optional;

/** The section of the configuration that belongs to a feature. */
public interface FeatureConfig {
  boolean enabled();

  /** Adds every reason why it must not be started. Only called if it is enabled. */
  void check(DaemonConfig whole, List<String> problems);

  /** The store that it uses, unless that is a ring's. */
  default Optional<KvStoreConfig> store() {
    return Optional.empty();
  }
}
