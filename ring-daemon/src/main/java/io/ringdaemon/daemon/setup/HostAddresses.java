package io.ringdaemon.daemon.setup;

import io.ringdaemon.daemon.config.HostPort;
import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.gossip.mesh.wire.Address;
import io.ringdaemon.gossip.mesh.wire.HostNetwork;
import io.ringdaemon.text.Printable;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Reads the gossip addresses of hosts, and finds that of this host. A host is {@code IP:PORT} or
 * {@code NAME:PORT}. Names are kept, so that they can be pointed at another machine.
 *
 * @param temporary addresses of this host that don't last
 */
record HostAddresses(HostNetwork network, Set<InetAddress> temporary) {
  private static final int GOSSIP_PORT = 7946;
  private static final int IPV6_PREFIX_BYTES = 8;

  /** Debian gives a host's own name this address. */
  private static final String OWN_NAME = "127.0.1.1";

  /** The hosts of {@code --hosts}, each with a port. */
  static List<String> parse(List<String> given) {
    List<String> hosts = given.stream().map(host -> parse("--hosts", host)).toList();
    List<Address> all = new ArrayList<>();
    for (String host : hosts) {
      Address address = lookUp(host).getFirst();
      if (all.contains(address)) {
        throw wrong("--hosts has " + address + " twice.");
      }
      all.add(address);
    }
    for (int i = 0; i < all.size(); i++) {
      if (all.get(i).ip().isLoopbackAddress()
          && !isOwnName(hosts.get(i))
          && all.stream().anyMatch(other -> !other.ip().isLoopbackAddress())) {
        throw wrong(
            "%s is the loopback address %s here, which other hosts can't reach. Give --hosts its IP address in your network."
                .formatted(given.get(i), all.get(i).host()));
      }
    }
    return hosts;
  }

  private static String parse(String option, String text) {
    HostPort written = written(text, GOSSIP_PORT);
    String invalid =
        "Invalid %s \"%s\": use the address or name of a host, as HOST or HOST:PORT."
            .formatted(option, text);
    if (!HostPort.isHost(written.host())) {
      throw wrong(invalid);
    }
    List<Address> found = lookUp(written.toString());
    if (found.isEmpty()) {
      throw wrong("Unknown host \"%s\". Give %s its IP address.".formatted(written.host(), option));
    }
    if (!found.getFirst().dialable()) {
      throw wrong(invalid);
    }
    return written.hasName() ? written.toString() : found.getFirst().toString();
  }

  static HostPort written(String text, int defaultPort) {
    return HostPort.parse(text.strip()).orElse(new HostPort(HostPort.host(text), defaultPort));
  }

  static List<Address> lookUp(String host) {
    return lookUp(host, GOSSIP_PORT);
  }

  /** The addresses of a host or a seed now; empty if its name is unknown. */
  static List<Address> lookUp(String host, int defaultPort) {
    HostPort written = written(host.replaceFirst("^dns\\+", ""), defaultPort);
    try {
      return HostPort.isHost(written.host())
          ? Stream.of(InetAddress.getAllByName(written.host()))
              .map(ip -> Address.of(ip, written.port()))
              .toList()
          : List.of();
    } catch (UnknownHostException unknown) {
      return List.of();
    }
  }

  /** Whether two lists name the same hosts, by names or by their addresses now. */
  static boolean same(List<String> hosts, List<String> others) {
    return hosts.size() == others.size() && missing(hosts, others).isEmpty();
  }

  /** Those of {@code hosts} that {@code others} have neither by name nor by address. */
  static List<String> missing(List<String> hosts, List<String> others) {
    List<String> unnamed = hosts.stream().filter(host -> !others.contains(host)).toList();
    List<Address> known =
        unnamed.isEmpty()
            ? List.of()
            : others.stream().flatMap(other -> lookUp(other).stream()).toList();
    return unnamed.stream()
        .filter(host -> lookUp(host).stream().noneMatch(known::contains))
        .toList();
  }

  /** Whether a seed or voter is the node at {@code own}. */
  static boolean standsFor(String host, Address own) {
    return lookUp(host, own.port()).contains(own)
        || (isOwnName(host) && written(host, own.port()).port() == own.port());
  }

  /** The addresses of those {@code hosts} that aren't the node at {@code own}. */
  static List<Address> others(List<String> hosts, Address own) {
    return hosts.stream()
        .filter(host -> !standsFor(host, own))
        .flatMap(host -> lookUp(host).stream())
        .toList();
  }

  /** The names, without ports, that {@code hosts} have for the node at {@code own}. */
  static List<String> names(List<String> hosts, Address own) {
    return hosts.stream()
        .filter(host -> standsFor(host, own))
        .map(host -> written(host.replaceFirst("^dns\\+", ""), own.port()))
        .filter(HostPort::hasName)
        .map(HostPort::host)
        .toList();
  }

  private static boolean isOwnName(String host) {
    return written(host, GOSSIP_PORT).hasName()
        && lookUp(host).stream().anyMatch(address -> address.host().equals(OWN_NAME));
  }

  /**
   * The address that {@code --address} gives, or the one of {@code hosts} that this host has. A
   * host that joins needn't be among them: then it takes the address from which it reaches them.
   */
  Address own(Optional<String> given, List<String> hosts, boolean joining) {
    Address own =
        given.map(text -> given(text, hosts, joining)).orElseGet(() -> find(hosts, joining));
    if (temporary.contains(own.ip())) {
      throw wrong(
          own.host() + " is a temporary address, which this host will lose. " + ownAddresses());
    }
    return own;
  }

