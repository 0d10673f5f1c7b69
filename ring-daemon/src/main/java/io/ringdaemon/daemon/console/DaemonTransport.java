package io.ringdaemon.daemon.console;

import java.io.EOFException;
import java.io.IOException;
import java.net.ConnectException;
import java.net.SocketException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocketFactory;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * Carries one request of a {@link DaemonClient} to the daemon within a time limit. It reuses the
 * last connection, and changes to TLS if the daemon on this host asks for it.
 */
final class DaemonTransport {
  static final int MAX_BODY = 64 << 20;

  /** What our own side of a TLS handshake may take on a busy host: not the daemon's silence. */
  private static final Duration HANDSHAKE = Duration.ofSeconds(3);

  /** An unused connection is kept this long. A firewall may forget an older one. */
  private static final Duration KEEP_ALIVE = Duration.ofSeconds(5);

  private volatile DaemonUrl url; // with https once the daemon has asked for it
  private final Credential credential;
  private volatile Optional<SSLSocketFactory> sockets;
  private final Patience patience;
  private boolean known;
  private @Nullable DaemonConnection idle; // guarded by this: a request may outlast its caller
  private long idleSince;

  DaemonTransport(
      DaemonUrl url, Credential credential, Optional<SSLSocketFactory> sockets, Patience patience) {
    this.url = url;
    this.credential = credential;
    this.sockets = sockets;
    this.patience = patience;
  }

  /**
   * A request.
   *
   * @param once otherwise it is sent again if the connection ends without an answer
   */
  record Call(String method, String path, @Nullable JsonNode body, boolean once) {}

  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Response(DaemonConnection.Head head, byte[] body) {}

  Response send(Call call, Duration limit, String accept) {
    return within(limit, () -> exchange(call, limit, accept));
  }

  /** Whether any request has got a daemon's response. */
  boolean hasAnswered() {
    return known;
  }

  @Override
  public String toString() {
    return url.toString();
  }

  /** What {@code exchange} gives; each of its reads has the limit too. */
  private <T> T within(Duration limit, Callable<T> exchange) {
    Duration all = url.secured() ? limit.plus(HANDSHAKE) : limit;
    var task = new FutureTask<>(exchange);
    var thread = new Thread(task, "ask");
    thread.setDaemon(true); // name resolution can't be interrupted; the process ends without it
    thread.start();
    try {
      T answer = task.get(all.toMillis(), TimeUnit.MILLISECONDS);
      known = true;
      return answer;
    } catch (TimeoutException silent) {
      throw errors().silent(all);
    } catch (ExecutionException failed) {
      if (failed.getCause() instanceof TlsRequiredException) {
        return withTls(limit, exchange);
      }
      CommandFailure failure = errors().explain(failed.getCause(), limit);
      if (failed.getCause() instanceof ConnectException refused) {
        failure.initCause(refused);
      }
      throw failure;
    } catch (InterruptedException stopped) {
      throw new CommandFailure(ExitCode.UNREACHABLE, "Interrupted while waiting for " + url + ".");
    }
  }

  /**
   * The daemon on this host serves https, although the URL says http. Its certificate may name only
   * the address that others use, so it is checked no more than a server without TLS would be.
   */
  private <T> T withTls(Duration limit, Callable<T> exchange) {
    url = url.withTls();
    sockets = sockets.or(() -> Optional.of(ClientTls.unverified()));
    return within(limit, exchange);
  }

  /** A request that got 401 had no effect, so it is repeated if the token has changed since. */
  private Response exchange(Call call, Duration limit, String accept) throws IOException {
    String authorization = credential.authorization();
    Response response = exchange(call, limit, accept, authorization);
    return response.head().status() == 401 && credential.hasReplaced(authorization)
        ? exchange(call, limit, accept, credential.authorization())
        : response;
  }

  private Response exchange(Call call, Duration limit, String accept, String authorization)
      throws IOException {
    URI target = URI.create(url + call.path());
    JsonNode json = call.body();
    byte[] body = json == null ? new byte[0] : json.toString().getBytes(StandardCharsets.UTF_8);
    String headers =
        ("Accept: " + accept + "\r\nUser-Agent: ring-daemon\r\n")
            + (authorization.isEmpty() ? "" : "Authorization: " + authorization + "\r\n")
            + (call.once() || json != null ? "Content-Type: application/json\r\n" : "");
    for (boolean mayRepeat = !call.once(); ; mayRepeat = false) {
      // If a used connection ends, nobody knows whether the daemon had closed it before.
      DaemonConnection connection = mayRepeat ? takeIdle() : null;
      if (connection == null) {
        connection = connect(target, limit);
      }
      DaemonConnection.Head head;
      try {
        head = connection.send(call.method(), target, headers, body, (int) limit.toMillis());
      } catch (IOException failed) {
        connection.close();
        boolean ended = failed instanceof SocketException || failed instanceof EOFException;
        if (mayRepeat && (ended || failed instanceof SSLException)) {
          continue;
        }
        throw call.once() && ended ? new DaemonErrors.UnansweredException(failed) : failed;
      }
      return receive(connection, head);
    }
  }

  private DaemonConnection connect(URI target, Duration limit) throws IOException {
    int millis = (int) Math.min(patience.read().toMillis(), limit.toMillis());
    if (!url.secured()) {
      return DaemonConnection.open(target, 80, millis);
    }
    SSLSocketFactory tls = sockets.orElseGet(HttpsURLConnection::getDefaultSSLSocketFactory);
    boolean checkName = sockets.isEmpty() || !url.isLocal();
    return DaemonConnection.open(target, 443, millis)
        .withTls(tls, target, checkName, (int) limit.toMillis());
  }

  /** Reads the body if the head is a daemon's, and keeps or closes the connection. */
  private Response receive(DaemonConnection connection, DaemonConnection.Head head)
      throws IOException {
    boolean keep = false;
    try {
      if (!head.headers().containsKey(DaemonClient.HEADER)) {
        throw errors().notFromDaemon(head);
      }
      if (head.headers().containsKey("Upgrade") && !url.secured() && url.isLocal()) {
        throw new TlsRequiredException();
      }
      var response = new Response(head, connection.body(head, MAX_BODY + 1));
      keep = connection.reusable();
      return response;
    } finally {
      if (keep) {
        setIdle(connection);
      } else {
        connection.close();
      }
    }
  }

  private synchronized @Nullable DaemonConnection takeIdle() {
    if (System.nanoTime() - idleSince > KEEP_ALIVE.toNanos()) {
      setIdle(null);
    }
    DaemonConnection taken = idle;
    idle = null;
    return taken;
  }

  private synchronized void setIdle(@Nullable DaemonConnection connection) {
    if (idle != null) {
      idle.close();
    }
    idle = connection;
    idleSince = System.nanoTime();
  }

  /** The daemon serves https only. */
  private static final class TlsRequiredException extends IOException {
    private static final long serialVersionUID = 1;
  }

  DaemonErrors errors() {
    return new DaemonErrors(url);
  }
}
