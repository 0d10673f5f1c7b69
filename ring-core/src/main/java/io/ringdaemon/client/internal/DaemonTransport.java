package io.ringdaemon.client.internal;

import io.ringdaemon.client.internal.DaemonConnection.Head;
import io.ringdaemon.text.Failures;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * Carries requests to a daemon, and reuses its connections. A request is repeated only if the
 * daemon demands TLS, or refuses a token that has been replaced in its file.
 *
 * <p><b>Threading:</b> any thread. <b>Bounds:</b> a connection for each request under way.
 */
public final class DaemonTransport implements DaemonCaller, StandIns {
  public static final String HEADER = "X-Ring-Daemon";
  public static final String JSON = "application/json";
  private static final String EVENTS = "text/event-stream";

  /** An unused connection is kept this long. A firewall may forget an older one. */
  private static final Duration KEEP_ALIVE = Duration.ofSeconds(5);

  /**
   * A request.
   *
   * @param json the body; may be empty
   * @param once it must not be repeated, so it gets a new connection: if a used one ends, nobody
   *     knows whether the daemon had closed it before
   * @param timeout for each read
   */
  public record Call(
      String method,
      String path,
      String accept,
      String json,
      boolean once,
      Duration connectTimeout,
      Duration timeout) {}

  /** What a daemon has answered, with any status. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  public record Response(Head head, byte[] body) {}

  /** The response lacks the header of a daemon. */
  public static final class ForeignServerException extends IOException {
    private static final long serialVersionUID = 1;
    private final transient Head head;

    ForeignServerException(Head head) {
      super("the server isn't a ring-daemon");
      this.head = head;
    }

    public Head head() {
      return head;
    }
  }

  /** The connection broke before a response began. The daemon may have got the request. */
  public static final class UnansweredException extends IOException {
    private static final long serialVersionUID = 1;

    UnansweredException(IOException cause) {
      super(cause.getMessage(), cause);
    }
  }

  /** A response whose body isn't read yet. */
  private record Begun(DaemonConnection connection, Head head) {}

  private record Idle(DaemonConnection connection, long since) {}

  private final DaemonAddress daemon;
  private final Set<DaemonConnection> open = new HashSet<>(); // guarded by this
  private final Deque<Idle> idle = new ArrayDeque<>(); // the oldest first; guarded by this
  private boolean closed; // guarded by this

  public DaemonTransport(DaemonAddress daemon) {
    this.daemon = daemon;
  }

  public Response send(Call call) throws IOException {
    return finish(begin(call));
  }

  /** Each read may take {@code timeout}. Errors name the daemon. */
  @Override
  public String call(String method, String path, String json, Duration timeout) throws IOException {
    Response response;
    try {
      response = send(new Call(method, path, JSON, json, false, timeout, timeout));
    } catch (IOException e) {
      throw new IOException(daemon + ": " + Failures.message(e), e);
    }
    if (response.head.status() / 100 != 2) {
      throw refusal(response, daemon + ": ");
    }
    return new String(response.body, StandardCharsets.UTF_8);
  }

  @Override
  public Optional<DaemonCaller> standIn(String url) {
    return daemon.standIn(url).map(DaemonTransport::new);
  }

  /** Requests a stream of events. Closing this transport ends it. */
  public DaemonConnection openStream(String path, Duration timeout) throws IOException {
    Begun begun = begin(new Call("GET", path, EVENTS, "", false, timeout, timeout));
    if (begun.head.status() / 100 != 2) {
      throw refusal(finish(begun), "");
    }
    return begun.connection;
  }

  private RefusedException refusal(Response response, String prefix) {
    int status = response.head.status();
    String type = "";
    Json.Fields problem = new Json.Fields(Map.of());
    String detail = "status " + status;
    try {
      problem = Json.object(new String(response.body, StandardCharsets.UTF_8));
      type = problem.optional("type");
      detail = problem.text("detail");
    } catch (IOException unexplained) {
      // the status must do
    }
    String advice = status == 401 ? " " + daemon.token().advice() : "";
    return new RefusedException(status, type, prefix + detail + advice, problem);
  }

