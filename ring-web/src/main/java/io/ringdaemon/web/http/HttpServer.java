package io.ringdaemon.web.http;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.RecvByteBufAllocator;
import io.netty.channel.ServerChannelRecvByteBufAllocator;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.codec.http.HttpResponseEncoder;
import io.netty.handler.flush.FlushConsolidationHandler;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.timeout.WriteTimeoutHandler;
import io.netty.util.NettyRuntime;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.ringdaemon.metrics.Metrics;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * An HTTP/1.1 server for one handler. Supports keep-alive, pipelined requests, which are answered
 * in order, {@code HEAD}, and request bodies up to a limit. Invalid input never stops the server:
 * the client gets an error response or its connection is closed, and the refusal is counted.
 *
 * <p><b>Threading:</b> any thread; requests are handled on the server's own event loops.
 * <b>Bounds:</b> {@link HttpLimits}.
 */
@SuppressWarnings("FutureReturnValueIgnored") // nothing depends on the result of close()
public final class HttpServer {
  /** Events that are sent to all connections. */
  enum Event {
    STOP,
    END_STREAMS
  }

  /** Number of event loops. Each connection belongs to one of them. */
  static final int LOOPS = Math.clamp(NettyRuntime.availableProcessors(), 2, 4);

  private static final int MAX_ACCEPTED_AT_ONCE = 128;
  private final HttpLimits limits;
  private final SharedState shared;
  private final EventLoopGroup group =
      new MultiThreadIoEventLoopGroup(
          LOOPS, new DefaultThreadFactory("http", true), NioIoHandler.newFactory());
  private final Supplier<Optional<SslContext>> tls;
  private final boolean plainBesideTls;
  private final ExecutorService handshakes =
      Executors.newSingleThreadExecutor(new DefaultThreadFactory("http-tls", true));
  private final CompletableFuture<Void> stopped = new CompletableFuture<>();
  private volatile boolean stopping;

  /**
   * {@code tls} is called for each new connection, so that certificates can be rotated; empty:
   * plain HTTP.
   */
  public HttpServer(
      HttpHandler handler, Metrics metrics, HttpLimits limits, Supplier<Optional<SslContext>> tls) {
    this(handler, metrics, limits, tls, false);
  }

  /**
   * With {@code plainBesideTls}, a port with TLS also passes plain requests to {@code handler},
   * which must restrict them as {@link Gate} does.
   */
  public HttpServer(
      HttpHandler handler,
      Metrics metrics,
      HttpLimits limits,
      Supplier<Optional<SslContext>> tls,
      boolean plainBesideTls) {
    this.plainBesideTls = plainBesideTls;
    this.limits = limits;
    this.tls = tls;
    this.shared = new SharedState(handler, limits, metrics, () -> stopping);
    NettyMetrics.register(metrics, group);
    // Netty wakes up an event loop every second unless a task is scheduled.
    group.forEach(loop -> {
      var _ = loop.scheduleAtFixedRate(() -> {}, 1, 1, TimeUnit.HOURS);
    });
  }

  /**
   * Starts listening. Completes with the bound address, which has a free port if {@code port} is 0,
   * or fails with {@link CannotListenException}.
   */
  public CompletionStage<InetSocketAddress> start(String host, int port) {
    CompletableFuture<InetSocketAddress> bound = new CompletableFuture<>();
    InetSocketAddress address = new InetSocketAddress(host, port);
    if (address.isUnresolved()) {
      bound.completeExceptionally(
          cannotListen(host, port, new UnknownHostException("unknown host name")));
      return bound;
    }
    ChannelFuture binding = bootstrap().bind(address);
    binding.addListener(done -> {
      Throwable cause = done.cause();
      if (cause == null) {
        Channel listening = binding.channel();
        shared.connections().add(listening);
        bound.complete((InetSocketAddress) listening.localAddress());
      } else {
        bound.completeExceptionally(cannotListen(host, port, cause));
      }
    });
    return bound;
  }

