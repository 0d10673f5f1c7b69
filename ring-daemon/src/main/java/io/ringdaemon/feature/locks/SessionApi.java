package io.ringdaemon.feature.locks;

import static io.ringdaemon.feature.locks.ConsulJson.field;

import io.ringdaemon.lock.LockCommand;
import io.ringdaemon.lock.LockEntry;
import io.ringdaemon.lock.LockView;
import io.ringdaemon.lock.Session;
import io.ringdaemon.time.GoDuration;
import io.ringdaemon.web.DaemonState;
import io.ringdaemon.web.MemberStatus;
import io.ringdaemon.web.Snapshot;
import io.ringdaemon.web.http.HttpProblem;
import io.ringdaemon.web.http.Request;
import io.ringdaemon.web.http.Response;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.MissingNode;

/** {@code /v1/session/}: sessions. */
final class SessionApi {
  private static final Duration MIN_TTL = Duration.ofSeconds(10);
  private static final Duration MAX_TTL = Duration.ofDays(1);
  private static final Duration DEFAULT_LOCK_DELAY = Duration.ofSeconds(15);

  /** Smaller numbers are seconds. */
  private static final long FEWEST_NANOS = 1000;

  private static final int MAX_NAME = 1024;

  private final DaemonState state;
  private final LockQueries queries;
  private final Supplier<String> uuids;

  SessionApi(DaemonState state, LockQueries queries, Supplier<String> uuids) {
    this.uuids = uuids;
    this.state = state;
    this.queries = queries;
  }

  CompletionStage<Response> create(Request request) {
    LockQueries.checkDatacenter(request.query());
    Session session = session(request);
    String id = SessionIds.create(request, uuids.get());
    return queries
        .submit(request, new LockCommand.CreateSession(id, session))
        .thenApply(result -> {
          if (!result.done()) {
            throw new HttpProblem(500, "apply failed: " + result.failures().getFirst().text());
          }
          return ConsulJson.response(request, 200, Map.of("ID", id));
        });
  }

  private Session session(Request request) {
    JsonNode body = MissingNode.getInstance();
    if (request.body().array().length > 0) {
      try {
        body = ConsulJson.read(request);
      } catch (JacksonException malformed) {
        throw undecodable(malformed.getOriginalMessage());
      }
      if (!body.isObject() && !body.isNull()) {
        throw undecodable("expected an object");
      }
    }
    String behavior = text(body, "Behavior");
    if (!behavior.isEmpty() && !behavior.equals("release") && !behavior.equals("delete")) {
      throw new HttpProblem(500, "Invalid Behavior setting '" + behavior + "'");
    }
    return new Session(
        text(body, "Name"),
        node(text(body, "Node")),
        lockDelay(field(body, "LockDelay")),
        behavior.equals("delete"),
        ttl(text(body, "TTL")),
        isTied(body),
        0,
        0);
  }

  /**
   * The name of the node that a client calls {@code name}, by default this one. Case doesn't matter
   * unless two nodes differ in nothing else.
   */
  private String node(String name) {
    Snapshot now = state.snapshot();
    String self = now.node().name();
    if (name.isEmpty()) {
      return self;
    }
    List<String> found =
        Stream.concat(Stream.of(self), now.members().stream().map(MemberStatus::name))
            .filter(name::equalsIgnoreCase)
            .toList();
    if (found.isEmpty()) {
      throw new HttpProblem(500, "apply failed: Missing node registration");
    }
    return found.contains(name) ? name : found.getFirst();
  }

  private static HttpProblem undecodable(String why) {
    return HttpProblem.badRequest("Request decode failed: " + why);
  }

  private static String text(JsonNode body, String name) {
    JsonNode value = field(body, name);
    if (value.isMissingNode() || value.isNull()) {
      return "";
    }
    if (!value.isString() || value.asString().length() > MAX_NAME) {
      throw undecodable("expected a text of up to " + MAX_NAME + " characters as " + name);
    }
    return value.asString();
  }

