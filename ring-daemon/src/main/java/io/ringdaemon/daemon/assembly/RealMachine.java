package io.ringdaemon.daemon.assembly;

import io.netty.handler.ssl.SslContext;
import io.ringdaemon.client.internal.SocketOwners;
import io.ringdaemon.daemon.config.MemberlistConfig;
import io.ringdaemon.daemon.config.ServerConfig;
import io.ringdaemon.daemon.disk.SuspendedTime;
import io.ringdaemon.daemon.hooks.Poster;
import io.ringdaemon.daemon.local.NettyLoop;
import io.ringdaemon.daemon.local.PeerUsers;
import io.ringdaemon.daemon.local.RealThreads;
import io.ringdaemon.daemon.local.TaskFailures;
import io.ringdaemon.daemon.local.Threads;
import io.ringdaemon.daemon.local.Watchdog;
import io.ringdaemon.daemon.node.Machine;
import io.ringdaemon.gossip.mesh.memberlist.MemberlistEngine;
import io.ringdaemon.gossip.mesh.memberlist.MemberlistEngine.Packets;
import io.ringdaemon.gossip.mesh.peers.MeshConfig;
import io.ringdaemon.gossip.mesh.peers.PeerMemory;
import io.ringdaemon.gossip.mesh.peers.PeerMesh;
import io.ringdaemon.gossip.mesh.scalecube.ScalecubeEngine;
import io.ringdaemon.gossip.mesh.security.PeerCheck;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.time.World;
import io.ringdaemon.web.http.HttpHandler;
import io.ringdaemon.web.http.HttpLimits;
import io.ringdaemon.web.http.HttpServer;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.time.Clock;
import java.time.Duration;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** This host. */
final class RealMachine implements Machine {
  private final Metrics metrics;
  private final NettyLoop loop;
  private final World world;
  private final ScheduledExecutorService userThread = RealThreads.INSTANCE.start("users");
  private final ScheduledExecutorService directoryThread =
      RealThreads.INSTANCE.start("users-directory");
  private final Optional<PeerUsers> peerUsers =
      Optional.of(new PeerUsers(userThread, directoryThread)).filter(any -> SocketOwners.ARE_KNOWN);
  private volatile Optional<Watchdog> watchdog = Optional.empty();

  RealMachine(Metrics metrics) {
    this.metrics = metrics;
    this.loop = new NettyLoop(metrics);
    this.world =
        new World(Clock.systemUTC(), loop, new SplittableRandom(threads().chance().nextLong()));
  }

  @Override
  public World world() {
    return world;
  }

  @Override
  public Threads threads() {
    return RealThreads.INSTANCE;
  }

  @Override
  public FileSystem files() {
    return FileSystems.getDefault();
  }

  @Override
  public LongSupplier suspendedTime() {
    return SuspendedTime.ofThisHost();
  }

  @Override
  public PeerMesh mesh(MemberlistConfig options, MeshConfig config, PeerMemory memory) {
    return switch (options.engine()) {
      case SCALECUBE ->
          ScalecubeEngine.mesh(
              config,
              world,
              metrics,
              memory,
              peerUsers
                  .filter(any -> !options.allowInsecure())
                  .<PeerCheck>map(OwnUsersOnly::new)
                  .orElse(PeerCheck.ANYBODY));
      case MEMBERLIST ->
          MemberlistEngine.mesh(
              config,
              world,
              metrics,
              memory,
              options.transport() == MemberlistConfig.Transport.TCP ? Packets.TCP : Packets.UDP);
    };
  }

  @Override
  public Listener listen(
      ServerConfig server,
      HttpHandler handler,
      HttpLimits limits,
      Supplier<Optional<SslContext>> tls) {
    HttpServer http = new HttpServer(handler, metrics, limits, tls, server.httpBesideHttps());
    try {
      int port =
          threads()
              .await(http.start(server.httpListenAddress(), server.httpListenPort()))
              .getPort();
      return new Listener(port, http::closeStreams, http::stop);
    } catch (RuntimeException unbound) {
      var _ = http.stop();
      throw unbound;
    }
  }

  @Override
  public Optional<PeerUsers> peerUsers() {
    return peerUsers;
  }

  @Override
  public Poster poster() {
    return Poster.REAL;
  }

  @Override
  public Runnable supervise() {
    Watchdog started = new Watchdog(loop);
    watchdog = Optional.of(started);
    started.start();
    return started::ready;
  }

  @Override
  public Duration stalled() {
    return loop.stalled();
  }

  @Override
  public Optional<String> recentFailure() {
    return loop.recentFailure().or(TaskFailures.OFF_THE_LOOP::recent);
  }

  @Override
  public void stop() {
    watchdog.ifPresent(Watchdog::stop);
    userThread.shutdown();
    directoryThread.shutdown();
    loop.stop();
  }
}
