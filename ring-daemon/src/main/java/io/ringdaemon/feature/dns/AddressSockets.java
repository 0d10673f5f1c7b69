package io.ringdaemon.feature.dns;

import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.ringdaemon.text.Failures;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * A UDP socket for each address of this host, beside the one for all addresses. Resolvers drop an
 * answer that doesn't come from the address they asked (RFC 2181, 4.1), and Java can neither tell
 * where a datagram was sent to nor choose the source of one.
 *
 * <p>A query that still reaches the socket for all addresses is a sign of a new address. Only then
 * are the addresses listed again, at most once a second.
 *
 * <p><b>Threading:</b> the thread of the sockets. <b>Bounds:</b> {@link #MAX_ADDRESSES}.
 */
@SuppressWarnings("FutureReturnValueIgnored") // a failed bind is logged, and tried again
final class AddressSockets {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon");
  private static final int MAX_ADDRESSES = 1_000;
  private static final Duration INTERVAL = Duration.ofSeconds(1);

  /** Lists the addresses of this host. */
  interface Host {
    Host REAL =
        () ->
            NetworkInterface.networkInterfaces().flatMap(NetworkInterface::inetAddresses).toList();

    List<InetAddress> addresses() throws IOException;
  }

  private final Bootstrap udp;
  private final int port;
  private final Host host;
  private final Map<InetAddress, ChannelFuture> sockets = new HashMap<>();
  private long nextUpdate = System.nanoTime();
  private boolean reported; // only the first problem is logged: any client can cause an update

  AddressSockets(Bootstrap udp, int port, Host host) {
    this.udp = udp;
    this.port = port;
    this.host = host;
  }

  /**
   * The socket that answers a query which reached {@code wildcard}. If several addresses are new,
   * it may be the wrong one; the client's next attempt then reaches the right one.
   */
  Channel answering(Channel wildcard, InetAddress client) {
    if (System.nanoTime() - nextUpdate < 0) {
      return wildcard;
    }
    nextUpdate = System.nanoTime() + INTERVAL.toNanos();
    Set<InetAddress> known = Set.copyOf(sockets.keySet());
    update();
    return sockets.entrySet().stream()
        .filter(it -> !known.contains(it.getKey()) && mayReach(client, it.getKey()))
        .map(it -> it.getValue().channel())
        .findFirst()
        .orElse(wildcard);
  }

  private static boolean mayReach(InetAddress client, InetAddress own) {
    return client.getClass().equals(own.getClass())
        && client.isLinkLocalAddress() == own.isLinkLocalAddress();
  }

  /** Binds new addresses, and closes the sockets of those that are gone. */
  void update() {
    List<InetAddress> addresses;
    try {
      addresses = host.addresses();
    } catch (IOException failure) {
      report("can't list this host's addresses: " + Failures.message(failure));
      return;
    }
    if (addresses.size() > MAX_ADDRESSES) {
      report("this host has more than " + MAX_ADDRESSES + " addresses");
      addresses = addresses.subList(0, MAX_ADDRESSES);
    }
    for (Map.Entry<InetAddress, ChannelFuture> known : Map.copyOf(sockets).entrySet()) {
      if (!addresses.contains(known.getKey())) {
        sockets.remove(known.getKey());
        known.getValue().channel().close();
      }
    }
    for (InetAddress address : addresses) {
      if (!sockets.containsKey(address)) {
        ChannelFuture socket = udp.bind(address, port);
        sockets.put(address, socket);
        socket.addListener(bound -> {
          if (!bound.isSuccess()) {
            sockets.remove(address, socket);
            report(
                "can't listen on %s: %s"
                    .formatted(address.getHostAddress(), Failures.message(bound.cause())));
          }
        });
      }
    }
  }

  private void report(String problem) {
    if (!reported) {
      reported = true;
      LOG.log(
          System.Logger.Level.WARNING,
          "DNS answers may come from the wrong address: "
              + problem
              + ". If clients get none, set dns.listen_address to the address that they ask.");
    }
  }
}