  private static Duration lockDelay(JsonNode value) {
    if (value.isMissingNode() || value.isNull()) {
      return DEFAULT_LOCK_DELAY;
    }
    String text = value.asString("");
    Optional<Duration> delay =
        value.isNumber() ? Optional.of(Duration.ofNanos(value.asLong(0))) : GoDuration.parse(text);
    long nanos =
        delay
            .filter(one -> !one.isNegative())
            .orElseThrow(() -> undecodable("time: invalid duration \"" + text + "\""))
            .toNanos();
    return nanos < FEWEST_NANOS ? Duration.ofSeconds(nanos) : Duration.ofNanos(nanos);
  }

  private static Duration ttl(String text) {
    if (text.isEmpty()) {
      return Duration.ZERO;
    }
    Duration ttl =
        GoDuration.parse(text)
            .orElseThrow(() ->
                new HttpProblem(
                    500,
                    "Session TTL '%s' invalid: time: invalid duration \"%s\""
                        .formatted(text, text)));
    if (!ttl.isZero() && (ttl.compareTo(MIN_TTL) < 0 || ttl.compareTo(MAX_TTL) > 0)) {
      throw new HttpProblem(
          500, "Invalid Session TTL '%d', must be between [10s=24h0m0s]".formatted(ttl.toNanos()));
    }
    return ttl;
  }

  /** Whether the session ends when its node fails. Without a list of checks it does. */
  private static boolean isTied(JsonNode body) {
    List<String> checks = new ArrayList<>();
    boolean listed = false;
    for (String name : List.of("NodeChecks", "Checks")) {
      JsonNode list = field(body, name);
      if (!list.isArray() && !list.isMissingNode() && !list.isNull()) {
        throw undecodable("expected a list as " + name);
      }
      listed |= list.isArray();
      list.forEach(check -> checks.add(check.asString("")));
    }
    field(body, "ServiceChecks").forEach(check -> checks.add(field(check, "ID").asString("")));
    checks.stream()
        .filter(check -> !ConsulJson.isHealthCheck(check))
        .findFirst()
        .ifPresent(check -> {
          throw new HttpProblem(500, "apply failed: Missing check '" + check + "' registration");
        });
    return !listed || !checks.isEmpty();
  }

  private static String id(Request request) {
    String id = request.pathParam("id");
    if (id.isEmpty()) {
      throw HttpProblem.badRequest("Missing session");
    }
    SessionIds.check(request, id);
    return id;
  }

  CompletionStage<Response> destroy(Request request) {
    return queries
        .submit(request, new LockCommand.DestroySession(id(request)))
        .thenApply(result -> ConsulJson.response(request, 200, true));
  }

  CompletionStage<Response> renew(Request request) {
    return queries
        .submit(request, new LockCommand.RenewSession(id(request)))
        .thenApply(result ->
            result.done()
                ? ConsulJson.response(
                    request, 200, List.of(ConsulJson.session(result.results().getFirst())))
                : Response.text(404, result.failures().getFirst().text()));
  }

  CompletionStage<Response> info(Request request) {
    String id = id(request);
    return list(request, LockView.Scope.session(id), id, entry -> entry.name().equals(id));
  }

  CompletionStage<Response> list(Request request) {
    return list(request, LockView.Scope.sessions(), "", entry -> true);
  }

  CompletionStage<Response> ofNode(Request request) {
    String node = request.pathParam("node");
    if (node.isEmpty()) {
      throw HttpProblem.badRequest("Missing node name");
    }
    return list(
        request,
        LockView.Scope.sessions(),
        "",
        entry ->
            entry.content() instanceof Session session && session.node().equalsIgnoreCase(node));
  }

  private CompletionStage<Response> list(
      Request request, LockView.Scope scope, String prefix, Predicate<LockEntry> wanted) {
    return queries.readSessions(
        request,
        scope,
        prefix,
        view ->
            ConsulJson.list(
                request,
                view.table().sessions().stream()
                    .filter(entry -> !entry.isTombstone() && wanted.test(entry))
                    .filter(entry -> SessionIds.mayUse(request, entry.name()))
                    .toList(),
                ConsulJson::session));
  }
}
