package io.ringdaemon.daemon.setup;

import io.ringdaemon.daemon.config.ConfigSources;
import io.ringdaemon.daemon.config.DaemonConfig;
import io.ringdaemon.daemon.config.HostPort;
import io.ringdaemon.daemon.config.NewAddress;
import io.ringdaemon.daemon.config.RingConfig;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The options of {@code init} that describe one host. An empty one has its default.
 *
 * @param address for gossip, as HOST:PORT
 */
record HostOptions(
    Optional<String> nodeName,
    Optional<String> address,
    Optional<Integer> httpPort,
    boolean witness,
    boolean openPages) {

  static final HostOptions NONE =
      new HostOptions(Optional.empty(), Optional.empty(), Optional.empty(), false, false);

  /** Those with which {@code init} would write the host's main file. Fails if that is broken. */
  static HostOptions read(Path dir) {
    DaemonConfig config = ConfigSources.of(dir.resolve(NodeSetup.CONFIG)).resolve(Map.of());
    RingConfig ring = config.rings().get("default");
    // A host that has lost its address gets a new one, as at the start of its daemon.
    Optional<String> address =
        Optional.of(new LocalDaemon(config).advertised())
            .filter(it -> it.dialable() && NewAddress.find(config).isEmpty())
            .map(Object::toString);
    return new HostOptions(
        Optional.of(config.nodeName()),
        address,
        Optional.of(config.server().httpListenPort()),
        ring != null && !ring.register(),
        !HostPort.isLoopback(config.server().httpListenAddress())
            && Path.of(config.server().tlsCertPath()).equals(dir.resolve(HostCertificate.FILE)));
  }

  /** These options, and those of {@code present} that they don't change. */
  HostOptions over(HostOptions present) {
    return new HostOptions(
        nodeName.or(present::nodeName),
        address.or(present::address),
        httpPort.or(present::httpPort),
        witness || present.witness,
        openPages || present.openPages);
  }

  /** The options that the host had {@code before}, and has lost because these don't repeat them. */
  List<String> dropped(HostOptions before, HostOptions after) {
    List<String> dropped = new ArrayList<>();
    if (before.openPages && !after.openPages) {
      dropped.add("--open-pages");
    }
    if (before.witness && !after.witness) {
      dropped.add("--witness");
    }
    lost(nodeName, before.nodeName, after.nodeName)
        .ifPresent(it -> dropped.add("--node-name=" + it));
    lost(address, before.address, after.address).ifPresent(it -> dropped.add("--address=" + it));
    lost(httpPort, before.httpPort, after.httpPort)
        .ifPresent(it -> dropped.add("--http-port=" + it));
    return dropped;
  }

  private static <T> Optional<T> lost(Optional<T> given, Optional<T> before, Optional<T> after) {
    return before.filter(any -> given.isEmpty() && !before.equals(after));
  }
}
