package io.ringdaemon.daemon.console;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Option;

/** The daemon that a command connects to, and the credentials. */
public final class DaemonOptions {
  private static final String PASSWORD = "RING_DAEMON_PASSWORD";

  @Option(
      names = "--url",
      paramLabel = "URL",
      description =
          "Daemon to connect to. Default: $$RING_DAEMON_URL or " + DaemonUrl.DEFAULT + ".")
  private String url = variable("RING_DAEMON_URL").orElse(DaemonUrl.DEFAULT);

  @Option(
      names = "--ca-file",
      paramLabel = "FILE",
      description = "CA certificate for https (PEM). Default: $$RING_DAEMON_CA_FILE.")
  private Optional<Path> caFile = variable("RING_DAEMON_CA_FILE").map(Path::of);

  @Option(
      names = "--token-file",
      paramLabel = "FILE",
      description =
          "File containing your token. Default: $$RING_DAEMON_TOKEN_FILE, or for this host's daemon one in /etc/ring-daemon.")
  private Optional<Path> tokenFile = variable("RING_DAEMON_TOKEN_FILE").map(Path::of);

  @Option(
      names = "--user",
      paramLabel = "NAME",
      description =
          "Send a name and password, as a proxy may need. A daemon takes a token as the password, which comes from $$"
              + PASSWORD
              + " or a prompt.")
  private Optional<String> user = variable("RING_DAEMON_USER");

  @Option(
      names = "--cert-file",
      paramLabel = "FILE",
      description = "Client certificate (PEM). Default: $$RING_DAEMON_CERT_FILE.")
  private Optional<Path> certFile = variable("RING_DAEMON_CERT_FILE").map(Path::of);

  @Option(
      names = "--key-file",
      paramLabel = "FILE",
      description = "Client key (PEM). Default: $$RING_DAEMON_KEY_FILE.")
  private Optional<Path> keyFile = variable("RING_DAEMON_KEY_FILE").map(Path::of);

  /**
   * A client for {@code job} and {@code lead}: it doesn't wait for a restart, and prefers the
   * worker's token. Reads the files, and may ask for a password.
   */
  public DaemonClient client(Ticker ticker) {
    return client(
        Patience.WITHOUT_RESTART,
        ticker,
        List.of(Credential.WORKER_FILE, Credential.OPERATOR_FILE));
  }

  /** A client for the daemon on this port of this host. */
  public static DaemonClient local(int port, String token) {
    return new DaemonClient(
        new DaemonUrl("http://127.0.0.1:" + port),
        Credential.given("Bearer " + token),
        Optional.empty(),
        Patience.USUAL,
        Ticker.SYSTEM);
  }

  DaemonClient client(Patience patience, Ticker ticker) {
    return client(patience, ticker, List.of(Credential.OPERATOR_FILE, Credential.WORKER_FILE));
  }

  private DaemonClient client(Patience patience, Ticker ticker, List<String> tokenFiles) {
    DaemonUrl daemon = DaemonUrl.parse(url);
    if (certFile.isPresent() != keyFile.isPresent()) {
      throw new CommandFailure(ExitCode.USAGE, "Use --cert-file and --key-file together.");
    }
    if (tokenFile.isPresent() && user.isPresent()) {
      throw new CommandFailure(ExitCode.USAGE, "Use either --token-file or --user.");
    }
    boolean own = caFile.isPresent() || certFile.isPresent();
    return new DaemonClient(
        daemon,
        credential(daemon, tokenFiles),
        own ? Optional.of(ClientTls.sockets(caFile, certFile, keyFile)) : Optional.empty(),
        patience,
        ticker);
  }

  private Credential credential(DaemonUrl daemon, List<String> tokenFiles) {
    if (tokenFile.isPresent()) {
      return Credential.given(tokenFile.get());
    }
    if (user.isPresent()) {
      byte[] pair = (user.get() + ":" + password(user.get())).getBytes(StandardCharsets.UTF_8);
      return Credential.given("Basic " + Base64.getEncoder().encodeToString(pair));
    }
    return certFile.isPresent()
        ? Credential.NONE
        : Credential.byDefault(daemon, Credential.DIRECTORY, tokenFiles);
  }

  /** Defaults are initial values, so that they also hold without picocli. */
  static Optional<String> variable(String name) {
    return Optional.ofNullable(System.getenv(name));
  }

  private static String password(String name) {
    return variable(PASSWORD)
        .or(() -> Prompt.secret("Password of " + name + ": ").map(String::new))
        .orElseThrow(
            () ->
                new CommandFailure(
                    ExitCode.USAGE,
                    "Can't ask for the password of "
                        + name
                        + " without a terminal. Set "
                        + PASSWORD
                        + "."));
  }
}
