package io.ringdaemon.web.http;

import io.ringdaemon.metrics.Metrics;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Authenticates clients by a token or a client certificate. The token is sent as {@code
 * Authorization: Bearer TOKEN}, as the password of {@code Basic}, or in one of {@link
 * #TOKEN_HEADERS}. Consul's API also accepts it as {@code ?token=}.
 *
 * <p>Without accounts, {@link LocalRights} says what the client's user may do. A request that a
 * proxy has forwarded may only read, because the connection's user is then the proxy's.
 *
 * <p>If a port serves plain HTTP beside HTTPS, no credential has to cross the network unencrypted:
 * other hosts get only the open routes that way, and metrics if those need no credential. Clients
 * on this host get all routes, and may read without a credential, as if the daemon listened only on
 * loopback.
 *
 * <p>A wrong credential is counted, and refused after a delay: half a second for each refusal that
 * is pending for the client's address, at most 10 s. This slows down guessing, but doesn't prevent
 * it if an attacker uses many connections.
 *
 * <p><b>Threading:</b> any thread; nothing blocks. <b>Bounds:</b> 1,000 refusals are pending;
 * further ones are answered with 429 at once.
 */
public final class Gate {
  private static final System.Logger log = System.getLogger(Gate.class.getName());

  /** Headers that contain just a token, for clients that don't send {@code Authorization}. */
  private static final List<String> TOKEN_HEADERS = List.of("X-Consul-Token");

  /** Headers that proxies add to a request. */
  private static final List<String> PROXY_HEADERS =
      List.of(
          "Forwarded",
          "Via",
          "X-Forwarded-For",
          "X-Forwarded-Host",
          "X-Forwarded-Proto",
          "X-Real-IP");

  private static final int MAX_PENDING_REFUSALS = 1000;
  private static final long DELAY_MILLIS = 500;
  private static final int MAX_DELAY_FACTOR = 20;

  private final Supplier<Accounts> accounts;
  private final Optional<LocalRights> localRights;
  private final Metrics metrics;
  private final Timers timers;
  private final AtomicInteger pendingRefusals = new AtomicInteger();
  private final Map<String, Integer> pendingByAddress = new ConcurrentHashMap<>();

  /**
   * @param accounts is called for each request, so that accounts can change at runtime
   * @param localRights if empty, every client may do everything while there are no accounts
   */
  public Gate(
      Supplier<Accounts> accounts,
      Optional<LocalRights> localRights,
      Metrics metrics,
      Timers timers) {
    this.localRights = localRights;
    this.accounts = accounts;
    this.metrics = metrics;
    this.timers = timers;
    Stream.of("token", "password", "other", "role", "busy").forEach(this::counter);
  }

  /**
   * Identifies the client. Fails with an {@link HttpProblem} if the route needs a credential and
   * the client has sent none or a wrong one. {@link #check} decides whether the client may use the
   * route.
   *
   * @param roleMatters false if all roles get the same answer
   */
  CompletionStage<Identity> identify(Request request, Access access, boolean roleMatters) {
    Caller caller = request.caller();
    Accounts current = accounts.get();
    if (caller.besideTls() && !caller.isLocal() && access != Access.OPEN) {
      if (!isOpenScrape(request, current)) {
        throw tlsRequired(request);
      }
      return CompletableFuture.completedFuture(Identity.ANONYMOUS);
    }
    if (!current.needed()) {
      return withoutAccounts(request, roleMatters);
    }
    boolean anonymousMayRead = current.anonymousMayRead() || caller.isLocalReader();
    if (access == Access.OPEN) {
      return CompletableFuture.completedFuture(
          anonymousMayRead ? Identity.ANONYMOUS : Identity.UNKNOWN);
    }
    Optional<String> authorization = request.header("authorization");
    if (authorization.isPresent()) {
      return byHeader(current, authorization.get().strip(), request.caller().address());
    }
    for (String header : TOKEN_HEADERS) {
      String token = request.header(header).orElse("").strip();
      if (!token.isEmpty()) { // clients without a token may send an empty header
        return byToken(current, token, Credential.TOKEN, request.caller().address());
      }
    }
    if (ConsulDialect.appliesTo(request.path()) && !request.query().text("token").isEmpty()) {
      String token = request.query().text("token").strip();
      return byToken(current, token, Credential.TOKEN, request.caller().address());
    }
    Optional<Identity> identity =
        current
            .byCertificate(request.caller().certificate())
            .or(() -> anonymousMayRead ? Optional.of(Identity.ANONYMOUS) : Optional.empty());
    if (identity.isEmpty() || (!identity.get().authenticated() && !access.allows(Role.READER))) {
      throw challenge("Sign in with a token or a client certificate.");
    }
    return CompletableFuture.completedFuture(identity.get());
  }

  private CompletionStage<Identity> withoutAccounts(Request request, boolean roleMatters) {
    if (localRights.isEmpty()) {
      return CompletableFuture.completedFuture(Identity.ANYBODY);
    }
    if (!roleMatters) {
      return CompletableFuture.completedFuture(Identity.NOT_ASKED);
    }
    return PROXY_HEADERS.stream().anyMatch(it -> request.header(it).isPresent())
        ? CompletableFuture.completedFuture(Identity.FORWARDED)
        : request.caller().socket().user(localRights.get());
  }

  /** Prometheus finds pods by annotations that can't give it a certificate. */
  private static boolean isOpenScrape(Request request, Accounts current) {
    return request.path().equals("/metrics")
        && current.anonymousMayRead()
        && request.header("authorization").isEmpty();
  }

  /** Browsers are redirected, because links between the nodes' pages keep the scheme. */
  private static HttpProblem tlsRequired(Request request) {
    String detail = "This port uses TLS. Use https://.";
    Optional<String> host = request.header("host");
    if (request.isSafe() && request.accepts("text/html") && host.isPresent()) {
      return new HttpProblem(307, detail)
          .withHeader(
              "Location", "https://" + host.get() + request.query().appendTo(request.path()));
    }
    return HttpProblem.badRequest(detail).withHeader("Upgrade", "TLS/1.2");
  }

  /** Refuses the request if the client's role isn't sufficient. */
  void check(Request request, Access access) {
    Identity identity = request.caller().identity();
    if (access.allows(identity.role())) {
      return;
    }
    counter("role").increment();
    if (!identity.authenticated()) {
      request.caller().socket().forgetUser();
      if (access == Access.WORK && !identity.equals(Identity.FORWARDED)) {
        localRights.ifPresent(it -> it.onRefusedWork(identity));
      }
      throw refusalOfUser(identity);
    }
    throw new HttpProblem(
            403,
            "%s has the role %s. %s %s needs the %s role."
                .formatted(
                    identity.name(),
                    identity.role().word(),
                    request.method(),
                    request.path(),
                    access == Access.WORK ? "worker or operator" : "operator"))
        .ofType("role-required");
  }

  private static HttpProblem refusalOfUser(Identity user) {
    return new HttpProblem(
            403,
            user.whyRefused().orElse("This client may only read.")
                + " To let every user of this host do everything, set server.allow_insecure: true.")
        .ofType("role-required")
        .with("user", user.name());
  }

  /** What a browser gets that isn't an operator's, if its user wants to make changes. */
  public static HttpProblem signInRequired(Request request) {
    Identity identity = request.caller().identity();
    return identity.whyRefused().isEmpty()
        ? challenge("Changes need an operator's token.")
        : refusalOfUser(identity);
  }

  /** How a client has signed in. In lower case, the reason of a refusal in metrics and the log. */
  private enum Credential {
    TOKEN,
    PASSWORD,
    OTHER
  }

  private CompletionStage<Identity> byHeader(Accounts current, String header, String address) {
    int space = header.indexOf(' ');
    String scheme = space < 0 ? header : header.substring(0, space);
    String value = space < 0 ? "" : header.substring(space + 1).strip();
    if (scheme.equalsIgnoreCase("bearer")) {
      return byToken(current, value, Credential.TOKEN, address);
    }
    return scheme.equalsIgnoreCase("basic")
        ? byBasic(current, value, address)
        : refuse(Credential.OTHER, address);
  }

  private CompletionStage<Identity> byBasic(Accounts current, String base64, String address) {
    String pair;
    try {
      pair = new String(Base64.getDecoder().decode(base64), StandardCharsets.UTF_8);
    } catch (IllegalArgumentException notBase64) {
      return refuse(Credential.OTHER, address);
    }
    int colon = pair.indexOf(':');
    String password = colon < 0 ? "" : pair.substring(colon + 1);
    return byToken(current, password, Credential.PASSWORD, address);
  }

  private CompletionStage<Identity> byToken(
      Accounts current, String token, Credential kind, String address) {
    return current
        .byToken(token)
        .<CompletionStage<Identity>>map(CompletableFuture::completedFuture)
        .orElseGet(() -> refuse(kind, address));
  }

  /** Refuses a wrong credential after a delay, to slow down guessing. */
  private CompletionStage<Identity> refuse(Credential kind, String address) {
    String reason = kind.name().toLowerCase(Locale.ROOT);
    counter(reason).increment();
    if (pendingRefusals.incrementAndGet() > MAX_PENDING_REFUSALS) {
      pendingRefusals.decrementAndGet();
      return CompletableFuture.failedFuture(busy());
    }
    int pending = pendingByAddress.merge(address, 1, Integer::sum);
    long delay = DELAY_MILLIS * Math.min(pending, MAX_DELAY_FACTOR);
    return CompletableFuture.supplyAsync(
        () -> {
          pendingRefusals.decrementAndGet();
          pendingByAddress.computeIfPresent(address, (key, count) -> count > 1 ? count - 1 : null);
          log.log(System.Logger.Level.DEBUG, "login refused reason={0}", reason);
          throw challenge("Unknown token.");
        },
        timers.after(Duration.ofMillis(delay)));
  }

  private HttpProblem busy() {
    counter("busy").increment();
    return new HttpProblem(429, "Too many sign-in attempts. Try again in a moment.")
        .withHeader("Retry-After", "2");
  }

  /** 401, at which a browser asks for a user name and password. */
  private static HttpProblem challenge(String detail) {
    return new HttpProblem(401, detail)
        .ofType("sign-in-required")
        .withHeader("WWW-Authenticate", "Basic realm=\"ring-daemon\", charset=\"UTF-8\"");
  }

  private LongAdder counter(String reason) {
    return metrics.counter(
        "ring_daemon_http_logins_refused_total",
        "Requests refused for a credential that is wrong, or not enough.",
        "reason",
        reason);
  }
}
