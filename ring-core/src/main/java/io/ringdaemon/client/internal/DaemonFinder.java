package io.ringdaemon.client.internal;

import io.ringdaemon.time.GoDuration;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;

/**
 * Decides which daemons a client asks, and with which token and certificates. What the program or
 * the command line has set wins. The rest is found in environment variables, then in the files that
 * {@code ring-daemon init} writes.
 */
public final class DaemonFinder {
  /** Has the tokens that clients use by default. */
  public static final Path DIRECTORY = Path.of("/etc/ring-daemon");

  public static final String OPERATOR_FILE = "operator.token";
  public static final String WORKER_FILE = "worker.token";

  private final ClientKind kind;
  private final Map<String, String> variables;
  private final Path tokenDirectory;
  private final List<DaemonUrl> urls = new ArrayList<>();
  private List<String> tokenFiles = List.of(WORKER_FILE, OPERATOR_FILE);
  private Optional<AccessToken> token = Optional.empty();
  private Optional<TrustManager> trust = Optional.empty();
  private Optional<KeyManager> certificate = Optional.empty();
  private Optional<SSLSocketFactory> sockets = Optional.empty();

  public DaemonFinder(ClientKind kind, Map<String, String> variables, Path tokenDirectory) {
    this.kind = kind;
    this.variables = variables;
    this.tokenDirectory = tokenDirectory;
  }

  public static DaemonFinder ofApplication() {
    return new DaemonFinder(ClientKind.APPLICATION, System.getenv(), DIRECTORY);
  }

  public void daemon(String url) {
    urls.add(parse("a daemon's URL", url));
  }

  public void token(String value) {
    if (value.strip().chars().anyMatch(Character::isISOControl)) {
      throw new IllegalArgumentException("a token must be one line of text");
    }
    token(AccessToken.of(value.strip()));
  }

  public void token(AccessToken value) {
    token = Optional.of(value);
  }

  /** Of the default tokens, the worker's comes first unless this is called. */
  public void preferOperatorToken() {
    tokenFiles = List.of(OPERATOR_FILE, WORKER_FILE);
  }

  public void caFile(Path pem) throws IOException {
    trust(Certificates.trusting(pem));
  }

  public void trust(TrustManager authority) {
    trust = Optional.of(authority);
    sockets = Optional.empty();
  }

  public void certificate(KeyManager own) {
    certificate = Optional.of(own);
  }

  public void sockets(SSLSocketFactory factory) {
    sockets = Optional.of(factory);
  }

  /**
   * The daemons, that of this host first. Reads files, but doesn't connect.
   *
   * @throws IOException a file can't be used
   * @throws IllegalArgumentException a URL or a variable is invalid
   */
  public List<DaemonAddress> find() throws IOException {
    boolean ownTls = sockets.isPresent();
    Optional<KeyManager> own =
        ownTls || certificate.isPresent() ? certificate : clientCertificate();
    Optional<TrustManager> authority = ownTls || trust.isPresent() ? trust : authority();
    List<DaemonAddress> daemons = new ArrayList<>();
    for (DaemonUrl url : urls.isEmpty() ? List.of(urlOfEnvironment()) : urls) {
      daemons.add(
          new DaemonAddress(kind, url, tokenFor(url, own.isPresent()), tls(url, authority, own)));
    }
    return List.copyOf(daemons);
  }

  /** {@link #daemonWait(Map)} with this finder's variables. */
  public Optional<Duration> daemonWait() {
    return daemonWait(variables);
  }

  /**
   * How long to wait for a daemon that is away or starting; empty if the user hasn't said.
   *
   * @throws IllegalArgumentException the variable is invalid
   */
  public static Optional<Duration> daemonWait(Map<String, String> variables) {
    String text = variables.getOrDefault("RING_DAEMON_WAIT", "").strip();
    Optional<Duration> wait = GoDuration.parse(text).filter(it -> !it.isNegative());
    if (wait.isEmpty() && !text.isEmpty()) {
      throw new IllegalArgumentException(
          "RING_DAEMON_WAIT must be a duration such as 90s or 5m, but is \"%s\"".formatted(text));
    }
    return wait;
  }

  private Optional<Supplier<SSLSocketFactory>> tls(
      DaemonUrl url, Optional<TrustManager> authority, Optional<KeyManager> own) {
    if (sockets.isPresent()) {
      SSLSocketFactory given = sockets.get();
      return Optional.of(() -> given);
    }
    if (!url.secured() && authority.isEmpty()) {
      // A URL with http asks for no proof. If that daemon is on loopback and demands TLS, its
      // certificate is checked only if there is a CA to check it with.
      return Optional.of(() -> Certificates.sockets(Optional.of(Certificates.trustingAll()), own));
    }
    return authority.isEmpty() && own.isEmpty()
        ? Optional.empty()
        : Optional.of(() -> Certificates.sockets(authority, own));
  }

  private DaemonUrl urlOfEnvironment() {
    return parse("RING_DAEMON_URL", variable("RING_DAEMON_URL").orElse(DaemonUrl.DEFAULT));
  }

  private static DaemonUrl parse(String what, String text) {
    Optional<DaemonUrl> url = DaemonUrl.parse(text);
    if (url.isEmpty() || text.isBlank()) {
      throw new IllegalArgumentException(
          "%s must look like %s, but is \"%s\""
              .formatted(what, DaemonUrl.DEFAULT, DaemonUrl.withoutSecrets(text)));
    }
    return url.get();
  }

  private AccessToken tokenFor(DaemonUrl url, boolean hasCertificate) throws IOException {
    if (token.isPresent()) {
      return token.get();
    }
    Optional<String> file = variable("RING_DAEMON_TOKEN_FILE");
    if (file.isPresent()) {
      boolean isMeant = url.isLocal() || url.isSameServer(urlOfEnvironment());
      return isMeant ? AccessToken.from(Path.of(file.get())) : AccessToken.NONE;
    }
    // Another port of this host may be a tunnel, or another user's program.
    return url.isDefault() && !hasCertificate
        ? AccessToken.byDefault(tokenFiles.stream().map(tokenDirectory::resolve).toList())
        : AccessToken.NONE;
  }

  private Optional<TrustManager> authority() throws IOException {
    Optional<String> file = variable("RING_DAEMON_CA_FILE");
    return file.isEmpty()
        ? Optional.empty()
        : Optional.of(Certificates.trusting(Path.of(file.get())));
  }

  private Optional<KeyManager> clientCertificate() throws IOException {
    Optional<String> chain = variable("RING_DAEMON_CERT_FILE");
    Optional<String> key = variable("RING_DAEMON_KEY_FILE");
    if (chain.isPresent() != key.isPresent()) {
      throw new IllegalArgumentException(
          "set RING_DAEMON_CERT_FILE and RING_DAEMON_KEY_FILE together");
    }
    return chain.isEmpty()
        ? Optional.empty()
        : Optional.of(Certificates.showing(Path.of(chain.get()), Path.of(key.orElseThrow())));
  }

  private Optional<String> variable(String name) {
    String value = variables.getOrDefault(name, "").strip();
    return value.isEmpty() ? Optional.empty() : Optional.of(value);
  }
}
