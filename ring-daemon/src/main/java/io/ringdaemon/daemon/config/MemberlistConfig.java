package io.ringdaemon.daemon.config;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.ringdaemon.gossip.mesh.peers.MeshConfig;
import io.ringdaemon.gossip.mesh.security.Protection;
import io.ringdaemon.gossip.mesh.security.SharedKeys;
import io.ringdaemon.gossip.mesh.security.Tls;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * Gossip, whichever engine carries it.
 *
 * @param transport of packets, with engine {@code memberlist}
 * @param bindPort 0 takes any free port
 * @param advertiseAddr empty: the bind address, or, where that is all interfaces, one by route
 * @param advertisePort 0: the bind port
 * @param followAdvertisedName start again when {@code advertiseAddr} resolves to another address
 * @param allowInsecure gossip beyond loopback with neither TLS nor keys
 * @param clusterLabelVerificationDisabled speak with nodes of any label, while one is being changed
 * @param tlsCertPath this node's certificate in PEM, then those between it and the CA
 * @param tlsKeyPath its private key in PEM, PKCS #8
 * @param tlsCaPath PEM files, separated by commas, of those who sign nodes' certificates; empty:
 *     those that the JDK trusts
 * @param tlsServerName what a peer's certificate must name; empty: the address dialed
 * @param tlsInsecureSkipVerify take any certificate of the node dialed
 * @param encryptionKeysFile one key a line, the first one encrypts; empty: no encryption by keys
 * @param joinMembers {@code HOST:PORT}, {@code dns+NAME:PORT}, {@code dnssrv+NAME[:PORT]} or {@code
 *     dnssrvnoa+NAME[:PORT]}
 * @param joinThroughStore gossip with the daemons whose addresses are in the stores of the rings
 * @param waitForCluster don't begin a cluster, although there are no seeds, saved peers or stores
 */
