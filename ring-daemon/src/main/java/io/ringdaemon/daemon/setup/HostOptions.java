package io.ringdaemon.daemon.setup;

import io.ringdaemon.daemon.config.ConfigSources;
import io.ringdaemon.daemon.config.DaemonConfig;
import io.ringdaemon.daemon.config.HostPort;
import io.ringdaemon.daemon.config.NewAddress;
import io.ringdaemon.daemon.config.RingConfig;
import java.nio.file.Path;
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
    Optional<Boolean> witness,
    Optional<Boolean> openPages) {

  static final HostOptions NONE =
      new HostOptions(
          Optional.empty(), Optional.empty(), Optional.empty(), Optional.empty(), Optional.empty());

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
        Optional.of(ring != null && !ring.register()),
        Optional.of(
            !HostPort.isLoopback(config.server().httpListenAddress())
                && Path.of(config.server().tlsCertPath())
                    .equals(dir.resolve(HostCertificate.FILE))));
  }

  /** These options, and those of {@code present} that they don't change. */
  HostOptions over(HostOptions present) {
    return new HostOptions(
        nodeName.or(present::nodeName),
        address.or(present::address),
        httpPort.or(present::httpPort),
        witness.or(present::witness),
        openPages.or(present::openPages));
  }

  boolean isWitness() {
    return witness.orElse(false);
  }

  boolean hasOpenPages() {
    return openPages.orElse(false);
  }
}
