package io.ringdaemon.client;

import io.ringdaemon.client.internal.DaemonCaller;
import io.ringdaemon.client.internal.Json;
import io.ringdaemon.client.internal.RefusedException;
import io.ringdaemon.text.PercentEncoding;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** Sends the requests about one pool or election to a daemon. Any thread. */
final class PoolRoutes implements AutoCloseable {
  /** Without a leader, a daemon answers after up to 6 s. */
  private static final Duration TIMEOUT = Duration.ofSeconds(8);

  /** An election is a pool of one item, with routes and words of its own. */
  enum Kind {
    POOL("pool", "worker"),
    ELECTION("election", "candidate");

    private final String noun;
    private final String member;

    Kind(String noun, String member) {
      this.noun = noun;
      this.member = member;
    }

    String member() {
      return member;
    }
  }

  private final Kind kind;
  private final String name;
  private final PoolTransport transport;
  private final Runnable onClose;

  PoolRoutes(Kind kind, String name, PoolTransport transport) {
    this(kind, name, transport, () -> {});
  }

  /** Closes {@code daemon} at the end. */
  PoolRoutes(Kind kind, String name, DaemonCaller daemon) {
    this(
        kind,
        name,
        (method, path, json, timeout) ->
            new PoolTransport.Response(200, daemon.call(method, path, json, timeout)),
        daemon::close);
  }

  private PoolRoutes(Kind kind, String name, PoolTransport transport, Runnable onClose) {
    this.kind = kind;
    this.name = name;
    this.transport = transport;
    this.onClose = onClose;
  }

  Kind kind() {
    return kind;
  }

  WorkerSession.Answer renew(String id, boolean waits, Map<String, Object> request)
      throws IOException {
    Json.Fields body =
        Json.object(
            call("POST", pathOf(id) + (waits ? "?wait=3s" : "?wait=0s"), Json.write(request)));
    return new WorkerSession.Answer(
        body.number("version"),
        body.millis("leaseMillis").toMillis(),
        body.object("hold").numbers(),
        body.object("release").numbers());
  }

  void leave(String id, String incarnation) throws IOException {
    call("DELETE", pathOf(id) + "?incarnation=" + incarnation, "");
  }

  private String pathOf(String id) {
    return "/" + kind.member + "s/" + PercentEncoding.encode(id);
  }

  /** {@code path} follows that of the pool or election. */
  Json.Fields get(String path) throws IOException {
    return Json.object(call("GET", path, ""));
  }

  /** Creates the pool with POST, or changes its list with PUT or PATCH. */
  void sendItems(String method, String field, List<String> items) throws IOException {
    call(method, "", Json.write(Map.of(field, items)));
  }

  /**
   * Returns the body of a success. A user's transport returns a refusal, and a {@link DaemonCaller}
   * throws it.
   */
  private String call(String method, String path, String json) throws IOException {
    try {
      PoolTransport.Response response =
          transport.send(
              method,
              "/api/v1/" + kind.noun + "s/" + PercentEncoding.encode(name) + path,
              json,
              TIMEOUT);
      if (response.status() / 100 == 2) {
        return response.json();
      }
      Json.Fields problem = Json.object(response.json());
      throw new RefusedException(
          response.status(), problem.optional("type"), problem.optional("detail"));
    } catch (RefusedException e) {
      if ((e.status() != 404 && e.status() != 405)
          || e.type().matches("/problems/unknown-(pool|item|election)")) {
        throw e;
      }
      throw e.withMessage(
          method.equals("POST") && path.isEmpty()
              ? "This daemon is too old to create a pool for a program. Upgrade it, or use \"ring-daemon pool\"."
              : "This daemon knows no %ss. Upgrade it.".formatted(kind.noun));
    }
  }

  @Override
  public void close() {
    onClose.run();
  }

  /** Such as "the pool cameras". */
  @Override
  public String toString() {
    return "the " + kind.noun + " " + name;
  }
}
