package io.ringdaemon.daemon.console;

import io.ringdaemon.client.internal.AccessToken;
import io.ringdaemon.client.internal.Certificates;
import io.ringdaemon.client.internal.ClientKind;
import io.ringdaemon.client.internal.DaemonAddress;
import io.ringdaemon.client.internal.DaemonFinder;
import io.ringdaemon.client.internal.DaemonUrl;
import io.ringdaemon.gossip.mesh.security.PemFile;
import io.ringdaemon.gossip.mesh.security.SecretFileException;
import io.ringdaemon.text.Failures;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.Map;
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
    return new DaemonClient(find(finder()), Patience.WITHOUT_RESTART, ticker);
  }

  /** A client for the daemon on this port of this host. */
  public static DaemonClient local(int port, String token) {
    DaemonFinder finder = finder("http://127.0.0.1:" + port);
    finder.token(AccessToken.of(token));
    return new DaemonClient(find(finder), Patience.USUAL, Ticker.SYSTEM);
  }

  DaemonClient client(Patience patience, Ticker ticker) {
    DaemonFinder finder = finder();
    finder.preferOperatorToken();
    return new DaemonClient(find(finder), patience, ticker);
  }

  /** It gets no variables, because they are the defaults of the options already. */
  static DaemonFinder finder(String url) {
    if (DaemonUrl.parse(url).isEmpty()) {
      throw new CommandFailure(
          ExitCode.USAGE,
          "Invalid --url \"%s\": use http://HOST:PORT.%s"
              .formatted(
                  DaemonUrl.withoutSecrets(url),
                  url.contains("@") ? " For a password, use --user." : ""));
    }
    var finder = new DaemonFinder(ClientKind.COMMAND, Map.of(), Credential.DIRECTORY);
    finder.daemon(url.isBlank() ? DaemonUrl.DEFAULT : url);
    return finder;
  }

  private DaemonFinder finder() {
    DaemonFinder finder = finder(url);
    if (certFile.isPresent() != keyFile.isPresent()) {
      throw new CommandFailure(ExitCode.USAGE, "Use --cert-file and --key-file together.");
    }
    if (tokenFile.isPresent() && user.isPresent()) {
      throw new CommandFailure(ExitCode.USAGE, "Use either --token-file or --user.");
    }
    try {
      if (tokenFile.isPresent()) {
        finder.token(AccessToken.from(tokenFile.get()));
      } else if (user.isPresent()) {
        finder.token(AccessToken.basic(user.get(), password(user.get())));
      }
      // Commands read PEM as the daemon does, so that they accept the same files.
      if (certFile.isPresent()) {
        finder.certificate(
            Certificates.showing(
                PemFile.certificates(certFile.get()), PemFile.privateKey(keyFile.orElseThrow())));
      }
      if (caFile.isPresent()) {
        finder.trust(Certificates.trusting(PemFile.certificates(caFile.get())));
      }
      return finder;
    } catch (IOException | SecretFileException unusable) {
      throw new CommandFailure(ExitCode.USAGE, Failures.message(unusable));
    } catch (GeneralSecurityException unusable) {
      throw new CommandFailure(
          ExitCode.USAGE, "Can't use these certificates: " + unusable.getMessage());
    }
  }

  static DaemonAddress find(DaemonFinder finder) {
    try {
      return finder.find().getFirst();
    } catch (IOException unusable) {
      throw new CommandFailure(ExitCode.USAGE, Failures.message(unusable));
    }
  }

  /** Defaults are initial values, so that they also hold without picocli. */
  static Optional<String> variable(String name) {
    return Optional.ofNullable(System.getenv(name));
  }

  private static String password(String name) {
    return variable(PASSWORD)
        .or(() -> Prompt.secret("Password of " + name + ": ").map(String::new))
        .orElseThrow(() ->
            new CommandFailure(
                ExitCode.USAGE,
                "Can't ask for the password of "
                    + name
                    + " without a terminal. Set "
                    + PASSWORD
                    + "."));
  }
}
