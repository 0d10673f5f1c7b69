package io.ringdaemon.daemon.assembly;

import io.ringdaemon.daemon.config.DaemonConfig;
import io.ringdaemon.daemon.node.Machine;
import io.ringdaemon.daemon.runtime.RingRuntime;
import io.ringdaemon.metrics.Metrics;
import java.util.Optional;
import java.util.function.Function;

/** What the simulation of whole daemons needs of this package. */
public final class Insides {
  private Insides() {}

  public static Daemon start(
      DaemonConfig config, boolean bootstrap, Function<Metrics, Machine> machines) {
    return Startup.start(config, bootstrap, machines);
  }

  /** Empty if the daemon has no such ring. */
  public static Optional<RingRuntime> ring(Daemon daemon, String name) {
    return Optional.ofNullable(daemon.rings().get(name));
  }
}
