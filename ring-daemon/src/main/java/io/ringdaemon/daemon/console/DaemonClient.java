package io.ringdaemon.daemon.console;

import java.io.EOFException;
import java.io.IOException;
import java.net.ConnectException;
import java.net.SocketException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocketFactory;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.MissingNode;

/**
 * Sends requests to a daemon. Never hangs: every request has a time limit, and responses that
 * aren't from a ring-daemon are refused.
 *
 * <p>{@link #get(String)} and {@link #change} wait for a daemon that is restarting. They repeat a
 * request only if it can't have had an effect: no connection was made, or the daemon said that it
 * is starting.
 */
public final class DaemonClient {
  static final String HEADER = "X-Ring-Daemon";

  /** Between attempts to reach a daemon that is restarting. */
  private static final Duration PAUSE = Duration.ofMillis(150);

  /** What our own side of a TLS handshake may take on a busy host: not the daemon's silence. */
  private static final Duration HANDSHAKE = Duration.ofSeconds(3);

  /** An unused connection is kept this long. A firewall may forget an older one. */
  private static final Duration KEEP_ALIVE = Duration.ofSeconds(5);

  private static final int MAX = 64 << 20;

  private volatile DaemonUrl url; // with https once the daemon has asked for it
  private final Credential credential;
  private volatile Optional<SSLSocketFactory> sockets;
  private final Patience patience;
  private boolean known;
  private @Nullable DaemonConnection idle; // guarded by this: a request may outlast its caller
  private long idleSince;

  DaemonClient(DaemonUrl url) {
    this(url, Credential.NONE, Optional.empty(), Patience.WITHOUT_RESTART);
  }

  /**
   * @param sockets for https; empty: those of the JDK
   */
  DaemonClient(
      DaemonUrl url, Credential credential, Optional<SSLSocketFactory> sockets, Patience patience) {
    this.url = url;
    this.credential = credential;
    this.sockets = sockets;
    this.patience = patience;
  }

  /** Loads what the first response needs. */
  public static void prepare() {
    JsonTree.read("{}".getBytes(StandardCharsets.UTF_8));
    Ages.NOW.of("2000-01-01T00:00:00Z");
  }

  public Answer get(String path) {
    return acrossRestart(() -> answer(new Call("GET", path, null, false), patience.read()));
  }

  /**
   * Asks for something that the daemon may answer up to {@code wait} later. Doesn't wait for a
   * restart, so that the caller learns at once that what it knows is no longer current.
   */
  public Answer get(String path, Duration wait) {
    return answer(new Call("GET", path, null, false), wait.plus(patience.read()));
  }

  /** Whatever the daemon answers there, as it is; larger than 64 MiB is cut. */
  public RawAnswer raw(String path) {
    var call = new Call("GET", path, null, false);
    Response response = within(patience.change(), () -> exchange(call, patience.change(), "*/*"));
    return new RawAnswer(response.head().status(), response.body());
  }

  /**
   * Changes something. A change has a longer time limit than a read. So unless the daemon has
   * answered before, a read comes first, which notices a silent port sooner.
   */
  public Answer change(String method, String path, @Nullable JsonNode body) {
    if (!known) {
      Answer version = get("/version");
      if (version.starting()) {
        return version;
      }
    }
    return acrossRestart(() -> answer(new Call(method, path, body, true), patience.change()));
  }

  /** Changes something that the daemon does at once, or fails within {@code limit}. */
  public Answer changeWithin(String method, String path, Duration limit) {
    return answer(new Call(method, path, null, false), limit);
  }

  /** The same with a body. The request may be sent twice, so it must be idempotent. */
  public Answer changeWithin(String method, String path, JsonNode body, Duration limit) {
    return answer(new Call(method, path, body, false), limit);
  }

  /** The address asked. */
  @Override
  public String toString() {
    return url.toString();
  }

  /**
   * A request.
   *
   * @param once otherwise it is sent again if the connection ends without an answer
   */
  private record Call(String method, String path, @Nullable JsonNode body, boolean once) {}

  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Response(DaemonConnection.Head head, byte[] body) {}

  private Answer acrossRestart(Supplier<Answer> request) {
    long end = System.nanoTime() + patience.restart().toNanos();
    while (true) {
      boolean last = System.nanoTime() - end >= 0;
      try {
        Answer answer = request.get();
        if (last || !answer.starting()) {
          return answer;
        }
      } catch (CommandFailure failure) {
        if (last || !(failure.getCause() instanceof ConnectException)) {
          throw failure;
        }
      }
      LockSupport.parkNanos(Math.min(PAUSE.toNanos(), end - System.nanoTime()));
    }
  }

  private Answer answer(Call call, Duration limit) {
    Response response = within(limit, () -> exchange(call, limit, "application/json"));
    DaemonConnection.Head head = response.head();
    return new Answer(
        head.status(),
        json(response),
        head.header("X-Ring-Index"),
        credential.advice(head.status()));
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
      if (!head.headers().containsKey(HEADER)) {
        throw errors().notFromDaemon(head);
      }
      if (head.headers().containsKey("Upgrade") && !url.secured() && url.isLocal()) {
        throw new TlsRequiredException();
      }
      var response = new Response(head, connection.body(head, MAX + 1));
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

  private DaemonErrors errors() {
    return new DaemonErrors(url);
  }

  private JsonNode json(Response response) {
    byte[] bytes = response.body();
    if (bytes.length == 0) {
      return MissingNode.getInstance();
    }
    String type = response.head().header("Content-Type").toLowerCase(Locale.ROOT);
    boolean json =
        type.startsWith("application/json") || type.startsWith("application/problem+json");
    if (!json || bytes.length > MAX) {
      throw errors().foreign();
    }
    try {
      return JsonTree.read(bytes);
    } catch (JacksonException notJson) {
      throw errors().foreign();
    }
  }
}
