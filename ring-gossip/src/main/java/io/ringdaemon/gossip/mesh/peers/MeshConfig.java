package io.ringdaemon.gossip.mesh.peers;

import io.ringdaemon.gossip.mesh.security.Protection;
import io.ringdaemon.gossip.mesh.wire.Address;
import io.ringdaemon.gossip.mesh.wire.AdvertiseAddress;
import io.ringdaemon.gossip.mesh.wire.TextCheck;
import io.ringdaemon.gossip.mesh.wire.Wire;
import io.ringdaemon.proto.Hello;
import java.time.Duration;
import java.util.List;

/**
 * The mesh configuration of a node.
 *
 * @param nodeName name of this node; doesn't change on restart
 * @param life start time of this process, Unix milliseconds
 * @param bindHost interface to listen on, name or literal
 * @param bindPort port to listen on; 0 takes any free one
 * @param advertiseHost host that peers connect to; if empty, {@code bindHost}, or an address chosen
 *     by {@link AdvertiseAddress} if that is a wildcard
 * @param advertisePort port that peers connect to; 0 for the bound port
 * @param followsName the address is outdated when {@code advertiseHost} resolves to another one
 * @param seeds addresses of other nodes ({@link Seed}); names are resolved again for each attempt
 * @param withoutSeeds what this node does if it has no seeds, and has never had a peer
 * @param hasVoters the cluster has voters, so no node can begin it alone
 * @param clusterLabel only nodes with the same label connect to each other; may be empty
 * @param zone may be empty
 * @param httpAddress address of this node's HTTP server; may be empty
 * @param release version of the program, may be empty
 * @param rejoinInterval how often lost peers and seeds are contacted again
 * @param pingInterval how often this node checks that a peer is alive
 * @param security which nodes may connect, and how connections are protected
 */
public record MeshConfig(
    String nodeName,
    long life,
    String bindHost,
    int bindPort,
    String advertiseHost,
    int advertisePort,
    boolean followsName,
    List<String> seeds,
    WithoutSeeds withoutSeeds,
    boolean hasVoters,
    String clusterLabel,
    String zone,
    String httpAddress,
    String release,
    Duration rejoinInterval,
    Duration pingInterval,
    Security security) {
  /**
   * Access control and encryption.
   *
   * @param anyLabel accept nodes with any label, while the label is being changed
   */
  public record Security(boolean anyLabel, Protection protection) {}

  /** How a node without seeds gets its cluster. */
  public enum WithoutSeeds {
    /** It begins one, unless a cluster calls it first. */
    BEGINS,
    /** It waits until it meets a peer. */
    WAITS,
    /** It finds its peers in etcd or Consul. */
    ASKS_STORE
  }

  private static final int MAX_NAME = 128;
  private static final int MAX_TEXT = 255;
  private static final int MAX_SEEDS = 1_000;

  public MeshConfig {
    seeds = List.copyOf(seeds);
    text("nodeName", nodeName, 1, MAX_NAME);
    text("bindHost", bindHost, 1, MAX_TEXT);
    text("advertiseHost", advertiseHost, 0, MAX_TEXT);
    text("clusterLabel", clusterLabel, 0, MAX_TEXT);
    text("zone", zone, 0, MAX_TEXT);
    text("httpAddress", httpAddress, 0, MAX_TEXT);
    text("release", release, 0, MAX_TEXT);
    if (life < 0) {
      throw new IllegalArgumentException("life must not be negative: " + life);
    }
    port("bindPort", bindPort);
    port("advertisePort", advertisePort);
    if (seeds.size() > MAX_SEEDS) {
      throw new IllegalArgumentException(
          "seeds: at most " + MAX_SEEDS + ", there are " + seeds.size());
    }
    for (String seed : seeds) {
      if (Seed.parse(seed).isEmpty()) {
        throw new IllegalArgumentException(
            "seeds must be host:port, dns+name:port or dnssrv+name each: " + seed);
      }
    }
    if (Address.literal(advertiseHost, 1).filter(address -> !address.dialable()).isPresent()) {
      throw new IllegalArgumentException(
          "advertiseHost "
              + advertiseHost
              + " is no address that peers can connect to: set it to this host's own");
    }
    if (rejoinInterval.compareTo(Duration.ofMillis(100)) < 0) {
      throw new IllegalArgumentException(
          "rejoinInterval must be at least 100ms: " + rejoinInterval);
    }
    if (pingInterval.compareTo(Duration.ofMillis(50)) < 0) {
      throw new IllegalArgumentException("pingInterval must be at least 50ms: " + pingInterval);
    }
  }

  /** How this node introduces itself to peers. */
  public Hello hello(String memberId, Address advertised) {
    return Wire.hello()
        .setClusterLabel(clusterLabel)
        .setName(nodeName)
        .setLife(life)
        .setMemberId(memberId)
        .setAddress(advertised.toString())
        .setZone(zone)
        .setHttpAddress(httpAddress(advertised))
        .setRelease(release)
        .build();
  }

  /** The HTTP address, with a wildcard replaced by the advertised host. */
  private String httpAddress(Address advertised) {
    return Address.written(httpAddress)
        .flatMap(http -> Address.literal(http.host(), http.port()))
        .filter(http -> http.ip().isAnyLocalAddress())
        .map(http -> advertised.host() + ":" + http.port())
        .orElse(httpAddress);
  }

  private static void text(String field, String value, int shortest, int longest) {
    if (value.length() < shortest || value.length() > longest || !TextCheck.printable(value)) {
      throw new IllegalArgumentException(
          field + " must have " + shortest + " to " + longest + " printable characters: " + value);
    }
  }

  private static void port(String field, int value) {
    if (value < 0 || value > 65_535) {
      throw new IllegalArgumentException(field + " must be 0 to 65535: " + value);
    }
  }
}
