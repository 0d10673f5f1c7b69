package io.ringdaemon.gossip.mesh.wire;

import io.netty.channel.ConnectTimeoutException;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.NoRouteToHostException;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * The threads and the name service below the connections of an engine: one I/O thread, and two
 * threads for blocking work. <b>Bounds:</b> 256 blocking tasks.
 */
public abstract class NettyNetwork implements NetworkServices {
  private static final int MAX_BLOCKING_TASKS = 256;

  protected final EventLoopGroup group =
      new MultiThreadIoEventLoopGroup(
          1, new DefaultThreadFactory("mesh-io", true), NioIoHandler.newFactory());

  /**
   * Closed first; all other channels are closed with the I/O thread. That thread can't run the
   * group's listeners, because one of them ends it.
   */
  protected final ChannelGroup channels =
      new DefaultChannelGroup(GlobalEventExecutor.INSTANCE, true);

  protected final AtomicBoolean closing = new AtomicBoolean();
  private final CompletableFuture<Void> closed = new CompletableFuture<>();
  private final NettyDnsClient dns = new NettyDnsClient(group.next());
  private final ExecutorService blocking = pool("mesh-blocking", 2, MAX_BLOCKING_TASKS);

  /** Threads that end when they are idle. */
  protected static ExecutorService pool(String name, int threads, int maxTasks) {
    var tasks = new LinkedBlockingQueue<Runnable>(maxTasks);
    var factory = new DefaultThreadFactory(name, true);
    var pool = new ThreadPoolExecutor(threads, threads, 5, TimeUnit.SECONDS, tasks, factory);
    pool.allowCoreThreadTimeOut(true);
    return pool;
  }

  @Override
  public InetAddress[] lookup(String host) throws UnknownHostException {
    return InetAddress.getAllByName(host);
  }

  @Override
  public DnsClient dns() {
    return dns;
  }

  @Override
  public Executor blocking() {
    return blocking;
  }

  @Override
  public CompletionStage<Void> close() {
    if (closing.compareAndSet(false, true)) {
      dns.close();
      channels
          .close()
          .addListener(all ->
              group
                  .shutdownGracefully(0, 1, TimeUnit.SECONDS)
                  .addListener(gone -> {
                    blocking.shutdown();

                    closed.complete(null);
                  }));
    }
    return closed;
  }

  /** Why a connection couldn't be made. */
  protected static Wire.Unreachable unreachable(Throwable cause, Duration timeout) {
    if (cause instanceof ConnectTimeoutException) {
      return new Wire.Unreachable("no answer within " + timeout.toMillis() + " ms");
    }
    if (cause instanceof NoRouteToHostException) {
      return new Wire.Unreachable("no route to host");
    }
    if (cause instanceof ConnectException) {
      return Wire.Unreachable.PORT_CLOSED;
    }
    return new Wire.Unreachable(String.valueOf(cause.getMessage()));
  }
}