  private Begun begin(Call call) throws IOException {
    AccessToken token = daemon.token();
    String sent = token.header();
    Begun begun = attempt(call, sent);
    boolean demandsTls =
        begun.head.headers().containsKey("Upgrade") && !begun.connection.isEncrypted();
    if (demandsTls && daemon.upgrade()) {
      discardWithIdle(begun.connection);
      begun = attempt(call, sent);
    }
    int status = begun.head.status();
    // A request that got 401 had no effect. After a 403, only the next request has the new token.
    boolean replaced = (status == 401 || status == 403) && token.hasReplaced(sent);
    if (replaced && status == 401) {
      discardWithIdle(begun.connection);
      begun = attempt(call, token.header());
    }
    return begun;
  }

  private Begun attempt(Call call, String authorization) throws IOException {
    byte[] request = request(call, authorization);
    DaemonConnection used = call.once ? null : takeIdle();
    DaemonConnection connection = used == null ? newConnection() : used;
    try {
      if (used == null) {
        connection.connect(daemon, call.connectTimeout, call.timeout);
      }
      Optional<Path> tokenFile = daemon.tokenToProtect();
      if (!authorization.isEmpty() && tokenFile.isPresent()) {
        connection.checkOwner(tokenFile.get(), call.timeout);
      }
      Head head = exchange(connection, request, call.timeout);
      if (!head.headers().containsKey(HEADER)) {
        throw new ForeignServerException(head);
      }
      return new Begun(connection, head);
    } catch (IOException e) {
      discardWithIdle(connection);
      throw e;
    }
  }

  private static Head exchange(DaemonConnection connection, byte[] request, Duration timeout)
      throws IOException {
    try {
      connection.setTimeout(timeout);
      return connection.send(request);
    } catch (SocketException | EOFException | SSLException broken) {
      throw new UnansweredException(broken);
    }
  }

  /** Events are requested with HTTP/1.0, so that they don't come in chunks. */
  private byte[] request(Call call, String authorization) {
    if (call.path.chars().anyMatch(c -> c <= ' ')) {
      throw new IllegalArgumentException("a path must be percent-encoded: " + call.path);
    }
    byte[] body = call.json.getBytes(StandardCharsets.UTF_8);
    DaemonUrl url = daemon.url();
    String head =
        (call.method + " " + url.path() + call.path)
            + (call.accept.equals(EVENTS) ? " HTTP/1.0\r\n" : " HTTP/1.1\r\n")
            + ("Host: " + url.authority() + "\r\nAccept: " + call.accept + "\r\n")
            + daemon.kind().userAgent()
            + (authorization.isEmpty() ? "" : "Authorization: " + authorization + "\r\n")
            + (call.once || body.length > 0 ? "Content-Type: " + JSON + "\r\n" : "")
            + (call.method.equals("GET") ? "" : "Content-Length: " + body.length + "\r\n")
            + "\r\n";
    var request = new ByteArrayOutputStream();
    request.writeBytes(head.getBytes(StandardCharsets.UTF_8));
    request.writeBytes(body);
    return request.toByteArray();
  }

  private Response finish(Begun begun) throws IOException {
    try {
      var response = new Response(begun.head, begun.connection.body(begun.head));
      release(begun.connection);
      return response;
    } catch (IOException e) {
      discardWithIdle(begun.connection);
      throw e;
    }
  }

  private synchronized DaemonConnection newConnection() throws IOException {
    if (closed) {
      throw new IOException("the client is closed");
    }
    var connection = new DaemonConnection(daemon.kind().newSocket());
    open.add(connection);
    return connection;
  }

  private synchronized @Nullable DaemonConnection takeIdle() {
    closeExpired();
    return idle.isEmpty() ? null : idle.removeLast().connection;
  }

  private synchronized void release(DaemonConnection connection) {
    closeExpired();
    if (connection.reusable()) {
      idle.addLast(new Idle(connection, System.nanoTime()));
    } else {
      discard(connection);
    }
  }

  private synchronized void closeExpired() {
    while (!idle.isEmpty() && System.nanoTime() - idle.getFirst().since > KEEP_ALIVE.toNanos()) {
      discard(idle.removeFirst().connection);
    }
  }

  /** If a connection has failed, the daemon may have restarted, so the unused ones go too. */
  private synchronized void discardWithIdle(DaemonConnection connection) {
    discard(connection);
    while (!idle.isEmpty()) {
      discard(idle.removeFirst().connection);
    }
  }

  private synchronized void discard(DaemonConnection connection) {
    open.remove(connection);
    connection.close();
  }

  @Override
  public synchronized void close() {
    closed = true;
    open.forEach(DaemonConnection::close);
  }

  @Override
  public String toString() {
    return daemon.toString();
  }
}
