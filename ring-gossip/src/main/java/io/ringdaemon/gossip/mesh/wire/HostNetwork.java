package io.ringdaemon.gossip.mesh.wire;

import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** The addresses and routes of this host. May block briefly, so call it off the loop. */
public interface HostNetwork {
  /** The source address for packets to {@code to}; empty without a route. */
  Optional<InetAddress> sourceAddress(InetAddress to);

  /** Addresses of all interfaces that are up and not loopback, in the order of their index. */
  List<InterfaceAddress> interfaceAddresses();

  /** Whether an interface that is up has this address. */
  default boolean has(InetAddress ip) {
    return interfaceAddresses().stream().anyMatch(address -> address.ip().equals(ip));
  }

  /** An address and the interface that has it. */
  record InterfaceAddress(String interfaceName, InetAddress ip) {}

  /** The host we run on. */
  HostNetwork SYSTEM =
      new HostNetwork() {
        @Override
        public Optional<InetAddress> sourceAddress(InetAddress to) {
          try (DatagramSocket socket = new DatagramSocket()) {
            socket.connect(new InetSocketAddress(to, 9)); // sends nothing: only asks for the route
            return Optional.of(socket.getLocalAddress());
          } catch (IOException | RuntimeException noRoute) {
            return Optional.empty();
          }
        }

        @Override
        public List<InterfaceAddress> interfaceAddresses() {
          List<InterfaceAddress> addresses = new ArrayList<>();
          try {
            List<NetworkInterface> all = Collections.list(NetworkInterface.getNetworkInterfaces());
            all.sort(Comparator.comparingInt(NetworkInterface::getIndex));
            for (NetworkInterface one : all) {
              if (one.isUp() && !one.isLoopback()) {
                one.inetAddresses()
                    .forEach(ip -> addresses.add(new InterfaceAddress(one.getName(), ip)));
              }
            }
          } catch (SocketException none) {
            return addresses; // treated like a host without interfaces
          }
          return addresses;
        }
      };
}