  /**
   * The same for a cluster in a store, which has no list of hosts. It is the address from which
   * this host reaches the other daemons, or else the store. If the store is on loopback, as a
   * Consul agent often is, that says nothing, and the host must have only one address.
   */
  Address ownBeside(Optional<String> given, ClusterStore store, List<String> peers) {
    List<String> hosts =
        store.address().addresses().stream()
            .map(address -> new HostPort(written(address, 0).host(), GOSSIP_PORT).toString())
            .filter(host -> lookUp(host).stream().anyMatch(it -> !it.ip().isLoopbackAddress()))
            .toList();
    if (given.isPresent() || !peers.isEmpty() || !hosts.isEmpty()) {
      return own(given, peers.isEmpty() ? hosts : peers, true);
    }
    List<InetAddress> all = lastingAddresses().filter(ip -> !ip.isLoopbackAddress()).toList();
    if (all.size() > 1) {
      throw wrong(
          "Give --address the address at which other hosts reach this one. " + ownAddresses());
    }
    return Address.of(
        all.isEmpty() ? InetAddress.getLoopbackAddress() : all.getFirst(), GOSSIP_PORT);
  }

  private Address given(String text, List<String> hosts, boolean joining) {
    String host = parse("--address", text);
    Address address =
        ownAddress(host, hosts)
            .or(() -> lookUp(host).stream().filter(it -> isPublic(it.ip())).findFirst())
            .orElseThrow(() ->
                wrong(
                    "%s isn't an address of this host. %s Behind NAT, give its public address."
                        .formatted(lookUp(host).getFirst().host(), ownAddresses())));
    if (!joining && hosts.stream().noneMatch(listed -> standsFor(listed, address))) {
      throw wrong("--address must be one of --hosts, and " + address + " isn't.");
    }
    return address;
  }

  private Address find(List<String> hosts, boolean joining) {
    List<Address> own =
        hosts.stream().flatMap(host -> ownAddress(host, hosts).stream()).distinct().toList();
    if (own.size() > 1) {
      throw wrong("This host has several of the addresses " + own + ". Choose one with --address.");
    }
    if (own.size() == 1) {
      return own.getFirst();
    }
    if (!joining) {
      throw wrong(
          "None of --hosts is an address of this host. %s Behind NAT, give its public address with --address."
              .formatted(ownAddresses()));
    }
    return routeTo(hosts)
        .orElseThrow(() ->
            new CommandFailure(
                ExitCode.NO,
                "This host has no route to %s. Check the network and the names, or use --address."
                    .formatted(String.join(", ", hosts)),
                true));
  }

  /** The address of {@code host} that this host has. */
  private Optional<Address> ownAddress(String host, List<String> hosts) {
    Optional<Address> own = lookUp(host).stream().filter(this::isOwn).findFirst();
    return isOwnName(host)
        ? own.map(it -> routeTo(hosts).map(from -> Address.of(from.ip(), it.port())).orElse(it))
        : own;
  }

  /** The lasting address from which this host reaches other hosts, with their port. */
  private Optional<Address> routeTo(List<String> hosts) {
    return hosts.stream()
        .flatMap(host -> lookUp(host).stream())
        .filter(seed -> !seed.ip().isLoopbackAddress())
        .flatMap(seed ->
            network
                .sourceAddress(seed.ip())
                .map(ip -> Address.of(lasting(ip), seed.port()))
                .stream())
        .filter(Address::dialable)
        .findFirst();
  }

  /** For a temporary address, the one with the same prefix that it was derived from. */
  private InetAddress lasting(InetAddress ip) {
    if (!temporary.contains(ip)) {
      return ip;
    }
    byte[] prefix = Arrays.copyOf(ip.getAddress(), IPV6_PREFIX_BYTES);
    return lastingAddresses()
        .filter(own -> Arrays.equals(prefix, Arrays.copyOf(own.getAddress(), IPV6_PREFIX_BYTES)))
        .findFirst()
        .orElse(ip);
  }

  /** Otherwise it is behind NAT. */
  boolean isOwn(Address address) {
    return address.ip().isLoopbackAddress() || network.has(address.ip());
  }

  /** A private address that the host doesn't have is more likely a typing error than NAT. */
  private static boolean isPublic(InetAddress ip) {
    boolean uniqueLocal = !(ip instanceof Inet4Address) && (ip.getAddress()[0] & 0xfe) == 0xfc;
    return !ip.isSiteLocalAddress() && !ip.isLinkLocalAddress() && !uniqueLocal;
  }

  private Stream<InetAddress> lastingAddresses() {
    return network.interfaceAddresses().stream()
        .map(HostNetwork.InterfaceAddress::ip)
        .filter(ip -> !ip.isLinkLocalAddress() && !temporary.contains(ip));
  }

  private String ownAddresses() {
    String all =
        lastingAddresses()
            .map(ip -> Address.of(ip, GOSSIP_PORT).host())
            .collect(Collectors.joining(", "));
    return "It has " + (all.isEmpty() ? "only loopback" : all) + ".";
  }

  private static CommandFailure wrong(String why) {
    return new CommandFailure(ExitCode.USAGE, Printable.text(why));
  }
}
