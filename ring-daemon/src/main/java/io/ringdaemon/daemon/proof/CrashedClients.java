package io.ringdaemon.daemon.proof;

import io.ringdaemon.web.http.HttpProblem;
import io.ringdaemon.web.http.Params;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiConsumer;

/**
 * Reports the crash of a library's worker or candidate once a {@link ProofSocket} shows that its
 * process has ended. Only a renewal ties a connection to a worker, and whoever may renew may also
 * leave. Each renewal does so again, so nothing is saved. Any thread.
 */
public final class CrashedClients {
  private static final int MAX_CONNECTIONS = 1_000;

  /** Linux allows a socket's path 107 bytes, and Java a little less. */
  private static final int MAX_PATH_BYTES = 100;

  /** Elsewhere a socket may be forwarded, as into a virtual machine, and so end too early. */
  private static final boolean LINUX = "Linux".equals(System.getProperty("os.name"));

  private final boolean configured;
  private final ProofSocket socket;
  private final BiConsumer<Duration, Runnable> timer;

  /** {@code configured}: the option {@code quick_failover}. {@code timer} runs a task later. */
  public CrashedClients(boolean configured, Path socket, BiConsumer<Duration, Runnable> timer) {
    this.configured = configured;
    this.socket = new ProofSocket(socket, MAX_CONNECTIONS);
    this.timer = timer;
  }

  /**
   * The place of a socket. It isn't in the data directory, because other users can't enter that.
   *
   * @param purpose tells the sockets of one daemon apart
   * @param identity tells the daemons of a host apart
   */
  public static Path path(String purpose, List<String> identity) {
    String folders =
        Objects.requireNonNullElse(
            System.getenv("RUNTIME_DIRECTORY"), System.getProperty("java.io.tmpdir"));
    return path(folders, purpose, identity);
  }

  /**
   * The name differs between the daemons of a host, and stays the same through a restart.
   *
   * @param folders separated by colons, as systemd gives them
   */
  static Path path(String folders, String purpose, List<String> identity) {
    String name = "ring-daemon-%s-%08x.sock".formatted(purpose, identity.hashCode());
    Path path = Path.of(folders.split(":", 2)[0], name).toAbsolutePath();
    boolean fits = path.toString().getBytes(StandardCharsets.UTF_8).length <= MAX_PATH_BYTES;
    return fits ? path : Path.of("/tmp", name);
  }

  /**
   * Sends the report when the connection that a renewal's {@code query} names has ended. Returns
   * the socket's path if the client asks for proof and has no connection.
   */
  public Optional<String> onRenewal(Params query, CrashReport report) {
    if (!asksForProof(query) || !LINUX) {
      return Optional.empty();
    }
    return socket.claim(query.first("proofKey").orElse(""), () -> report.send(timer))
        ? Optional.empty()
        : socket.offer().map(Path::toString);
  }

  private boolean asksForProof(Params query) {
    return switch (query.first("proof").orElse("")) {
      case "" -> false;
      case "always" -> true;
      case "configured" -> configured;
      default ->
          throw HttpProblem.invalidParameter(
              "proof", "Give \"proof\" as always or configured, or leave it out.");
    };
  }

  public void stop() {
    socket.close();
  }
}
