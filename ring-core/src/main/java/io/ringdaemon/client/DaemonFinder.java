package io.ringdaemon.client;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;

/**
 * Decides which daemons a client asks, and with which token and certificates. What the program has
 * set wins. The rest is found as the commands of ring-daemon find it: in environment variables,
 * then in the files that {@code ring-daemon init} writes.
 */
final class DaemonFinder {
  private static final URI DEFAULT_URL = URI.create("http://127.0.0.1:7980");

  private final Map<String, String> variables;
  private final Path tokenDirectory;
  private final List<URI> urls = new ArrayList<>();
  private Optional<String> token = Optional.empty();
  private Optional<TrustManager> trust = Optional.empty();
  private Optional<SSLSocketFactory> sockets = Optional.empty();

  DaemonFinder(Map<String, String> variables, Path tokenDirectory) {
    this.variables = variables;
    this.tokenDirectory = tokenDirectory;
  }

  static DaemonFinder ofThisProcess() {
    return new DaemonFinder(System.getenv(), Path.of("/etc/ring-daemon"));
  }

  void daemon(String url) {
    urls.add(URI.create(url));
  }

  void token(String value) {
    if (value.strip().chars().anyMatch(Character::isISOControl)) {
      throw new IllegalArgumentException("a token must be one line of text");
    }
    token = Optional.of(value.strip());
  }

  void caFile(Path pem) throws IOException {
    trust = Optional.of(Certificates.trusting(pem));
    sockets = Optional.empty();
  }

  void sockets(SSLSocketFactory factory) {
    sockets = Optional.of(factory);
  }

  /**
   * The daemons, that of this host first. Reads files, but doesn't connect.
   *
   * @throws IOException a file can't be used
   * @throws IllegalArgumentException a URL or a variable is invalid
   */
  List<DaemonAddress> find() throws IOException {
    boolean ownTls = sockets.isPresent();
    Optional<KeyManager> certificate = ownTls ? Optional.empty() : clientCertificate();
    Optional<TrustManager> authority = ownTls || trust.isPresent() ? trust : authority();
    List<DaemonAddress> daemons = new ArrayList<>();
    for (URI url : urls.isEmpty() ? List.of(urlOfEnvironment()) : urls) {
      DaemonAddress.check(url);
      // A URL with http asks for no proof. If that daemon is on loopback and demands TLS, its
      // certificate is checked only if there is a CA to check it with.
      Optional<TrustManager> trusted =
          url.getScheme().equals("http")
              ? authority.or(() -> Optional.of(Certificates.trustingAll()))
              : authority;
      Optional<SSLSocketFactory> given = sockets;
      Supplier<SSLSocketFactory> tls =
          () -> given.orElseGet(() -> Certificates.sockets(trusted, certificate));
      daemons.add(new DaemonAddress(url, tokenFor(url, certificate.isPresent()), tls));
    }
    return List.copyOf(daemons);
  }

  private URI urlOfEnvironment() {
    Optional<String> text = variable("RING_DAEMON_URL");
    try {
      return DaemonAddress.check(text.map(DaemonFinder::withScheme).orElse(DEFAULT_URL));
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(
          "RING_DAEMON_URL must look like " + DEFAULT_URL + ", but is " + text.orElse(""), e);
    }
  }

  private static URI withScheme(String url) {
    int end = url.indexOf("://");
    return URI.create(
        end < 0
            ? "http://" + url
            : url.substring(0, end).toLowerCase(Locale.ROOT) + url.substring(end));
  }

  private AccessToken tokenFor(URI url, boolean hasCertificate) throws IOException {
    if (token.isPresent()) {
      return AccessToken.of(token.get());
    }
    Optional<Path> file = variable("RING_DAEMON_TOKEN_FILE").map(Path::of);
    if (file.isPresent()) {
      boolean isMeant = DaemonAddress.isLoopback(url) || isOfEnvironment(url);
      return isMeant ? AccessToken.from(() -> file) : AccessToken.of("");
    }
    // Another port of this host may be a tunnel, or another user's program.
    boolean isDefault =
        url.getPort() == DEFAULT_URL.getPort()
            && url.getHost().matches("(?i)127\\.0\\.0\\.1|localhost");
    return isDefault && !hasCertificate
        ? AccessToken.from(this::defaultTokenFile)
        : AccessToken.of("");
  }

  private boolean isOfEnvironment(URI url) {
    URI other = urlOfEnvironment();
    return url.getScheme().equals(other.getScheme())
        && url.getHost().equalsIgnoreCase(other.getHost())
        && DaemonAddress.port(url) == DaemonAddress.port(other);
  }

  private Optional<Path> defaultTokenFile() {
    return Stream.of("worker.token", "operator.token")
        .map(tokenDirectory::resolve)
        .filter(Files::isReadable)
        .findFirst();
  }

  private Optional<TrustManager> authority() throws IOException {
    Optional<String> file = variable("RING_DAEMON_CA_FILE");
    return file.isEmpty()
        ? Optional.empty()
        : Optional.of(Certificates.trusting(Path.of(file.get())));
  }

  private Optional<KeyManager> clientCertificate() throws IOException {
    Optional<String> certificate = variable("RING_DAEMON_CERT_FILE");
    Optional<String> key = variable("RING_DAEMON_KEY_FILE");
    if (certificate.isPresent() != key.isPresent()) {
      throw new IllegalArgumentException(
          "set RING_DAEMON_CERT_FILE and RING_DAEMON_KEY_FILE together");
    }
    return certificate.isEmpty()
        ? Optional.empty()
        : Optional.of(Certificates.showing(Path.of(certificate.get()), Path.of(key.orElseThrow())));
  }

  private Optional<String> variable(String name) {
    return Optional.ofNullable(variables.get(name)).map(String::strip).filter(v -> !v.isEmpty());
  }
}
