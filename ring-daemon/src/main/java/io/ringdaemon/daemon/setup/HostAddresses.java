package io.ringdaemon.daemon.setup;

import io.ringdaemon.daemon.config.HostPort;
import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.gossip.mesh.wire.Address;
import io.ringdaemon.gossip.mesh.wire.HostNetwork;
import io.ringdaemon.text.Printable;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** Reads the gossip addresses of hosts, and finds that of this host. */
record HostAddresses(HostNetwork network) {
  private static final int GOSSIP_PORT = 7946;

  /** The addresses of {@code --hosts}, each as {@code IP:PORT}. */
  static List<String> resolve(List<String> hosts) {
    List<Address> all = new ArrayList<>();
    for (String host : hosts) {
      Address address = resolve("--hosts", host);
      if (all.contains(address)) {
        throw wrong("--hosts has " + address + " twice.");
      }
      all.add(address);
    }
    for (int i = 0; i < all.size(); i++) {
      if (all.get(i).ip().isLoopbackAddress()
          && all.stream().anyMatch(other -> !other.ip().isLoopbackAddress())) {
        throw wrong(
            "%s is the loopback address %s here, which other hosts can't reach. Give --hosts its IP address in your network."
                .formatted(hosts.get(i), all.get(i).host()));
      }
    }
    return all.stream().map(Address::toString).toList();
  }

  private static Address resolve(String option, String text) {
    HostPort written =
        HostPort.parse(text.strip()).orElse(new HostPort(HostPort.host(text), GOSSIP_PORT));
    String invalid =
        "Invalid %s \"%s\": use the address or name of a host, as HOST or HOST:PORT."
            .formatted(option, text);
    if (!HostPort.isHost(written.host())) {
      throw wrong(invalid);
    }
    try {
      return Optional.of(Address.of(InetAddress.getByName(written.host()), written.port()))
          .filter(Address::dialable)
          .orElseThrow(() -> wrong(invalid));
    } catch (UnknownHostException unknown) {
      throw wrong("Unknown host \"%s\". Give %s its IP address.".formatted(written.host(), option));
    }
  }

  /**
   * The address that {@code --address} gives, or the one of {@code hosts} that this host has. A
   * host that joins needn't be among them: then it takes the address from which it reaches them.
   */
  Address own(Optional<String> given, List<String> hosts, boolean joining) {
    if (given.isPresent()) {
      Address address = resolve("--address", given.get());
      if (!isOwn(address)) {
        throw wrong(address.host() + " isn't an address of this host. " + ownAddresses());
      }
      if (!joining && !hosts.contains(address.toString())) {
        throw wrong("--address must be one of --hosts, and " + address + " isn't.");
      }
      return address;
    }
    List<Address> all = hosts.stream().flatMap(host -> Address.canonical(host).stream()).toList();
    List<Address> own = all.stream().filter(this::isOwn).toList();
    if (own.size() > 1) {
      throw wrong("This host has several of the addresses " + own + ". Choose one with --address.");
    }
    if (own.size() == 1) {
      return own.get(0);
    }
    if (!joining) {
      throw wrong("None of --hosts is an address of this host. " + ownAddresses());
    }
    return all.stream()
        .flatMap(
            seed ->
                network.sourceAddress(seed.ip()).map(ip -> Address.of(ip, seed.port())).stream())
        .filter(Address::dialable)
        .findFirst()
        .orElseThrow(
            () ->
                new CommandFailure(
                    ExitCode.NO,
                    "This host has no route to %s. Check the network, or use --address."
                        .formatted(String.join(", ", hosts))));
  }

  private boolean isOwn(Address address) {
    return address.ip().isLoopbackAddress() || network.has(address.ip());
  }

  private String ownAddresses() {
    String all =
        network.interfaceAddresses().stream()
            .filter(it -> !it.ip().isLinkLocalAddress())
            .map(it -> Address.of(it.ip(), GOSSIP_PORT).host())
            .collect(Collectors.joining(", "));
    return "It has " + (all.isEmpty() ? "only loopback" : all) + ".";
  }

  private static CommandFailure wrong(String why) {
    return new CommandFailure(ExitCode.USAGE, Printable.text(why));
  }
}
