package io.ringdaemon.daemon.config;

import io.ringdaemon.gossip.mesh.wire.Address;
import java.io.IOException;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.InterfaceAddress;
import java.net.NetworkInterface;
import java.net.Socket;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import tools.jackson.databind.node.JsonNodeFactory;

/**
 * The address that a host has instead of the configured one, for example from DHCP after a power
 * cut (docs/runbooks.md, "A host has a new address").
 */
public record NewAddress(String configured, String actual) {
  /**
   * Empty unless {@code bind_addr} is gone and the host has exactly one lasting address in its
   * subnet. Also empty until the node has met a peer, because it is probably a typing error then,
   * and if a port is unprotected, because a firewall may guard only the configured address.
   */
  public static Optional<NewAddress> find(DaemonConfig config) {
    String configured = config.memberlist().bindAddr();
    if (config.memberlist().allowInsecure()
        || config.server().allowInsecure()
        || !Files.exists(Path.of(config.dataDir(), "peers"))) {
      return Optional.empty();
    }
    return Address.literal(configured, 1)
        .map(Address::ip)
        .filter(ip -> !canBind(ip))
        .map(NewAddress::inSameSubnet)
        .filter(found -> found.size() == 1)
        .map(found -> new NewAddress(configured, found.getFirst()));
  }

  private static boolean canBind(InetAddress ip) {
    try (Socket socket = new Socket()) {
      socket.bind(new InetSocketAddress(ip, 0));
      return true;
    } catch (IOException gone) {
      return false;
    }
  }

  private static List<String> inSameSubnet(InetAddress ip) {
    Set<InetAddress> temporary = TemporaryAddresses.ofThisHost();
    try {
      return NetworkInterface.networkInterfaces()
          .flatMap(one -> one.getInterfaceAddresses().stream())
          .filter(own -> contains(own, ip.getAddress()) && !temporary.contains(own.getAddress()))
          .map(own -> own.getAddress().getHostAddress().replaceFirst("%.*", ""))
          .toList();
    } catch (SocketException unknown) {
      return List.of();
    }
  }

  private static boolean contains(InterfaceAddress subnet, byte[] ip) {
    byte[] own = subnet.getAddress().getAddress();
    int differingBits = new BigInteger(1, own).xor(new BigInteger(1, ip)).bitLength();
    return own.length == ip.length
        && differingBits <= 8 * ip.length - subnet.getNetworkPrefixLength();
  }

  /** Sets the new address in each option that names this host by the old one. */
  List<Layer> layers(DaemonConfig config) {
    Map<List<String>, String> options = new HashMap<>();
    options.put(List.of("memberlist", "bind_addr"), config.memberlist().bindAddr());
    options.put(List.of("memberlist", "advertise_addr"), config.memberlist().advertiseAddr());
    options.put(List.of("server", "http_listen_address"), config.server().httpListenAddress());
    config
        .rings()
        .forEach((name, ring) ->
            options.put(List.of("rings", name, "instance_addr"), ring.instanceAddr()));
    options.values().removeIf(value -> !value.equals(configured));
    return options.keySet().stream()
        .map(path ->
            Layer.of(path, JsonNodeFactory.instance.stringNode(actual), "this host's new address"))
        .toList();
  }
}