public record MemberlistConfig(
    Engine engine,
    Transport transport,
    String bindAddr,
    int bindPort,
    String advertiseAddr,
    int advertisePort,
    boolean followAdvertisedName,
    boolean allowInsecure,
    List<String> joinMembers,
    boolean joinThroughStore,
    boolean waitForCluster,
    String clusterLabel,
    Duration rejoinInterval,
    Duration pingInterval,
    Duration gossipInterval,
    int gossipNodes,
    Duration pullPushInterval,
    Duration leftIngestersTimeout,
    Duration tombstoneRetention,
    boolean clusterLabelVerificationDisabled,
    boolean tlsEnabled,
    String tlsCertPath,
    String tlsKeyPath,
    String tlsCaPath,
    String tlsServerName,
    boolean tlsInsecureSkipVerify,
    ClientAuth tlsClientAuth,
    String encryptionKeysFile,
    ZoneAwareRouting zoneAwareRouting) {

  private static final int USUAL_PORT = 7946;

  public MemberlistConfig {
    bindAddr = HostPort.host(bindAddr);
    advertiseAddr = HostPort.host(advertiseAddr);
    InvalidSetting.unless(
        HostPort.isHost(bindAddr), "bind_addr", bindAddr, "an address or a host name");
    InvalidSetting.unlessWithin("bind_port", bindPort, 0, 65535);
    InvalidSetting.unless(
        advertiseAddr.isEmpty() || HostPort.isHost(advertiseAddr),
        "advertise_addr",
        advertiseAddr,
        "an address or a host name");
    InvalidSetting.unlessWithin("advertise_port", advertisePort, 0, 65535);
    joinMembers =
        joinMembers.stream()
            .map(seed -> withPort(seed, bindPort == 0 ? USUAL_PORT : bindPort))
            .toList();
    for (String seed : joinMembers) {
      InvalidSetting.unless(
          seedHost(seed).isPresent(),
          "join_members",
          seed,
          "HOST:PORT, dns+NAME:PORT or dnssrv+NAME for each seed");
    }
    InvalidSetting.unless(
        clusterLabel.length() <= 255, "cluster_label", clusterLabel, "at most 255 characters");
    InvalidSetting.unlessWithin("rejoin_interval", rejoinInterval, "1s", "24h");
    InvalidSetting.unlessWithin("ping_interval", pingInterval, "50ms", "10s");
    InvalidSetting.unlessWithin("gossip_interval", gossipInterval, "10ms", "1m");
    InvalidSetting.unlessWithin("gossip_nodes", gossipNodes, 1, 100);
    InvalidSetting.unlessWithin("pull_push_interval", pullPushInterval, "1s", "1h");
    InvalidSetting.unlessWithin("left_ingesters_timeout", leftIngestersTimeout, "1s", "8760h");
    InvalidSetting.unlessWithin("tombstone_retention", tombstoneRetention, "1m", "8760h");
  }

  /** An IPv6 address needs its brackets, because its last group could be meant as a port. */
  private static String withPort(String seed, int port) {
    String completed = HostPort.address(seed.strip() + ":" + port);
    String written = HostPort.address(seed);
    return seedHost(written).isEmpty() && seedHost(completed).isPresent() ? completed : written;
  }

  /** Whether this node has seeds, or finds them in a store. */
  public boolean looksForPeers() {
    return !joinMembers.isEmpty() || joinThroughStore;
  }

  /** By what gossip is protected; TLS where both are named, which {@link ConfigCheck} refuses. */
  public Protection protection() {
    if (tlsEnabled) {
      return new Tls(
          Path.of(tlsCertPath),
          Path.of(tlsKeyPath),
          Arrays.stream(tlsCaPath.split(","))
              .map(String::strip)
              .filter(path -> !path.isEmpty())
              .map(Path::of)
              .toList(),
          tlsServerName,
          tlsInsecureSkipVerify,
          tlsClientAuth.asked());
    }
    return encryptionKeysFile.isEmpty()
        ? new Protection.None()
        : new SharedKeys(Path.of(encryptionKeysFile));
  }

  /** Which nodes may connect, and how connections are protected. */
  public MeshConfig.Security security() {
    return new MeshConfig.Security(clusterLabelVerificationDisabled, protection());
  }

  /** The host that {@code seed} names, or nothing if it is not a seed. */
  static Optional<String> seedHost(String seed) {
    for (String prefix : List.of("dnssrv+", "dnssrvnoa+")) {
      if (seed.startsWith(prefix)) {
        String name = seed.substring(prefix.length()); // the port is that of the SRV record
        return HostPort.isHost(name) ? Optional.of(name) : writtenHost(name);
      }
    }
    String address = seed.startsWith("dns+") ? seed.substring("dns+".length()) : seed;
    return writtenHost(address);
  }

  private static Optional<String> writtenHost(String address) {
    return HostPort.parse(address).filter(parsed -> parsed.port() > 0).map(HostPort::host);
  }

  /**
   * Gossip within a zone, and by a few bridges across: less traffic between zones. Named as in
   * dskit.
   *
   * @param instanceAvailabilityZone empty: the {@code instance_zone} of the first ring that has one
   */
  public record ZoneAwareRouting(boolean enabled, String instanceAvailabilityZone, Role role) {
    public ZoneAwareRouting {
      InvalidSetting.unless(
          instanceAvailabilityZone.length() <= 255,
          "instance_availability_zone",
          instanceAvailabilityZone,
          "at most 255 characters");
    }

    /** What a node does for its zone. */
    public enum Role {
      /** A bridge while its name is among the two lowest of its zone. */
      @JsonProperty("member")
      MEMBER,
      /** A bridge always. */
      @JsonProperty("bridge")
      BRIDGE
    }
  }

  /** What carries the gossip. */
  public enum Engine {
    @JsonProperty("scalecube")
    SCALECUBE,
    /** The wire of hashicorp/memberlist as dskit uses it. */
    @JsonProperty("memberlist")
    MEMBERLIST
  }

  /** How the engine {@code memberlist} sends packets. */
  public enum Transport {
    /** As Grafana's dskit does. */
    @JsonProperty("tcp")
    TCP,
    /** As Serf and Consul do. */
    @JsonProperty("udp")
    UDP
  }

  /** What the certificate of a caller is asked for. */
  public enum ClientAuth {
    @JsonProperty("require")
    REQUIRE,
    @JsonProperty("want")
    WANT,
    @JsonProperty("none")
    NONE;

    private Tls.ClientAuth asked() {
      return Tls.ClientAuth.valueOf(name());
    }
  }
}
