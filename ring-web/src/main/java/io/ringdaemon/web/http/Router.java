package io.ringdaemon.web.http;

import io.ringdaemon.internal.UnknownOutcomeException;
import io.ringdaemon.kv.StoreFailure;
import io.ringdaemon.metrics.Latency;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.text.Failures;
import io.ringdaemon.time.internal.OverloadedException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Finds the handler of a request by the segments of its path, as in {@code /api/v1/rings/{name}}.
 * The last segment of a pattern can match the remainder of the path, as in {@code /v1/kv/{key...}}.
 * The remainder can be empty and keeps its slashes, including one at the end. Fixed segments take
 * precedence over parameters, and parameters over a remainder. Parameters are decoded after the
 * path is split, so they can contain encoded slashes.
 *
 * <p>{@code HEAD} is handled like {@code GET}, and so is {@code OPTIONS}, because load balancers
 * such as HAProxy check servers with it: its response has the status of {@code GET}, an {@code
 * Allow} header and no body. The router itself responds with 404 and 405. Every request first
 * passes the {@link CsrfGuard} and the {@link Gate}. Changes are written to the audit log. The
 * latency of each route is measured, except for long polls.
 *
 * <p><b>Threading:</b> routes are added before the first request; then any thread.
 */
@SuppressWarnings("FutureReturnValueIgnored") // every failure becomes a response
public final class Router implements HttpHandler {
  private static final System.Logger log = System.getLogger(Router.class.getName());

  /** Suffix of a segment that matches the remainder of the path. */
  private static final String REMAINDER = "...}";

  /** A path, split, and its route. */
  private record Match(String path, List<String> segments, Optional<Route> route) {}

  private record Action(Access access, HttpHandler handler) {
    Action after(Consumer<Request> check) {
      return new Action(
          access,
          request -> {
            check.accept(request);
            return handler.handle(request);
          });
    }
  }

  /**
   * The metrics of a route for one status. They are looked up only once, because looking them up by
   * label costs more than counting.
   */
  private record RouteMetrics(LongAdder requests, Latency duration) {}

  private record Route(
      List<String> pattern,
      boolean hasRemainder,
      String sortKey,
      TreeMap<String, Action> byMethod,
      Map<Integer, RouteMetrics> metricsByStatus) {
    Route(List<String> pattern) {
      this(
          pattern,
          !pattern.isEmpty() && isRemainder(pattern.getLast()),
          sortKeyOf(pattern),
          new TreeMap<>(),
          new ConcurrentHashMap<>());
    }

    boolean matches(List<String> segments) {
      int singleSegments = hasRemainder() ? pattern.size() - 1 : pattern.size();
      if (segments.size() < singleSegments
          || (segments.size() > singleSegments && !hasRemainder())) {
        return false;
      }
      for (int i = singleSegments - 1; i >= 0; i--) { // most paths begin in the same way
        boolean same =
            isParam(pattern.get(i))
                ? !segments.get(i).isEmpty()
                : pattern.get(i).equals(segments.get(i));
        if (!same) {
          return false;
        }
      }
      return true;
    }

    /** More specific routes come first. */
    private static String sortKeyOf(List<String> pattern) {
      StringBuilder marks = new StringBuilder();
      pattern.forEach(
          segment -> marks.append(isRemainder(segment) ? '2' : isParam(segment) ? '1' : '0'));
      return marks.toString();
    }

    String name() {
      return "/" + String.join("/", pattern);
    }

    String allow() {
      List<String> methods = new ArrayList<>(byMethod.keySet());
      if (methods.contains("GET")) {
        methods.add(1 + methods.indexOf("GET"), "HEAD");
      }
      methods.add("OPTIONS");
      return String.join(", ", methods);
    }

    Map<String, String> params(String path, List<String> segments) {
      Map<String, String> params = new HashMap<>();
      for (int i = 0; i < pattern.size(); i++) {
        String name = pattern.get(i);
        if (isRemainder(name)) {
          String[] parts = path.split("/", i + 2);
          String remainder = parts.length > i + 1 ? parts[i + 1] : "";
          params.put(
              name.substring(1, name.length() - REMAINDER.length()),
              Params.decodeSegment(remainder));
        } else if (isParam(name)) {
          params.put(name.substring(1, name.length() - 1), Params.decodeSegment(segments.get(i)));
        }
      }
      return params;
    }

    private static boolean isRemainder(String segment) {
      return segment.endsWith(REMAINDER);
    }

    private static boolean isParam(String segment) {
      return segment.startsWith("{");
    }
  }

