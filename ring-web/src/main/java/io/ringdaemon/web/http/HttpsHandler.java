package io.ringdaemon.web.http;

import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.OptionalSslHandler;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.AttributeKey;
import io.netty.util.ReferenceCountUtil;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Starts TLS if the client does. Plain HTTP gets an error that says to use https, or, if the server
 * allows it, is marked and passed on; {@link Gate} then decides what the client may ask.
 */
@SuppressWarnings("FutureReturnValueIgnored") // the connection closes either way
final class HttpsHandler extends OptionalSslHandler {
  private static final AttributeKey<Boolean> PLAIN = AttributeKey.valueOf("plain-beside-tls");

  private final SslContext context;
  private final Executor handshakeExecutor;
  private final SharedState shared;
  private final boolean allowsPlain;

  /** {@code handshakeExecutor} computes signatures, so that they don't delay other clients. */
  HttpsHandler(
      SslContext context, Executor handshakeExecutor, SharedState shared, boolean allowsPlain) {
    super(context);
    this.context = context;
    this.handshakeExecutor = handshakeExecutor;
    this.shared = shared;
    this.allowsPlain = allowsPlain;
  }

  /** Whether the client of {@code channel} uses plain HTTP although the server offers TLS. */
  static boolean isPlain(Channel channel) {
    return channel.hasAttr(PLAIN);
  }

  @Override
  protected SslHandler newSslHandler(ChannelHandlerContext ctx, SslContext unused) {
    Channel channel = ctx.channel();
    SslHandler handler =
        context.newHandler(
            ctx.alloc(), task -> handshakeExecutor.execute(() -> runIfOpen(channel, task)));
    handler.setHandshakeTimeout(shared.limits.handshake().toMillis(), TimeUnit.MILLISECONDS);
    shared.beginHandshake(channel, HttpConnection.address(channel));
    handler.handshakeFuture().addListener(done -> shared.endHandshake(channel));
    return handler;
  }

  /** Skips the expensive signature if the client has disconnected. */
  private static void runIfOpen(Channel channel, Runnable task) {
    if (channel.isOpen()) {
      task.run();
    }
  }

  @Override
  protected @Nullable ChannelHandler newNonSslHandler(ChannelHandlerContext ctx) {
    if (allowsPlain) {
      ctx.channel().attr(PLAIN).set(true);
      return null;
    }
    return new ChannelInboundHandlerAdapter() {
      private boolean answered;

      @Override
      public void channelRead(ChannelHandlerContext handlerCtx, Object message) {
        ReferenceCountUtil.release(message);
        if (!answered) {
          answered = true;
          handlerCtx
              .writeAndFlush(
                  HttpWriter.encode(
                      handlerCtx.alloc(),
                      Response.problem(400, "This port uses TLS. Use https://.")
                          .with("Upgrade", "TLS/1.2"),
                      false,
                      false,
                      false))
              .addListener(ChannelFutureListener.CLOSE);
        }
      }
    };
  }
}
