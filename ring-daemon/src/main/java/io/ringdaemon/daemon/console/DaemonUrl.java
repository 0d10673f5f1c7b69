package io.ringdaemon.daemon.console;

import io.ringdaemon.daemon.config.HostPort;
import java.net.URI;
import java.net.URISyntaxException;

/** The HTTP address of a daemon. */
record DaemonUrl(String base) {
  static final String DEFAULT = "http://127.0.0.1:7980";

  /** Reads {@code http://HOST:PORT}; the scheme may be left out, empty text means the default. */
  static DaemonUrl parse(String text) {
    String whole =
        text.isBlank() ? DEFAULT : text.contains("://") ? text.strip() : "http://" + text.strip();
    try {
      URI uri = new URI(whole);
      boolean http =
          "http".equalsIgnoreCase(uri.getScheme()) || "https".equalsIgnoreCase(uri.getScheme());
      if (http && uri.getHost() != null && uri.getQuery() == null && uri.getFragment() == null) {
        return new DaemonUrl(whole.replaceAll("/+$", ""));
      }
    } catch (URISyntaxException refused) {
      // reported below
    }
    throw new CommandFailure(
        ExitCode.USAGE, "Invalid --url \"" + text + "\": use http://HOST:PORT.");
  }

  /** Whether a connection starts with a TLS handshake. */
  boolean secured() {
    return base.regionMatches(true, 0, "https:", 0, 6);
  }

  /** Whether the daemon is on this host, so that nobody else can read or answer requests. */
  boolean isLocal() {
    String host = String.valueOf(URI.create(base).getHost());
    return HostPort.isLoopback(host.replaceAll("[\\[\\]]", ""));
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
