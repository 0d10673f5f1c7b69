package io.ringdaemon.client.internal;

import java.net.InetAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.UnknownHostException;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The HTTP address of a daemon. It never contains a password, so messages may show it.
 *
 * @param secured whether a connection starts with a TLS handshake
 * @param authority the host and the port as they were written
 * @param host an IPv6 address has no brackets
 * @param path comes before the path of each request; empty, or without a slash at its end
 */
public record DaemonUrl(boolean secured, String authority, String host, int port, String path) {
  public static final String DEFAULT = "http://127.0.0.1:7980";

  /** Java's {@link URI} knows no host if its name has an underscore, as in Docker's stacks. */
  private static final Pattern HOST_AND_PORT =
      Pattern.compile("(?:\\[(?<ipv6>[^]]+)]|(?<name>[\\w.-]+))(?::(?<port>\\d{0,5}))?");

  /**
   * Reads {@code http://HOST:PORT/PATH}; all but the host may be left out, and empty text means the
   * default. A user name and password before the host are dropped. Empty if the text is invalid.
   */
  public static Optional<DaemonUrl> parse(String text) {
    String whole =
        text.isBlank() ? DEFAULT : text.contains("://") ? text.strip() : "http://" + text.strip();
    String base = whole.replaceFirst("://[^/]*@", "://");
    if (base.matches(".*:[^/]+/.*@.*")) {
      return Optional.empty(); // this may be a password that contains a slash
    }
    try {
      return of(new URI(base));
    } catch (URISyntaxException invalid) {
      return Optional.empty();
    }
  }

  private static Optional<DaemonUrl> of(URI uri) {
    boolean secured = "https".equalsIgnoreCase(uri.getScheme());
    Matcher parts =
        HOST_AND_PORT.matcher(uri.getRawAuthority() == null ? "" : uri.getRawAuthority());
    if (!(secured || "http".equalsIgnoreCase(uri.getScheme()))
        || !parts.matches()
        || uri.getQuery() != null
        || uri.getFragment() != null) {
      return Optional.empty();
    }
    String host = parts.group("name") == null ? parts.group("ipv6") : parts.group("name");
    String digits = parts.group("port");
    int port = digits == null || digits.isEmpty() ? (secured ? 443 : 80) : Integer.parseInt(digits);
    String path = uri.getRawPath().replaceAll("/+$", "");
    return port > 65_535
        ? Optional.empty()
        : Optional.of(new DaemonUrl(secured, parts.group(), host, port, path));
  }

  /** Any text that may be a URL, without what may be a password, or a token in its query. */
  public static String withoutSecrets(String text) {
    return text.replaceFirst("(?s)^(\\s*\\w+://)?.*@", "$1***@")
        .replaceFirst("(?s)\\?.*=.*", "?***");
  }

  /**
   * Whether the daemon is on this host, so that nobody else can read or answer requests. Decided by
   * the text alone, because another name could resolve differently later.
   */
  public boolean isLocal() {
    try {
      return authority.startsWith("[")
          ? InetAddress.getByName("[" + host + "]").isLoopbackAddress()
          : host.matches("(?i)localhost|127(\\.(25[0-5]|2[0-4]\\d|[01]?\\d?\\d)){3}");
    } catch (UnknownHostException invalid) {
      return false;
    }
  }

  /** Whether this is the default address, also with https or as localhost. */
  boolean isDefault() {
    return (host.equals("127.0.0.1") || host.equalsIgnoreCase("localhost"))
        && port == 7980
        && path.isEmpty();
  }

  boolean isSameServer(DaemonUrl other) {
    return secured == other.secured && host.equalsIgnoreCase(other.host) && port == other.port;
  }

  public DaemonUrl withTls() {
    return new DaemonUrl(true, authority, host, port, path);
  }

  @Override
  public String toString() {
    return (secured ? "https://" : "http://") + authority + path;
  }
}
