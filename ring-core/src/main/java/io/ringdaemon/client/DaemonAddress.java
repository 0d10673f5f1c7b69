package io.ringdaemon.client;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.function.Supplier;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;
import org.jspecify.annotations.Nullable;

/**
 * Where a daemon serves HTTP, and how to connect to it.
 *
 * <p><b>Threading:</b> any thread.
 */
final class DaemonAddress {
  private final URI url;
  private final AccessToken token;
  private final Supplier<SSLSocketFactory> tls;
  private volatile @Nullable SSLSocketFactory sockets; // made on first use, because that is slow
  private volatile boolean upgraded; // the URL says http, but the daemon has demanded TLS

  /** {@code url} must have passed {@link #check}. */
  DaemonAddress(URI url, AccessToken token, Supplier<SSLSocketFactory> tls) {
    this.url = url;
    this.token = token;
    this.tls = tls;
  }

  /** Returns {@code url} if it is one of http or https. */
  static URI check(URI url) {
    boolean http = "http".equals(url.getScheme()) || "https".equals(url.getScheme());
    if (!http || url.getHost() == null || url.getPort() > 65_535) {
      throw new IllegalArgumentException("expected a URL like http://127.0.0.1:7980, got " + url);
    }
    return url;
  }

  static int port(URI url) {
    return url.getPort() > 0 ? url.getPort() : url.getScheme().equals("https") ? 443 : 80;
  }

  /** Decided by the text alone, because another name could resolve differently later. */
  static boolean isLoopback(URI url) {
    String host = url.getHost();
    try {
      return host.startsWith("[")
          ? InetAddress.getByName(host).isLoopbackAddress()
          : host.matches("(?i)localhost|127(\\.\\d{1,3}){3}");
    } catch (UnknownHostException invalid) {
      return false;
    }
  }

  AccessToken token() {
    return token;
  }

  /** The value of the header Host. */
  String host() {
    return url.getHost() + ":" + port(url);
  }

  /** Uses TLS from now on, if the daemon is on this host; returns whether it is. */
  boolean upgrade() {
    upgraded = isLoopback(url);
    return upgraded;
  }

  /** Connects {@code plain}, and returns the socket to use. With TLS that is another one. */
  Socket connect(Socket plain, Duration timeout) throws IOException {
    String host = url.getHost().replaceAll("^\\[|\\]$", "");
    InetAddress address = InetAddress.getByName(host);
    int millis = (int) timeout.toMillis();
    plain.setTcpNoDelay(true);
    plain.connect(new InetSocketAddress(address, port(url)), millis);
    plain.setSoTimeout(millis);
    if (!upgraded && url.getScheme().equals("http")) {
      return plain;
    }
    try {
      return encrypted(plain, host, address.isLoopbackAddress());
    } catch (IOException e) {
      upgraded = false; // the daemon may have been restarted without TLS
      throw e;
    }
  }

  /** The certificate may name only the address that other hosts use, so loopback isn't compared. */
  private Socket encrypted(Socket plain, String host, boolean loopback) throws IOException {
    SSLSocketFactory factory = sockets;
    if (factory == null) {
      factory = tls.get();
      sockets = factory;
    }
    SSLSocket socket = (SSLSocket) factory.createSocket(plain, host, port(url), true);
    SSLParameters parameters = socket.getSSLParameters();
    parameters.setEndpointIdentificationAlgorithm(loopback ? "" : "HTTPS");
    socket.setSSLParameters(parameters);
    socket.startHandshake();
    return socket;
  }

  @Override
  public String toString() {
    return url.toString();
  }
}
