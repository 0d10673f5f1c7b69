package io.ringdaemon.feature.pairs;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.pool.AbstractChannelPoolHandler;
import io.netty.channel.pool.ChannelHealthChecker;
import io.netty.channel.pool.FixedChannelPool;
import io.netty.channel.pool.FixedChannelPool.AcquireTimeoutAction;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.codec.http.DefaultFullHttpRequest;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpClientCodec;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObjectAggregator;
import io.netty.handler.codec.http.HttpStatusClass;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import io.netty.resolver.AddressResolver;
import io.netty.resolver.AddressResolverGroup;
import io.netty.resolver.DefaultNameResolver;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import io.netty.util.concurrent.ScheduledFuture;
import io.ringdaemon.daemon.config.Redaction;
import io.ringdaemon.text.Failures;
import io.ringdaemon.text.Printable;
import io.ringdaemon.web.http.Body;
import io.ringdaemon.web.http.Response;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.SSLHandshakeException;
import org.jspecify.annotations.Nullable;

/**
 * Posts requests to one receiver, over connections that stay open.
 *
 * <p><b>Threading:</b> any thread; stages complete on threads of Netty. <b>Bounds:</b> {@link
 * #CONNECTIONS} connections; {@link #WAITING} requests wait for one, further ones fail.
 */