  /** The status that nginx logs if the client disconnects before the response. */
  private static final int CLIENT_DISCONNECTED = 499;

  private final LongSupplier nanoTime;
  private final CsrfGuard guard;
  private final Gate gate;
  private final ErrorPage errors;
  private final Metrics metrics;
  private final AuditLog audit;
  private final List<Route> routes = new ArrayList<>(); // by sort key
  private final Map<List<String>, Route> routesByPattern = new HashMap<>();
  private final Map<String, Consumer<Request>> checksOfLimited = new HashMap<>(); // by route

  private final Set<List<String>> readAlike = new HashSet<>(); // patterns of routes
  private volatile Match last = new Match("?", List.of(), Optional.empty()); // no path has "?"
  private final Route noRoute = new Route(List.of());

  public Router(CsrfGuard guard, Gate gate, ErrorPage errors, Metrics metrics, Timers timers) {
    this.nanoTime = timers::nanoTime;
    this.audit = new AuditLog(timers.after(Duration.ofMinutes(1)));
    this.guard = guard;
    this.gate = gate;
    this.errors = errors;
    this.metrics = metrics;
  }

  public Router get(String pattern, HttpHandler handler) {
    return on("GET", pattern, Access.READ, handler);
  }

  /**
   * Adds a route for changes. For other access see {@link #on(String, String, Access,
   * HttpHandler)}.
   */
  public Router post(String pattern, HttpHandler handler) {
    return on("POST", pattern, handler);
  }

  /** Adds a route for changes. */
  public Router on(String method, String pattern, HttpHandler handler) {
    return on(method, pattern, Access.CHANGE, handler);
  }

  public Router on(String method, String pattern, Access access, HttpHandler handler) {
    Route route = routesByPattern.computeIfAbsent(split(pattern), this::addRoute);
    route.byMethod.put(method, new Action(access, handler));
    return this;
  }

  private Route addRoute(List<String> pattern) {
    Route added = new Route(pattern);
    int index = routes.size();
    while (index > 0 && routes.get(index - 1).sortKey.compareTo(added.sortKey) > 0) {
      index--;
    }
    routes.add(index, added);
    return added;
  }

  /**
   * Calls {@code check} before the handlers of the routes added so far whose pattern begins with
   * {@code prefix}. It sees only requests that have access, and refuses one by throwing.
   */
  public void checkFirst(String prefix, Consumer<Request> check) {
    for (Route route : routes) {
      if (route.name().startsWith(prefix)) {
        route.byMethod.replaceAll((method, action) -> action.after(check));
      }
    }
  }

  /**
   * Opens routes to accounts that are limited to prefixes. They get 403 on all others, so a new
   * route shows them nothing by mistake.
   *
   * @param patterns a regular expression for the patterns of routes that were added so far
   * @param check sees their requests before the body is read, and refuses one by throwing
   */
  public void admitLimited(String patterns, Consumer<Request> check) {
    Pattern wanted = Pattern.compile(patterns);
    routes.stream()
        .map(Route::name)
        .filter(wanted.asMatchPredicate())
        .forEach(name -> checksOfLimited.put(name, check));
  }

  /**
   * Marks routes on which all roles read the same. Their clients' users aren't looked up, which
   * takes longer than most answers.
   *
   * @param patterns a regular expression for the patterns of routes that were added so far
   */
  public void answerReadersAlike(String patterns) {
    Pattern wanted = Pattern.compile(patterns);
    routes.stream()
        .filter(route -> wanted.matcher(route.name()).matches())
        .forEach(route -> readAlike.add(route.pattern));
  }

  private boolean roleMatters(Optional<Route> route, Access access) {
    return switch (access) {
      case OPEN -> false;
      case READ -> route.filter(it -> !readAlike.contains(it.pattern)).isPresent();
      case WORK, CHANGE -> true;
    };
  }

