package io.ringdaemon.daemon.console;

import io.ringdaemon.daemon.config.HostPort;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The HTTP address of a daemon. */
record DaemonUrl(String base) {
  static final String DEFAULT = "http://127.0.0.1:7980";

  /** Java's {@link URI} knows no host if its name has an underscore, as in Docker's stacks. */
  private static final Pattern HOST_AND_PORT =
      Pattern.compile("(?:\\[(?<ipv6>[^]]+)]|(?<name>[\\w.-]+))(?::(?<port>\\d{0,5}))?");

  /**
   * Reads {@code http://HOST:PORT}; the scheme may be left out, empty text means the default. A
   * user name and password before the host are dropped, so that no message can contain them.
   */
  static DaemonUrl parse(String text) {
    String whole =
        text.isBlank() ? DEFAULT : text.contains("://") ? text.strip() : "http://" + text.strip();
    String base = whole.replaceFirst("://[^/]*@", "://");
    if (isValid(base)) {
      return new DaemonUrl(base.replaceAll("/+$", ""));
    }
    throw new CommandFailure(
        ExitCode.USAGE,
        "Invalid --url \"%s\": use http://HOST:PORT.%s"
            .formatted(
                withoutSecrets(text), text.contains("@") ? " For a password, use --user." : ""));
  }

  private static boolean isValid(String base) {
    try {
      URI uri = new URI(base);
      return ("http".equalsIgnoreCase(uri.getScheme()) || "https".equalsIgnoreCase(uri.getScheme()))
          && uri.getRawAuthority() != null
          && HOST_AND_PORT.matcher(uri.getRawAuthority()).matches()
          && port(uri, 0) <= 65_535
          && !base.matches(".*:[^/]+/.*@.*") // this may be a password that contains a slash
          && uri.getQuery() == null
          && uri.getFragment() == null;
    } catch (URISyntaxException invalid) {
      return false;
    }
  }

  /** Any text that may be a URL, without what may be a password, or a token in its query. */
  static String withoutSecrets(String text) {
    return text.replaceFirst("(?s)^(\\s*\\w+://)?.*@", "$1***@")
        .replaceFirst("(?s)\\?.*=.*", "?***");
  }

  /** The host of a daemon's URL; an IPv6 address without its brackets. */
  static String host(URI url) {
    Matcher parts = hostAndPort(url);
    return parts.group("name") == null ? parts.group("ipv6") : parts.group("name");
  }

  static int port(URI url, int defaultPort) {
    String port = hostAndPort(url).group("port");
    return port == null || port.isEmpty() ? defaultPort : Integer.parseInt(port);
  }

  private static Matcher hostAndPort(URI url) {
    Matcher parts = HOST_AND_PORT.matcher(url.getRawAuthority());
    if (!parts.matches()) {
      throw new IllegalArgumentException("not the URL of a daemon: " + url);
    }
    return parts;
  }

  /** Whether a connection starts with a TLS handshake. */
  boolean secured() {
    return base.regionMatches(true, 0, "https:", 0, 6);
  }

  /** Whether the daemon is on this host, so that nobody else can read or answer requests. */
  boolean isLocal() {
    return HostPort.isLoopback(host(URI.create(base)));
  }

  /** Whether this is the default address, also with https or as localhost. */
  boolean isDefault() {
    return base.matches("(?i)https?://(127\\.0\\.0\\.1|localhost):7980");
  }

  DaemonUrl withTls() {
    return new DaemonUrl("https" + base.substring(base.indexOf(':')));
  }

  @Override
  public String toString() {
    return base;
  }
}