@SuppressWarnings("FutureReturnValueIgnored") // closing and releasing: nobody waits for it
final class Receiver {
  private static final int CONNECTIONS = 64;
  private static final int WAITING = 1_000;
  private static final int MAX_RESPONSE = 256 << 10;
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);

  /** Headers that belong to a connection, or to the length of a body. */
  static final Set<String> OF_CONNECTION =
      Set.of(
          "connection",
          "keep-alive",
          "proxy-connection",
          "transfer-encoding",
          "te",
          "trailer",
          "upgrade",
          "expect",
          "host",
          "content-length",
          "accept-encoding");

  /** The receiver could not be reached, so it has not seen the request. */
  static final class UnreachableException extends IOException {
    private static final long serialVersionUID = 1;

    UnreachableException(String message, @Nullable Throwable cause) {
      super(message, cause);
    }
  }

  /** The connection had been idle and was closed before an answer came. */
  private static final class StaleConnectionException extends IOException {
    private static final long serialVersionUID = 1;

    StaleConnectionException(String receiver) {
      super(receiver + " closed the connection");
    }
  }

  private final URI url;
  private final String target;
  private final Duration timeout;
  private final FixedChannelPool pool;
  private final AtomicInteger failed = new AtomicInteger();
  private volatile int addresses = 1;

  /** {@code tls}: for URLs that begin with https. */
  Receiver(URI url, EventLoopGroup group, Duration timeout, Optional<SslContext> tls) {
    this.url = url;
    this.timeout = timeout;
    String path = url.getRawPath().isEmpty() ? "/" : url.getRawPath();
    this.target = url.getRawQuery() == null ? path : path + "?" + url.getRawQuery();
    boolean secure = "https".equalsIgnoreCase(url.getScheme());
    int port = url.getPort() >= 0 ? url.getPort() : secure ? 443 : 80;
    Bootstrap bootstrap =
        new Bootstrap()
            .group(group)
            .channel(NioSocketChannel.class)
            .option(ChannelOption.TCP_NODELAY, true)
            .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, (int) CONNECT_TIMEOUT.toMillis())
            .resolver(new Addresses())
            .remoteAddress(url.getHost(), port);
    this.pool =
        new FixedChannelPool(
            bootstrap,
            new AbstractChannelPoolHandler() {
              @Override
              public void channelCreated(Channel channel) {
                Future<Channel> handshake = channel.eventLoop().newSucceededFuture(channel);
                if (secure) {
                  SslHandler handler =
                      tls.orElseThrow().newHandler(channel.alloc(), url.getHost(), port);
                  channel.pipeline().addLast(handler);
                  handshake = handler.handshakeFuture();
                }
                channel
                    .pipeline()
                    .addLast(new HttpClientCodec())
                    .addLast(new HttpObjectAggregator(MAX_RESPONSE))
                    .addLast(new Exchanges(handshake));
              }
            },
            ChannelHealthChecker.ACTIVE,
            AcquireTimeoutAction.FAIL,
            timeout.toMillis(),
            CONNECTIONS,
            WAITING,
            true,
            true);
  }

  /** Netty connects to one address of a host: here the one after the last that failed. */
  private final class Addresses extends AddressResolverGroup<InetSocketAddress> {
    @Override
    protected AddressResolver<InetSocketAddress> newResolver(EventExecutor executor) {
      return new DefaultNameResolver(executor) {
        @Override
        protected void doResolve(String host, Promise<InetAddress> promise) throws Exception {
          InetAddress[] all = InetAddress.getAllByName(host);
          addresses = all.length;
          promise.setSuccess(all[failed.get() % all.length]);
        }
      }.asAddressResolver();
    }
  }

  /** An answer of the receiver without the secrets of its URL, which errors can repeat. */
  String withoutSecrets(String answer) {
    return Redaction.echoes(url, answer);
  }

  /** Scheme, host and port. */
  String name() {
    return url.getScheme() + "://" + url.getRawAuthority();
  }

  /**
   * Posts a body. Fails with {@link UnreachableException} if no connection could be made, and with
   * another {@link IOException} if no answer came.
   */
  CompletableFuture<Response> post(Map<String, String> headers, byte[] body) {
    return connect(headers, body, 1);
  }

  /** Tries each address of the host once. */
  private CompletableFuture<Response> connect(
      Map<String, String> headers, byte[] body, int attempt) {
    int before = failed.get();
    return post(headers, body, true)
        .exceptionallyCompose(failure -> {
          if (Failures.hasCause(failure, ConnectException.class)) {
            failed.compareAndSet(before, (before + 1) % addresses);
            if (attempt < addresses) {
              return connect(headers, body, attempt + 1);
            }
          }
          return CompletableFuture.failedFuture(failure);
        });
  }

  private CompletableFuture<Response> post(
      Map<String, String> headers, byte[] body, boolean mayRepeat) {
    CompletableFuture<Response> answer = new CompletableFuture<>();
    pool.acquire()
        .addListener((Future<Channel> acquired) -> {
          if (acquired.isSuccess()) {
            Channel channel = acquired.getNow();
            Exchanges exchanges = channel.pipeline().get(Exchanges.class);
            if (exchanges == null) { // it was closed just now
              var _ = pool.release(channel);
              answer.completeExceptionally(new StaleConnectionException(name()));
            } else {
              exchanges.begin(channel, request(headers, body), answer);
            }
          } else {
            answer.completeExceptionally(
                new UnreachableException(
                    "can't connect to " + name() + ": " + Failures.message(acquired.cause()),
                    acquired.cause()));
          }
        });
    return mayRepeat
        ? answer.exceptionallyCompose(failure ->
            failure instanceof StaleConnectionException
                ? post(headers, body, false)
                : CompletableFuture.failedFuture(failure))
        : answer;
  }

  private FullHttpRequest request(Map<String, String> headers, byte[] body) {
    FullHttpRequest request =
        new DefaultFullHttpRequest(
            HttpVersion.HTTP_1_1, HttpMethod.POST, target, Unpooled.wrappedBuffer(body));
    headers.forEach(request.headers()::set);
    request.headers().set(HttpHeaderNames.HOST, url.getRawAuthority());
    request.headers().set(HttpHeaderNames.CONTENT_LENGTH, body.length);
    return request;
  }

  /** The requests of one connection, one after the other. Confined to its event loop. */
  private final class Exchanges extends SimpleChannelInboundHandler<FullHttpResponse> {
    private final Future<Channel> handshake;
    private @Nullable CompletableFuture<Response> waiting;
    private @Nullable ScheduledFuture<?> timer;
    private int requests;

    private Exchanges(Future<Channel> handshake) {
      this.handshake = handshake;
    }

    private void begin(
        Channel channel, FullHttpRequest request, CompletableFuture<Response> answer) {
      if (!channel.eventLoop().inEventLoop()) {
        channel.eventLoop().execute(() -> begin(channel, request, answer));
        return;
      }
      requests++;
      waiting = answer;
      timer =
          channel
              .eventLoop()
              .schedule(
                  () -> fail(channel, new IOException(name() + " didn't answer in time")),
                  timeout.toMillis(),
                  TimeUnit.MILLISECONDS);
      channel
          .writeAndFlush(request)
          .addListener(
              (ChannelFutureListener)
                  written -> {
                    if (!written.isSuccess()) {
                      fail(channel, closed(written.cause()));
                    }
                  });
    }

    private IOException closed(@Nullable Throwable cause) {
      return requests > 1
          ? new StaleConnectionException(name())
          : new IOException(name() + " closed the connection", cause);
    }

    @Override
    protected void channelRead0(ChannelHandlerContext ctx, FullHttpResponse response) {
      if (response.status().codeClass() == HttpStatusClass.INFORMATIONAL) {
        return;
      }
      if (response.decoderResult().isFailure()) {
        fail(ctx.channel(), new IOException(name() + " sent no valid HTTP response"));
        return;
      }
      Response converted = Receiver.response(response);
      CompletableFuture<Response> answer = end();
      if (!HttpUtil.isKeepAlive(response)) {
        ctx.close();
      }
      pool.release(ctx.channel());
      if (answer != null) {
        answer.complete(converted);
      }
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
      fail(ctx.channel(), closed(null));
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
      fail(ctx.channel(), new IOException(name() + ": " + Failures.message(cause), cause));
    }

    private void fail(Channel channel, IOException why) {
      CompletableFuture<Response> answer = end();
      // In TLS 1.3 a receiver rejects our certificate after our side of the handshake has
      // succeeded.
      boolean connected =
          handshake.isSuccess() && !Failures.hasCause(why, SSLHandshakeException.class);
      IOException failure =
          connected ? why : noTls(Objects.requireNonNullElse(handshake.cause(), why));
      channel.close();
      if (answer != null) {
        pool.release(channel);
        answer.completeExceptionally(failure);
      }
    }

    private @Nullable CompletableFuture<Response> end() {
      CompletableFuture<Response> answer = waiting;
      ScheduledFuture<?> running = timer;
      waiting = null;
      timer = null;
      if (running != null) {
        running.cancel(false);
      }
      return answer;
    }
  }

  private UnreachableException noTls(Throwable failure) {
    Throwable root = failure;
    while (root.getCause() != null) {
      root = root.getCause();
    }
    String advice =
        Failures.hasCause(failure, CertificateException.class)
            ? "its certificate must be valid, name this host, and be signed by a CA of ha.tls_ca_path"
            : "check that it serves HTTPS, and whether it wants a client certificate (ha.tls_cert_path)";
    String reason = Printable.text(Failures.message(root), 100, ' ');
    return new UnreachableException(
        "TLS with %s failed (%s): %s".formatted(name(), reason, advice), failure);
  }

  private static Response response(FullHttpResponse from) {
    Map<String, String> headers = new HashMap<>();
    for (Map.Entry<String, String> header : from.headers()) {
      String name = header.getKey().toLowerCase(Locale.ROOT);
      if (!OF_CONNECTION.contains(name)) {
        headers.put(name, header.getValue());
      }
    }
    byte[] body = new byte[from.content().readableBytes()];
    from.content().readBytes(body);
    return new Response(from.status().code(), headers, new Body.Bytes(body));
  }
}