  /**
   * Accepts no more connections, gives requests in progress {@link HttpLimits#grace} to finish,
   * then closes everything. Idempotent.
   */
  public synchronized CompletionStage<Void> stop() {
    if (stopping) {
      return stopped;
    }
    stopping = true;
    shared
        .connections()
        .close(channel -> !(channel instanceof SocketChannel))
        .addListener(closed -> {
          shared.connections().forEach(it -> it.pipeline().fireUserEventTriggered(Event.STOP));
          CompletableFuture<Boolean> finished = new CompletableFuture<>();
          shared.connections().newCloseFuture().addListener(done -> finished.complete(true));
          finished
              .completeOnTimeout(false, limits.grace().toMillis(), TimeUnit.MILLISECONDS)
              .thenRun(this::end);
        });
    return stopped;
  }

  /**
   * Closes all event streams, for example after accounts have changed. Clients reconnect and
   * authenticate again.
   */
  public void closeStreams() {
    shared.connections().forEach(it -> it.pipeline().fireUserEventTriggered(Event.END_STREAMS));
  }

  /**
   * Called once, as the last step, because an event loop that has ended refuses all further work.
   */
  private void end() {
    shared.connections().forEach(Channel::close);
    handshakes.shutdown();
    group
        .shutdownGracefully(0, limits.grace().toMillis(), TimeUnit.MILLISECONDS)
        .addListener(done -> stopped.complete(null));
  }

  private ServerBootstrap bootstrap() {
    return new ServerBootstrap()
        .group(group)
        .channel(NioServerSocketChannel.class)
        .option(ChannelOption.SO_REUSEADDR, true)
        // If the backlog is full, new clients wait many seconds for a connection.
        .option(ChannelOption.SO_BACKLOG, limits.connections())
        .option(ChannelOption.RECVBUF_ALLOCATOR, acceptAllocator())
        .handler(new Admission())
        .childOption(ChannelOption.TCP_NODELAY, true)
        .childOption(
            ChannelOption.RECVBUF_ALLOCATOR, new AdaptiveRecvByteBufAllocator(64, 1024, 16 << 10))
        .childOption(
            ChannelOption.WRITE_BUFFER_WATER_MARK, new WriteBufferWaterMark(64 << 10, 256 << 10))
        .childHandler(
            new ChannelInitializer<SocketChannel>() {
              @Override
              protected void initChannel(SocketChannel channel) {
                tls.get()
                    .map(context -> new HttpsHandler(context, handshakes, shared, plainBesideTls))
                    .ifPresent(channel.pipeline()::addLast);
                addHandlers(channel.pipeline(), shared);
              }
            });
  }

  /** Closes new connections beyond the limit before they use more than a socket. */
  private final class Admission extends ChannelInboundHandlerAdapter {
    @Override
    public void channelRead(ChannelHandlerContext ctx, Object accepted) {
      if (shared.admit((Channel) accepted)) {
        ctx.fireChannelRead(accepted);
      } else {
        ((Channel) accepted).unsafe().closeForcibly();
      }
    }
  }

  /** Adds all handlers above TLS. */
  static void addHandlers(ChannelPipeline pipeline, SharedState shared) {
    StrictRequestDecoder decoder = new StrictRequestDecoder(shared.limits);
    pipeline
        .addLast(new FlushConsolidationHandler(16, true))
        .addLast(
            new WriteTimeoutHandler(shared.limits.writeTimeout().toMillis(), TimeUnit.MILLISECONDS))
        .addLast(decoder)
        .addLast(new HttpResponseEncoder())
        .addLast(new ResponseCompressor(shared))
        .addLast(new HttpConnection(shared, decoder));
  }

  /** Accepts many connections at a time, so that a burst of them doesn't delay other clients. */
  private static RecvByteBufAllocator acceptAllocator() {
    return new ServerChannelRecvByteBufAllocator().maxMessagesPerRead(MAX_ACCEPTED_AT_ONCE);
  }

  private static CannotListenException cannotListen(String host, int port, Throwable cause) {
    String why =
        CannotListenException.isPortTaken(cause)
            ? "address already in use; choose another with --http or stop the other program"
            : cause.getMessage() + "; choose another with --http";
    String printedHost = host.contains(":") ? "[" + host + "]" : host;
    return new CannotListenException(
        "cannot listen on %s:%d for HTTP: %s".formatted(printedHost, port, why), port, cause);
  }
}
