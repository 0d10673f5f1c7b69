package io.ringdaemon.daemon.node;

import io.netty.handler.ssl.SslContext;
import io.ringdaemon.daemon.config.MemberlistConfig;
import io.ringdaemon.daemon.config.ServerConfig;
import io.ringdaemon.daemon.hooks.Poster;
import io.ringdaemon.daemon.local.PeerUsers;
import io.ringdaemon.daemon.local.Threads;
import io.ringdaemon.gossip.mesh.peers.MeshConfig;
import io.ringdaemon.gossip.mesh.peers.PeerMemory;
import io.ringdaemon.gossip.mesh.peers.PeerMesh;
import io.ringdaemon.time.World;
import io.ringdaemon.web.http.HttpHandler;
import io.ringdaemon.web.http.HttpLimits;
import java.nio.file.FileSystem;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * All that a daemon takes from its host: the clock, threads, files, the mesh, the port for HTTP,
 * and webhooks. Each start of a daemon has a new one. A simulation has its own kind, so that whole
 * daemons run in virtual time.
 *
 * <p><b>Threading:</b> any thread.
 */
public interface Machine {
  /** A port for HTTP. {@code closeStreams} ends its streams of events. */
  record Listener(int port, Runnable closeStreams, Supplier<CompletionStage<Void>> stop) {}

  World world();

  Threads threads();

  /** Has the data directory. */
  FileSystem files();

  /** Counts the nanoseconds for which the host was suspended. */
  LongSupplier suspendedTime();

  /** A mesh that isn't started yet. */
  PeerMesh mesh(MemberlistConfig options, MeshConfig config, PeerMemory memory);

  /** Binds the port, and blocks until then. */
  Listener listen(
      ServerConfig server,
      HttpHandler handler,
      HttpLimits limits,
      Supplier<Optional<SslContext>> tls);

  /** Empty on a system that doesn't tell whose a connection is. */
  Optional<PeerUsers> peerUsers();

  Poster poster();

  /**
   * From now on the process ends if its loop hangs. The result tells the service manager that the
   * daemon is ready.
   */
  Runnable supervise();

  /** How long the loop has stood still; zero while it works. */
  Duration stalled();

  /** Which background task has failed lately, and how. */
  Optional<String> recentFailure();

  /** Ends the loop and its supervision. */
  void stop();
}