  private void checkLimited(Route route, Request request) {
    Consumer<Request> check = checksOfLimited.get(route.name());
    if (check == null) {
      throw request.beyondLimit(route.name());
    }
    check.accept(request);
  }

  /** All routes, as {@code GET /ring}, in alphabetical order. */
  public SortedSet<String> routes() {
    SortedSet<String> all = new TreeSet<>();
    routes.forEach(
        route -> route.byMethod.keySet().forEach(method -> all.add(method + " " + route.name())));
    return all;
  }

  @Override
  public CompletionStage<Response> handle(Request request) {
    Match match = match(request.path());
    CompletableFuture<Response> answer = new CompletableFuture<>();
    Exchange exchange =
        new Exchange(request.withClient(answer::isCancelled), match.segments, match.route);
    CompletionStage<Response> work = attempt(exchange::begin);
    work.whenComplete((response, failure) -> {
      try {
        Response sent =
            failure == null
                ? Conditional.of(request, response)
                : onFailure(exchange.request, failure);
        exchange.recordResult(sent, failure);
        answer.complete(request.method().equals("OPTIONS") ? exchange.headOf(sent) : sent);
      } catch (RuntimeException bug) {
        answer.completeExceptionally(bug); // otherwise the client would wait forever
      }
    });
    answer.whenComplete((response, failure) -> {
      if (answer.isCancelled()) {
        exchange.cancel();
      }
    });
    return answer;
  }

  /** Changes, leases, and requests of supervisors and load balancers are urgent. */
  @Override
  public boolean isUrgent(Request request) {
    Optional<Route> route = match(request.path()).route;
    return access(route, method(request, route)) != Access.READ;
  }

  /** The method whose handler answers {@code request}. */
  private static String method(Request request, Optional<Route> route) {
    boolean likeGet =
        request.method().equals("HEAD")
            || (request.method().equals("OPTIONS")
                && route.filter(found -> found.byMethod.containsKey("GET")).isPresent());
    return likeGet ? "GET" : request.method();
  }

  private static Access access(Optional<Route> route, String method) {
    return route
        .flatMap(found -> Optional.ofNullable(found.byMethod.get(method)))
        .map(Action::access)
        .orElse(Access.READ);
  }

  private static CompletionStage<Response> attempt(Supplier<CompletionStage<Response>> work) {
    try {
      return work.get();
    } catch (RuntimeException e) {
      return CompletableFuture.failedStage(e);
    }
  }

  /**
   * Processes one request: checks it, authenticates the client, calls the handler, records the
   * result.
   */
  private final class Exchange {
    private final long began = nanoTime.getAsLong();
    private final List<String> segments;
    private final Optional<Route> route;
    private final String method;
    private final Access access;
    private volatile Request request;
    private volatile CompletionStage<Response> work = new CompletableFuture<>();

    Exchange(Request request, List<String> segments, Optional<Route> route) {
      this.request = request;
      this.segments = segments;
      this.route = route;
      this.method = method(request, route);
      this.access = access(route, method);
    }

    CompletionStage<Response> begin() {
      guard
          .check(request)
          .ifPresent(refused -> {
            throw refused;
          });
      CompletableFuture<Identity> identification =
          gate.identify(request, access, roleMatters(route, access)).toCompletableFuture();
      return identification.isDone()
          ? onIdentified(identification.join())
          : identification.thenCompose(this::onIdentified);
    }

    private CompletionStage<Response> onIdentified(Identity identity) {
      request = request.withIdentity(identity);
      guard.checkBrowser(request);
      gate.check(request, access);
      return attempt(this::dispatch);
    }

    private CompletionStage<Response> dispatch() {
      if (method.equals("OPTIONS") && request.path().equals("*")) {
        return Response.empty(204).now();
      }
      Route found =
          route.orElseThrow(() -> HttpProblem.notFound("Nothing found at " + request.path() + "."));
      if (method.equals("OPTIONS")) {
        return Response.empty(204).now();
      }
      Action action = found.byMethod.get(method);
      if (action == null) {
        throw new HttpProblem(
                405,
                "%s isn't allowed for %s. Use %s."
                    .formatted(request.method(), request.path(), found.allow()))
            .withHeader("Allow", found.allow());
      }
      Request routed = request.withPathParams(found.params(request.path(), segments));
      if (routed.isLimited()) {
        checkLimited(found, routed);
      }

      return routed
          .withWholeBody()
          .thenCompose(whole -> {
            request = request.withBody(AuditLog.shortened(whole.body())); // for the audit log
            work = attempt(() -> action.handler.handle(whole));
            return work;
          });
    }

