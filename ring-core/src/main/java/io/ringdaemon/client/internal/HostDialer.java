package io.ringdaemon.client.internal;

import java.io.IOException;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Takes one connection through the addresses of a name, because Java only tries the first.
 *
 * <p>Each address gets a share of the time, so that a host that is down doesn't use it all up. The
 * first address that was too slow gets a second turn at the end. The last turn has the rest of the
 * time, so a slow network costs no connection.
 *
 * <p><b>Threading:</b> one thread at a time. <b>Bounds:</b> {@value #MAX_ADDRESSES} addresses.
 */
public final class HostDialer {
  public static final int MAX_ADDRESSES = 16;
  private static final Duration MAX_SHARE = Duration.ofSeconds(3);

  /** Makes the socket for one attempt. A socket that has failed to connect can't be used again. */
  public interface Sockets {
    Socket next() throws IOException;
  }

  private final List<InetAddress> turns;
  private final Duration share;
  private int turn;
  private boolean hasSecondTurn;

  /** {@code addresses} must not be empty. */
  public HostDialer(List<InetAddress> addresses, Duration limit) {
    turns = new ArrayList<>(addresses.subList(0, Math.min(addresses.size(), MAX_ADDRESSES)));
    share = Duration.ofMillis(Math.min(limit.toMillis() / turns.size(), MAX_SHARE.toMillis()) + 1);
  }

  /** All addresses of {@code host}; none if there is no such host. Blocks. */
  public static List<InetAddress> addresses(String host) {
    try {
      return List.of(InetAddress.getAllByName(host));
    } catch (UnknownHostException unknown) {
      return List.of();
    }
  }

  /** The address as the host of a URL. */
  public static String inUrl(InetAddress address) {
    String text = address.getHostAddress();
    return address instanceof Inet6Address ? "[" + text + "]" : text;
  }

  /** Connects to the first address that accepts, or throws the first failure. Blocks. */
  public static Socket connect(String host, int port, Duration limit, Sockets sockets)
      throws IOException {
    List<InetAddress> addresses = addresses(host);
    if (addresses.isEmpty()) { // a SOCKS proxy may know the name; without one, this fails
      return connect(sockets.next(), InetSocketAddress.createUnresolved(host, port), limit);
    }
    long end = System.nanoTime() + limit.toNanos();
    var dialer = new HostDialer(addresses, limit);
    IOException first = null;
    while (true) {
      Duration time = dialer.share().orElse(Duration.ofNanos(end - System.nanoTime()));
      Socket socket = sockets.next();
      try {
        return connect(socket, new InetSocketAddress(dialer.address(), port), time);
      } catch (IOException failure) {
        first = first == null ? failure : first;
        if (!dialer.moveOn(failure instanceof SocketTimeoutException)) {
          throw first;
        }
      }
    }
  }

  private static Socket connect(Socket socket, InetSocketAddress to, Duration limit)
      throws IOException {
    try {
      socket.connect(to, (int) Math.max(1, limit.toMillis())); // 0 would mean no limit
      return socket;
    } catch (IOException failure) {
      socket.close();
      throw failure;
    }
  }

  /** The one to try now. */
  public InetAddress address() {
    return turns.get(turn);
  }

  /** How long connecting to it may take; empty if it gets all the time that is left. */
  public Optional<Duration> share() {
    return turn + 1 < turns.size() ? Optional.of(share) : Optional.empty();
  }

  /** After a failure to connect. Returns false if no address is left. */
  public boolean moveOn(boolean wasTooSlow) {
    if (wasTooSlow && share().isPresent() && !hasSecondTurn) {
      hasSecondTurn = true;
      turns.add(address());
    }
    return ++turn < turns.size();
  }
}
