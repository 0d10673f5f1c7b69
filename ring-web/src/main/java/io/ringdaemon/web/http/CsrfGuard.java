package io.ringdaemon.web.http;

import java.net.URI;
import java.util.HashSet;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/**
 * Refuses requests that a page of another site sends through a user's browser (CSRF). Browsers
 * state where a request comes from: in {@code Sec-Fetch-Site} with HTTPS and on localhost,
 * otherwise only in {@code Origin}. Other programs send neither header and are let through.
 *
 * <p>An attacker can also make a host name of their own resolve to our address (DNS rebinding). The
 * browser then treats the attacker's page and this server as the same origin. So, if the allowed
 * host names are known, every request is refused whose {@code Host} is neither one of them nor an
 * IP address, even if it only reads.
 */
public final class CsrfGuard {
  private static final Pattern ADDRESS = Pattern.compile("[0-9]+(\\.[0-9]+){3}");

  private static final Pattern BROWSER = Pattern.compile("Mozilla/.*(Gecko|AppleWebKit)");
  private static final System.Logger log = System.getLogger(CsrfGuard.class.getName());
  private static final int MAX_LOGGED = 100;

  private final Predicate<Caller> checksHost;
  private final boolean checksBrowsers;
  private final Set<String> hosts = new HashSet<>();
  private final Set<String> logged = ConcurrentHashMap.newKeySet();
  private volatile String lastAllowed = "localhost";

  private CsrfGuard(Predicate<Caller> checksHost, boolean checksBrowsers, Set<String> hosts) {
    this.checksBrowsers = checksBrowsers;
    this.checksHost = checksHost;
    hosts.forEach(host -> this.hosts.add(host.toLowerCase(Locale.ROOT)));
  }

  /** Accepts any host name. */
  public static CsrfGuard anyHost() {
    return new CsrfGuard(caller -> false, false, Set.of());
  }

  /**
   * Accepts only IP addresses, {@code localhost} and {@code names}. A name that begins with a dot
   * allows all names below it.
   */
  public static CsrfGuard onlyHosts(Set<String> names) {
    return new CsrfGuard(caller -> true, false, names);
  }

  /**
   * For servers that have accounts. Browsers that haven't signed in, and all clients that use plain
   * HTTP on this host, are checked as by {@link #onlyHosts}.
   */
  public static CsrfGuard onlyHostsWithoutCredentials(Set<String> names) {
    return new CsrfGuard(Caller::isLocalReader, true, names);
  }

  /** Why {@code request} is refused; empty if it is allowed. */
  public Optional<HttpProblem> check(Request request) {
    String host = request.header("host").orElse("");
    boolean anyHost = !checksHost.test(request.caller());
    if (!anyHost && !host.equals(lastAllowed)) {
      if (!isAllowed(hostName(host))) {
        return Optional.of(unknownHost(request, host));
      }
      lastAllowed = host;
    }
    if (request.isSafe()) {
      return Optional.empty();
    }
    Optional<String> origin = request.header("origin");
    String site = request.header("sec-fetch-site").orElse("none");
    if (site.equals("same-origin")) {
      // A proxy may have changed Host. Then the name that the browser used is only in Origin.
      String used = origin.map(CsrfGuard::authority).orElse(host);
      return anyHost || isAllowed(hostName(used))
          ? Optional.empty()
          : Optional.of(unknownHost(request, used));
    }
    if (!site.equals("none")) {
      return crossSite("another site");
    }
    if (origin.isPresent() && !authority(origin.get()).equalsIgnoreCase(host)) {
      return crossSite(
          "another site (%s). If that is a proxy before this daemon, it must keep the Host header"
              .formatted(origin.get()));
    }
    return Optional.empty();
  }

  /** Refuses a browser that hasn't signed in, and uses an unknown name. Follows {@link Gate}. */
  void checkBrowser(Request request) {
    if (checksBrowsers && !request.caller().identity().authenticated() && isBrowser(request)) {
      String host = request.header("host").orElse("");
      if (!isAllowed(hostName(host)) && !request.caller().socket().isCertifiedAs(hostName(host))) {
        throw unknownHost(request, host);
      }
    }
  }

  /**
   * A page can change the User-Agent of its requests in Firefox, but it can't remove their
   * Accept-Language. Node's fetch sends that too, and differs from every browser in sending
   * Sec-Fetch-Mode without Sec-Fetch-Site.
   */
  private static boolean isBrowser(Request request) {
    return request.header("sec-fetch-site").isPresent()
        || request.header("origin").isPresent()
        || (request.header("accept-language").isPresent()
            && request.header("sec-fetch-mode").isEmpty())
        || BROWSER.matcher(request.header("user-agent").orElse("")).lookingAt();
  }

  private HttpProblem unknownHost(Request request, String host) {
    String printable = AuditLog.sanitize(host);
    if (logged.size() < MAX_LOGGED && logged.add(printable)) {
      log.log(
          System.Logger.Level.WARNING,
          "refused a request for host \"{0}\" from {1}; if that is a name of this node, add it to"
              + " server.http_allowed_hosts",
          printable,
          request.caller().address());
    }
    return new HttpProblem(
            421,
            "This daemon doesn't answer to \"%s\". Use its address or localhost, or add the name to server.http_allowed_hosts."
                .formatted(printable))
        .ofType("unknown-host");
  }

  private static Optional<HttpProblem> crossSite(String source) {
    return Optional.of(
        new HttpProblem(403, "Blocked: this request came from " + source + ". Nothing was changed.")
            .ofType("cross-site"));
  }

  private static String authority(String origin) {
    try {
      return Optional.ofNullable(URI.create(origin).getRawAuthority()).orElse("");
    } catch (IllegalArgumentException e) {
      return "";
    }
  }

  private boolean isAllowed(String name) {
    return name.isEmpty()
        || name.startsWith("[")
        || ADDRESS.matcher(name).matches()
        || name.equals("localhost")
        || name.endsWith(".localhost")
        || hosts.contains(name)
        || isBelowAllowed(name);
  }

  private boolean isBelowAllowed(String name) {
    for (int dot = name.indexOf('.'); dot >= 0; dot = name.indexOf('.', dot + 1)) {
      if (hosts.contains(name.substring(dot))) {
        return true;
      }
    }
    return false;
  }

  private static String hostName(String host) {
    int colon = host.lastIndexOf(':');
    boolean hasPort = colon >= 0 && host.indexOf(']', colon) < 0;
    return (hasPort ? host.substring(0, colon) : host).toLowerCase(Locale.ROOT);
  }
}
