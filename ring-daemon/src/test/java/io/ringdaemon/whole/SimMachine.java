package io.ringdaemon.whole;

import io.netty.handler.ssl.SslContext;
import io.ringdaemon.daemon.assembly.Daemon;
import io.ringdaemon.daemon.assembly.Insides;
import io.ringdaemon.daemon.config.DaemonConfig;
import io.ringdaemon.daemon.config.MemberlistConfig;
import io.ringdaemon.daemon.config.ServerConfig;
import io.ringdaemon.daemon.hooks.Poster;
import io.ringdaemon.daemon.local.PeerUsers;
import io.ringdaemon.daemon.local.Threads;
import io.ringdaemon.daemon.node.Machine;
import io.ringdaemon.gossip.mesh.peers.MeshConfig;
import io.ringdaemon.gossip.mesh.peers.PeerMemory;
import io.ringdaemon.gossip.mesh.peers.PeerMesh;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.time.VirtualTime;
import io.ringdaemon.time.World;
import io.ringdaemon.web.TextResponse;
import io.ringdaemon.web.http.HttpHandler;
import io.ringdaemon.web.http.HttpLimits;
import io.ringdaemon.web.http.Request;
import io.ringdaemon.web.http.Response;
import java.nio.file.FileSystem;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * One life of a daemon's process, and the machine that it sees. An exception of any of its tasks
 * ends the test.
 */
final class SimMachine implements Machine {
  final VirtualTime.Node loop;
  final SimThreads threads;
  private final WholeCluster cluster;
  private final SimHost host;
  private final FileSystem files;
  private final List<CompletableFuture<TextResponse>> requests = new ArrayList<>();
  private Optional<HttpHandler> routes = Optional.empty();
  private Optional<Daemon> daemon = Optional.empty();
  private Metrics metrics = Metrics.noop();
  private boolean hasMesh;

  /**
   * The daemon starts in virtual time, and the process ends with it, as that of {@code run} does.
   */
  SimMachine(WholeCluster cluster, SimHost host, DaemonConfig config, boolean bootstrap) {
    this.cluster = cluster;
    this.host = host;
    this.loop = cluster.time.node();
    this.threads = new SimThreads(cluster.time);
    this.files = host.disk.files();
    threads
        .each("main")
        .execute(() -> {
          daemon = Optional.of(Insides.start(config, bootstrap, this::countingIn));
          Optional<DaemonConfig> next = daemon.orElseThrow().awaitStop();
          end(cluster.network::crash);
          next.ifPresent(it -> host.start(it, false));
        });
  }

  private Machine countingIn(Metrics own) {
    metrics = own;
    return this;
  }

  /** Empty until it has started, and after its end. */
  Optional<Daemon> daemon() {
    return daemon.filter(any -> runs());
  }

  boolean runs() {
    return !loop.dead();
  }

  List<VirtualTime.Node> nodes() {
    return List.of(loop, threads.node, threads.disk);
  }

  /** {@code sockets}: what becomes of the connections at its gossip address. */
  void end(Consumer<String> sockets) {
    if (runs()) {
      loop.kill();
      threads.kill();
      cluster.time.after(Duration.ZERO, threads::unwind);
      List.copyOf(requests)
          .forEach(
              it -> cluster.time.after(SimHost.LOOPBACK, () -> it.complete(SimHost.NO_ANSWER)));
      if (hasMesh) {
        sockets.accept(host.address());
      }
    }
  }

  /**
   * Passes a request to the real routes. If {@code answer} completes first, the client has gone.
   */
  void serve(Request request, CompletableFuture<TextResponse> answer) {
    if (!runs() || routes.isEmpty()) {
      cluster.time.after(SimHost.LOOPBACK, () -> answer.complete(SimHost.NO_ANSWER));
      return;
    }
    requests.removeIf(CompletableFuture::isDone);
    requests.add(answer);
    HttpHandler handler = routes.orElseThrow();
    threads.node.execute(() -> {
      CompletableFuture<Response> work = handler.handle(request).toCompletableFuture();
      var _ = answer.thenRun(() -> work.cancel(false));
      var _ =
          work.thenAccept(response ->
              threads.node.execute(() -> {
                TextResponse text = TextResponse.of(response);
                // The age of a shared answer depends on the garbage collector.
                String body = text.body().replaceAll("\"lastHeartbeatAt\":[^,]*", "");
                cluster.record(request.path() + text.status() + body);
                cluster.time.after(SimHost.LOOPBACK, () -> answer.complete(text));
              }));
    });
  }

  @Override
  public World world() {
    return loop.world();
  }

  @Override
  public Threads threads() {
    return threads;
  }

  @Override
  public FileSystem files() {
    return files;
  }

  @Override
  public LongSupplier suspendedTime() {
    return () -> 0;
  }

  @Override
  public PeerMesh mesh(MemberlistConfig options, MeshConfig config, PeerMemory memory) {
    if (!runs()) {
      throw new Coroutine.Killed(); // a later process may have the address
    }
    hasMesh = true;
    return cluster.network.mesh(config, loop, metrics, memory);
  }

  @Override
  public Listener listen(
      ServerConfig server,
      HttpHandler handler,
      HttpLimits limits,
      Supplier<Optional<SslContext>> tls) {
    routes = Optional.of(handler);
    return new Listener(
        server.httpListenPort(),
        () -> {},
        () -> {
          routes = Optional.empty();
          return CompletableFuture.completedFuture(null);
        });
  }

  @Override
  public Optional<PeerUsers> peerUsers() {
    return Optional.empty();
  }

  @Override
  public Poster poster() {
    return cluster.poster;
  }

  @Override
  public Runnable supervise() {
    return () -> {};
  }

  @Override
  public Duration stalled() {
    return Duration.ZERO;
  }

  @Override
  public Optional<String> recentFailure() {
    return Optional.empty();
  }

  @Override
  public void stop() {}
}
