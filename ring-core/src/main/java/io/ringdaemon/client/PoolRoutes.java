package io.ringdaemon.client;

import io.ringdaemon.client.internal.DaemonCaller;
import io.ringdaemon.client.internal.Json;
import io.ringdaemon.client.internal.RefusedException;
import io.ringdaemon.text.Failures;
import io.ringdaemon.text.Passwords;
import io.ringdaemon.text.PercentEncoding;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/** Sends the requests about one pool or election to a daemon. Any thread. */
final class PoolRoutes implements AutoCloseable {
  /** Without a leader, a daemon answers after up to 6 s. */
  private static final Duration TIMEOUT = Duration.ofSeconds(8);

  /** The voters store a list of up to 4 MiB before the daemon answers. */
  private static final Duration LIST_TIMEOUT = Duration.ofSeconds(60);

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

  /** An answer that lists the items. {@code digest} is empty if the daemon is older. */
  private record FullAnswer(String digest, WorkerSession.Answer answer) {}

  private final Kind kind;
  private final String name;
  private final PoolTransport transport;
  private final Runnable onClose;
  private volatile FullAnswer latest =
      new FullAnswer("", new WorkerSession.Answer(0, 0, Map.of(), Map.of()));
  private volatile String obstacle = "";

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

  WorkerSession.Answer renew(
      String id, boolean waits, Map<String, Object> request, ProofConnection proof)
      throws IOException {
    FullAnswer known = latest; // another request may replace it before this one is answered
    String query =
        (waits ? "?wait=3s" : "?wait=0s")
            + (known.digest.isEmpty() ? "" : "&known=" + PercentEncoding.encode(known.digest))
            + proof.query();
    Json.Fields body = Json.object(call("POST", pathOf(id) + query, Json.write(request), TIMEOUT));
    proof.onOffer(body.optional("proofSocket"));
    obstacle = body.optional("obstacle");
    long version = body.number("version");
    long lease = body.millis("leaseMillis").toMillis();
    if (!known.digest.isEmpty() && body.has("unchanged") && body.flag("unchanged")) {
      return new WorkerSession.Answer(
          version, lease, known.answer.hold(), known.answer.release(), known.answer.data());
    }
    var answer =
        new WorkerSession.Answer(
            version,
            lease,
            body.object("hold").numbers(),
            body.object("release").numbers(),
            body.has("data") ? body.object("data").texts() : Map.of());
    latest = new FullAnswer(body.optional("digest"), answer);
    return answer;
  }

  /** Why the candidate can't lead, according to the latest answer. Any thread. */
  Optional<String> obstacle() {
    return Optional.of(obstacle).filter(it -> !it.isEmpty());
  }

  void leave(String id, String incarnation) throws IOException {
    call("DELETE", pathOf(id) + "?incarnation=" + incarnation, "", TIMEOUT);
  }

  private String pathOf(String id) {
    return "/" + kind.member + "s/" + PercentEncoding.encode(id);
  }

  /** {@code path} follows that of the pool or election. */
  Json.Fields get(String path) throws IOException {
    return Json.object(call("GET", path, "", TIMEOUT));
  }

  /** A list for {@link #sendItems}, from names and their data. */
  static List<?> withData(Map<String, String> items) {
    return items.entrySet().stream()
        .map(
            item ->
                item.getValue().isEmpty()
                    ? Objects.requireNonNull(item.getKey())
                    : Map.of("name", item.getKey(), "data", item.getValue()))
        .toList();
  }

  /** Creates the pool with POST, or changes its list with PUT or PATCH. */
  void sendItems(String method, String field, List<?> items) throws IOException {
    call(method, "", Json.write(Map.of(field, items)), LIST_TIMEOUT);
  }

  /**
   * Returns the body of a success. A user's transport returns a refusal, and a {@link DaemonCaller}
   * throws it.
   */
  private String call(String method, String path, String json, Duration timeout)
      throws IOException {
    try {
      PoolTransport.Response response =
          transport.send(
              method,
              "/api/v1/" + kind.noun + "s/" + PercentEncoding.encode(name) + path,
              json,
              timeout);
      if (response.status() / 100 == 2) {
        return response.json();
      }
      Json.Fields problem = Json.object(response.json());
      throw new RefusedException(
          response.status(), problem.optional("type"), problem.optional("detail"));
    } catch (RefusedException e) {
      if ((e.status() != 404 && e.status() != 405)
          || e.type().matches("/problems/unknown-(pool|item|election)")) {
        throw e.withMessage(Passwords.masked(Failures.message(e)));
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
