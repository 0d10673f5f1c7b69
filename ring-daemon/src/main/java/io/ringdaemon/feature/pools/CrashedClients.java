package io.ringdaemon.feature.pools;

import io.ringdaemon.daemon.runtime.NodeContext;
import io.ringdaemon.pool.PoolKind;
import io.ringdaemon.proto.PoolRequest;
import io.ringdaemon.proto.PoolResult;
import io.ringdaemon.proto.PoolWorker;
import io.ringdaemon.web.http.HttpProblem;
import io.ringdaemon.web.http.Params;
import java.lang.System.Logger.Level;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Sends the leave of a library's worker or candidate once a {@link ProofSocket} shows that its
 * process has ended. Only a renewal ties a connection to a worker, and whoever may renew may also
 * leave. Each renewal does so again, so nothing is saved. Any thread.
 */
final class CrashedClients {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon");

  private static final int MAX_CONNECTIONS = 1_000;

  /** Linux allows a socket's path 107 bytes, and Java a little less. */
  private static final int MAX_PATH_BYTES = 100;

  /** Elsewhere a socket may be forwarded, as into a virtual machine, and so end too early. */
  private static final boolean LINUX = "Linux".equals(System.getProperty("os.name"));

  private final PoolKind kind;
  private final boolean configured;
  private final ProofSocket socket;

  /** {@code configured}: the option {@code quick_failover}. */
  CrashedClients(PoolKind kind, boolean configured, Path socket) {
    this.kind = kind;
    this.configured = configured;
    this.socket = new ProofSocket(socket, MAX_CONNECTIONS);
  }

  /** The socket isn't in the data directory, because other users can't enter that. */
  static CrashedClients of(PoolKind kind, NodeContext node) {
    String folder =
        Objects.requireNonNullElse(
            System.getenv("RUNTIME_DIRECTORY"), System.getProperty("java.io.tmpdir"));
    List<String> identity =
        List.of(node.self().name(), node.dataDir().resolve("").toAbsolutePath().toString());
    return new CrashedClients(kind, node.config().quickFailover(), path(folder, kind, identity));
  }

  /**
   * The name differs between the daemons of a host, and stays the same through a restart.
   *
   * @param folders separated by colons, as systemd gives them
   */
  static Path path(String folders, PoolKind kind, List<String> identity) {
    String name = "ring-daemon-%s-%08x.sock".formatted(kind.plural(), identity.hashCode());
    Path path = Path.of(folders.split(":", 2)[0], name).toAbsolutePath();
    boolean fits = path.toString().getBytes(StandardCharsets.UTF_8).length <= MAX_PATH_BYTES;
    return fits ? path : Path.of("/tmp", name);
  }

  /**
   * Returns the socket's path if the client asks for proof and has no connection.
   *
   * @param submit passes a request to the leader
   */
  Optional<String> onRenewal(
      Params query,
      PoolRequest renewal,
      Function<PoolRequest.Builder, CompletionStage<PoolResult>> submit) {
    if (!asksForProof(query) || !LINUX) {
      return Optional.empty();
    }
    PoolWorker worker = renewal.getRenewal().getWorker();
    PoolRequest.Builder leave =
        PoolRequest.newBuilder()
            .setPool(renewal.getPool())
            .setLeave(PoolBodies.worker(worker.getId(), worker.getIncarnation()))
            .setCrashed(true);
    Runnable onProof = () -> submit.apply(leave).thenAccept(result -> log(leave, result));
    return socket.claim(query.first("proofKey").orElse(""), onProof)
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

  private void log(PoolRequest.Builder leave, PoolResult result) {
    LOG.log(
        Level.WARNING,
        "The process of %s has ended without leaving the %s %s. %s"
            .formatted(
                leave.getLeave().getId(),
                kind.singular(),
                leave.getPool(),
                result.getDecision() == PoolResult.Decision.DONE
                    ? "Others can take over now."
                    : "Others take over when its lease ends. " + result.getReason()));
  }

  void stop() {
    socket.close();
  }
}
