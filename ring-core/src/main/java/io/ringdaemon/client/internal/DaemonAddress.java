package io.ringdaemon.client.internal;

import java.io.IOException;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.Socket;
import java.net.SocketException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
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
public final class DaemonAddress {
  private final ClientKind kind;
  private final DaemonUrl url;
  private final AccessToken token;
  private final Optional<Supplier<SSLSocketFactory>> tls; // empty: the default of the JVM
  private volatile @Nullable SSLSocketFactory sockets; // made on first use, because that is slow
  private volatile boolean upgraded; // the URL says http, but the daemon has demanded TLS

  DaemonAddress(
      ClientKind kind, DaemonUrl url, AccessToken token, Optional<Supplier<SSLSocketFactory>> tls) {
    this.kind = kind;
    this.url = url;
    this.token = token;
    this.tls = tls;
  }

  ClientKind kind() {
    return kind;
  }

  /** With https while the daemon demands that. */
  public DaemonUrl url() {
    return upgraded ? url.withTls() : url;
  }

  /** See {@link StandIns#standIn}. */
  Optional<DaemonAddress> standIn(String text) {
    return DaemonUrl.parse(text)
        .filter(other -> !text.isBlank() && (other.secured() || !url().secured()))
        .map(other -> new DaemonAddress(kind, other, token, tls));
  }

  public AccessToken token() {
    return token;
  }

  /**
   * The file of a token that the client has found by itself, unless a certificate proves who the
   * daemon is. That of a daemon which has only demanded TLS may go unchecked.
   */
  Optional<Path> tokenToProtect() {
    return SocketOwners.ARE_KNOWN && url.isLocal() && !url.secured()
        ? token.defaultFile()
        : Optional.empty();
  }

  /** Uses TLS from now on, if the daemon is on this host; returns whether it is. */
  boolean upgrade() {
    upgraded = url.isLocal();
    return upgraded;
  }

  /**
   * Connects one of {@code plainSockets}, and returns the socket to use: that one, or TLS over it.
   */
  Socket connect(HostDialer.Sockets plainSockets, Duration connectTimeout, Duration readTimeout)
      throws IOException {
    Socket plain;
    try {
      plain = HostDialer.connect(url.host(), url.port(), connectTimeout, plainSockets);
    } catch (SocketException e) {
      // Java has no class for most such errors, for example "Network is unreachable".
      throw e instanceof ConnectException ? e : new NoRouteToHostException(e.getMessage());
    }
    plain.setTcpNoDelay(true);
    plain.setSoTimeout((int) readTimeout.toMillis());
    if (!url().secured()) {
      return plain;
    }
    try {
      return encrypted(plain);
    } catch (IOException e) {
      upgraded = false; // the daemon may have been restarted without TLS
      throw e;
    }
  }

  private Socket encrypted(Socket plain) throws IOException {
    SSLSocketFactory factory = sockets;
    if (factory == null) {
      factory =
          tls.isPresent() ? tls.get().get() : (SSLSocketFactory) SSLSocketFactory.getDefault();
      sockets = factory;
    }
    SSLSocket socket = (SSLSocket) factory.createSocket(plain, url.host(), url.port(), true);
    SSLParameters parameters = socket.getSSLParameters();
    boolean checkName = kind.checksName(url, plain.getInetAddress(), tls.isEmpty());
    parameters.setEndpointIdentificationAlgorithm(checkName ? "HTTPS" : "");
    socket.setSSLParameters(parameters);
    socket.startHandshake();
    return socket;
  }

  @Override
  public String toString() {
    return url().toString();
  }
}
