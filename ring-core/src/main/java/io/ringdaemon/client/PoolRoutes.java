package io.ringdaemon.client;

import io.ringdaemon.client.DaemonChoice.Fallbacks;
import io.ringdaemon.client.DaemonChoice.Target;
import io.ringdaemon.client.internal.DaemonCaller;
import io.ringdaemon.client.internal.Json;
import io.ringdaemon.client.internal.RefusedException;
import io.ringdaemon.client.internal.StandIns;
import io.ringdaemon.text.Failures;
import io.ringdaemon.text.Passwords;
import io.ringdaemon.text.PercentEncoding;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/** Sends the requests about one pool or election to a daemon, or to its stand-ins. Any thread. */
final class PoolRoutes implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofMillis(DaemonChoice.TIMEOUT);
  private static final int MAX_FALLBACKS = 8;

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

  /** An answer that lists the items. */
  private record FullAnswer(String digest, WorkerSession.Answer answer) {}

  /**
   * {@code fallbacks} can be used, and the URLs in {@code unusable} can't. A stand-in names none.
   */
  record Renewed(WorkerSession.Answer answer, Fallbacks fallbacks, List<String> unusable) {}

  private final Kind kind;
  private final String name;
  private final PoolTransport transport;
  private final Optional<StandIns> standIns;

  /** The callers of the fallbacks that were named last, by URL. */
  private final Map<String, DaemonCaller> fallbacks = new ConcurrentHashMap<>();

  private final Runnable onClose;
  private volatile FullAnswer latest =
      new FullAnswer("", new WorkerSession.Answer(0, 0, Map.of(), Map.of()));
  private volatile String obstacle = "";

  PoolRoutes(Kind kind, String name, PoolTransport transport) {
    this(kind, name, transport, standInsOf(transport), () -> {});
  }

  /** Closes {@code daemon} at the end. */
  PoolRoutes(Kind kind, String name, DaemonCaller daemon) {
    this(
        kind,
        name,
        (method, path, json, timeout) ->
            new PoolTransport.Response(200, daemon.call(method, path, json, timeout)),
        standInsOf(daemon),
        daemon::close);
  }

  /** A user's transport and the fakes for tests can't reach a URL. */
  private static Optional<StandIns> standInsOf(Object transport) {
    return transport instanceof StandIns it ? Optional.of(it) : Optional.empty();
  }

  private PoolRoutes(
      Kind kind,
      String name,
      PoolTransport transport,
      Optional<StandIns> standIns,
      Runnable onClose) {
    this.standIns = standIns;
    this.kind = kind;
    this.name = name;
    this.transport = transport;
    this.onClose = onClose;
  }

  Kind kind() {
    return kind;
  }

  Renewed renew(String id, Target target, Map<String, Object> request, ProofConnection proof)
      throws IOException {
    FullAnswer known = latest; // another request may replace it before this one is answered
    String query =
        (target.waits() ? "?wait=3s" : "?wait=0s")
            + (known.digest.isEmpty() ? "" : "&known=" + PercentEncoding.encode(known.digest))
            + (standIns.isPresent() ? "&canFallBack=true" : "")
            + (target.isOwn() ? proof.query() : "");
    Map<String, Object> fields = new HashMap<>(request);
    if (!target.isOwn()) {
      fields.put("fallback", target.host());
    }
    Json.Fields body = Json.object(call(target, "POST", pathOf(id) + query, Json.write(fields)));
    obstacle = body.optional("obstacle");
    if (!target.isOwn()) {
      return new Renewed(answer(body, known), Fallbacks.NONE, List.of());
    }
    proof.onOffer(body.optional("proofSocket"));
    return withFallbacks(answer(body, known), body);
  }

  private synchronized Renewed withFallbacks(WorkerSession.Answer answer, Json.Fields body)
      throws IOException {
    if (standIns.isEmpty() || !body.has("fallback")) {
      return new Renewed(answer, Fallbacks.NONE, List.of());
    }
    Json.Fields named = body.object("fallback");
    List<String> urls =
        named.list("urls").stream().map(String::valueOf).limit(MAX_FALLBACKS).toList();
    // Known URLs are checked again, because the own daemon may have changed to HTTPS.
    List<String> usable = urls.stream().filter(url -> admit(standIns.get(), url)).toList();
    for (String url : List.copyOf(fallbacks.keySet())) {
      if (!usable.contains(url)) {
        Objects.requireNonNull(fallbacks.remove(url)).close();
      }
    }
    List<String> unusable = urls.stream().filter(url -> !usable.contains(url)).toList();
    return new Renewed(answer, new Fallbacks(usable, named.text("host")), unusable);
  }

  /** Whether {@code url} can be used. If so, {@link #fallbacks} has a caller for it. */
  private boolean admit(StandIns from, String url) {
    Optional<DaemonCaller> caller = from.standIn(url);
    if (caller.isPresent() && fallbacks.putIfAbsent(url, caller.get()) != null) {
      caller.get().close();
    }
    return caller.isPresent();
  }

  private WorkerSession.Answer answer(Json.Fields body, FullAnswer known) throws IOException {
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

  void leave(String id, String incarnation, Target target) throws IOException {
    String query = "?incarnation=" + incarnation + (target.isOwn() ? "" : "&fallback=true");
    call(target, "DELETE", pathOf(id) + query, "");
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
        .map(item ->
            item.getValue().isEmpty()
                ? Objects.requireNonNull(item.getKey())
                : Map.of("name", item.getKey(), "data", item.getValue()))
        .toList();
  }

  /** Creates the pool with POST, or changes its list with PUT or PATCH. */
  void sendItems(String method, String field, List<?> items) throws IOException {
    call(method, "", Json.write(Map.of(field, items)), LIST_TIMEOUT);
  }

  /** A fallback can't refuse a worker: it may not know the token yet. */
  private String call(Target target, String method, String path, String json) throws IOException {
    Duration timeout = Duration.ofMillis(target.timeout());
    if (target.isOwn()) {
      return call(method, path, json, timeout);
    }
    DaemonCaller standIn = fallbacks.get(target.url());
    if (standIn == null) {
      throw new IOException(target.url() + " is no longer a fallback");
    }
    try {
      return standIn.call(method, root() + path, json, timeout);
    } catch (RefusedException e) {
      if (e.status() == 410 && e.type().equals("/problems/worker-ended")) {
        throw e;
      }
      // Behind a load balancer, a new connection may reach another daemon.
      standIns.orElseThrow().standIn(target.url()).ifPresent(next -> replace(target.url(), next));
      throw new IOException(Passwords.masked(Failures.message(e)), e);
    }
  }

  private synchronized void replace(String url, DaemonCaller next) {
    Objects.requireNonNullElse(fallbacks.replace(url, next), next).close();
  }

  private String root() {
    return "/api/v1/" + kind.noun + "s/" + PercentEncoding.encode(name);
  }

  /**
   * Returns the body of a success. A user's transport returns a refusal, and a {@link DaemonCaller}
   * throws it.
   */
  private String call(String method, String path, String json, Duration timeout)
      throws IOException {
    try {
      PoolTransport.Response response = transport.send(method, root() + path, json, timeout);
      if (response.status() / 100 == 2) {
        return response.json();
      }
      Json.Fields problem = Json.object(response.json());
      throw new RefusedException(
          response.status(), problem.optional("type"), problem.optional("detail"));
    } catch (RefusedException e) {
      throw e.withMessage(Passwords.masked(Failures.message(e)));
    }
  }

  @Override
  public void close() {
    fallbacks.values().forEach(DaemonCaller::close);
    onClose.run();
  }

  /** Such as "the pool cameras". */
  @Override
  public String toString() {
    return "the " + kind.noun + " " + name;
  }
}
