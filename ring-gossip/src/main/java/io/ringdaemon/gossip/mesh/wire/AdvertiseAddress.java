package io.ringdaemon.gossip.mesh.wire;

import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Chooses the address to advertise if this host listens on all addresses. Uses the source address
 * of the route to the first seed on another host, then that of the default route, then the first
 * private address of an interface, then any other. Loopback is used only if all seeds are on
 * loopback and there is no other address. Link-local addresses are never used. Pure.
 */
public final class AdvertiseAddress {
  /** How an address was found, from the worst way to the best. */
  public enum Source {
    LOOPBACK,
    INTERFACE,
    DEFAULT_ROUTE,
    SEED_ROUTE
  }

  /** An address and how it was found; {@code why} says that for the log. */
  public record Chosen(InetAddress ip, Source source, String why) {}

  // Addresses reserved for documentation: no packet is sent, the route is that of everything else.
  private static final List<InetAddress> ANYWHERE =
      List.of(
          Address.literal("192.0.2.1", 9).orElseThrow().ip(),
          Address.literal("2001:db8::1", 9).orElseThrow().ip());

  private AdvertiseAddress() {}

  /** Whether {@code ip} is a wildcard address. */
  public static boolean needed(InetAddress ip) {
    return ip.isAnyLocalAddress();
  }

  /**
   * Chooses an address; empty if there is none that peers could connect to.
   *
   * @param bound what it listens on: only all IPv4 addresses, or all of both families
   * @param seeds where peers are looked for, in the order of the configuration
   */
  public static Optional<Chosen> choose(
      InetAddress bound, List<Address> seeds, HostNetwork network) {
    boolean onlyIpv4 = bound instanceof Inet4Address;
    List<Chosen> loopback = new ArrayList<>();
    for (Address seed : seeds) {
      Optional<Chosen> found =
          network
              .sourceAddress(seed.ip())
              .filter(ip -> fits(ip, onlyIpv4))
              .map(ip ->
                  new Chosen(
                      ip,
                      ip.isLoopbackAddress() ? Source.LOOPBACK : Source.SEED_ROUTE,
                      "by route to seed " + seed));
      if (found.isPresent() && !found.get().ip().isLoopbackAddress()) {
        return found;
      }
      found.ifPresent(loopback::add);
    }
    for (InetAddress elsewhere : ANYWHERE) {
      Optional<InetAddress> ip = network.sourceAddress(elsewhere);
      if (ip.filter(one -> fits(one, onlyIpv4) && !one.isLoopbackAddress()).isPresent()) {
        return ip.map(one -> new Chosen(one, Source.DEFAULT_ROUTE, "by the default route"));
      }
    }
    List<HostNetwork.InterfaceAddress> addresses =
        network.interfaceAddresses().stream()
            .filter(address -> fits(address.ip(), onlyIpv4) && !address.ip().isLoopbackAddress())
            .toList();
    return addresses.stream()
        .filter(address -> isPrivate(address.ip()))
        .findFirst()
        .or(() -> addresses.stream().findFirst())
        .map(address ->
            new Chosen(
                address.ip(),
                Source.INTERFACE,
                "the address of interface " + address.interfaceName()))
        .or(() -> loopback.stream().findFirst());
  }

  /**
   * The address to use instead of {@code old}, now that the network may have changed. Empty if the
   * new choice is a worse guess, as while a link is down.
   */
  public static Optional<Chosen> better(
      Chosen old, InetAddress bound, List<Address> seeds, HostNetwork network) {
    boolean stillRouted =
        old.source() == Source.DEFAULT_ROUTE
            ? network.has(old.ip())
            : seeds.stream()
                .anyMatch(seed -> network.sourceAddress(seed.ip()).equals(Optional.of(old.ip())));
    return choose(bound, seeds, network)
        .filter(now -> !now.ip().equals(old.ip()))
        .filter(now -> now.source().compareTo(old.source()) >= (stillRouted ? 1 : 0));
  }

  private static boolean fits(InetAddress ip, boolean onlyIpv4) {
    return (ip instanceof Inet4Address || !onlyIpv4)
        && !ip.isAnyLocalAddress()
        && !ip.isMulticastAddress()
        && !ip.isLinkLocalAddress();
  }

  /** RFC 1918 and unique local IPv6. */
  private static boolean isPrivate(InetAddress ip) {
    return ip.isSiteLocalAddress()
        || (!(ip instanceof Inet4Address) && (ip.getAddress()[0] & 0xfe) == 0xfc);
  }
}