    private RouteMetrics createMetrics(int status) {
      String name = route.map(Route::name).orElse("none");
      String[] labels = {"route", name, "status", Integer.toString(status)};
      return new RouteMetrics(
          metrics.counter(
              "ring_daemon_http_requests_total", "Requests answered, by route and status.", labels),
          metrics.latency(
              "ring_daemon_http_request_duration_seconds",
              "Time to answer a request, long polls left out.",
              labels));
    }

    /** {@code response} without its body, and with the methods that the route allows. */
    Response headOf(Response response) {
      Response head = new Response(response.status(), response.headers(), Body.Bytes.NONE);
      return route.map(found -> head.with("Allow", found.allow())).orElse(head);
    }

    /** Called when the client has disconnected. */
    void cancel() {
      work.toCompletableFuture().cancel(false);
    }

    void recordResult(Response sent, @Nullable Throwable failure) {
      RouteMetrics routeMetrics =
          route.orElse(noRoute).metricsByStatus.computeIfAbsent(sent.status(), this::createMetrics);
      routeMetrics.requests.increment();
      if (!request.query().has("wait")) {
        routeMetrics.duration.record(nanoTime.getAsLong() - began);
      }
      if (access == Access.CHANGE) {
        String result =
            failure != null
                ? String.valueOf(Failures.unwrapped(failure).getMessage())
                : sent.status() < 400 ? "done" : "refused";
        audit.write(request, sent.status(), result);
      }
    }
  }

  /** Each request is matched twice, and under load most have the same path. */
  private Match match(String path) {
    Match known = last;
    if (!known.path.equals(path)) {
      List<String> segments = split(path);
      known = new Match(path, segments, find(segments));
      last = known;
    }
    return known;
  }

  private Optional<Route> find(List<String> segments) {
    for (Route route : routes) { // the most specific one comes first
      if (route.matches(segments)) {
        return Optional.of(route);
      }
    }
    return Optional.empty();
  }

  private Response onFailure(Request request, Throwable failure) {
    Throwable cause = Failures.unwrapped(failure);
    if (cause instanceof HttpProblem problem) {
      return errors.of(request, problem);
    }
    if (cause instanceof OverloadedException) {
      return errors.of(
          request,
          new HttpProblem(ConsulDialect.busyStatus(request.path()), Failures.message(cause))
              .ofType("overloaded")
              .withHeader("Retry-After", "1"));
    }
    if (cause instanceof TimeoutException) {
      return errors.of(
          request,
          new HttpProblem(
                  504, "The change isn't visible on this node yet. Check before you repeat it.")
              .ofType("not-visible-yet"));
    }
    if (cause instanceof UnknownOutcomeException) {
      return errors.of(request, new HttpProblem(504, Failures.message(cause)).ofType("unanswered"));
    }
    if (cause instanceof StoreFailure) {
      String detail = "A request to etcd or Consul failed: " + cause.getMessage();
      log.log(System.Logger.Level.WARNING, request.method() + " " + request.path() + ": " + detail);
      return errors.of(request, new HttpProblem(500, detail)); // Consul's clients repeat only 500
    }
    if (cause instanceof CancellationException) {
      return Response.text(CLIENT_DISCONNECTED, ""); // recorded, but not sent
    }
    log.log(System.Logger.Level.ERROR, request.method() + " " + request.path() + " failed", cause);
    return errors.of(request, new HttpProblem(500, "Something went wrong. See this daemon's log."));
  }

  private static List<String> split(String path) {
    String inner = path.startsWith("/") ? path.substring(1) : path;
    if (inner.endsWith("/")) {
      inner = inner.substring(0, inner.length() - 1);
    }
    return inner.isEmpty() ? List.of() : List.of(inner.split("/", -1));
  }
}
