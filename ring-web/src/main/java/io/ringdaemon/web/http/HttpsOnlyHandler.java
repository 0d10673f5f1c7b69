package io.ringdaemon.web.http;

import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.OptionalSslHandler;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.ReferenceCountUtil;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/** Starts TLS. Responds to plain HTTP with an error that says to use https. */
@SuppressWarnings("FutureReturnValueIgnored") // the connection closes either way
final class HttpsOnlyHandler extends OptionalSslHandler {
  private final SslContext context;
  private final Executor handshakeExecutor;
  private final SharedState shared;

  /** {@code handshakeExecutor} computes signatures, so that they don't delay other clients. */
  HttpsOnlyHandler(SslContext context, Executor handshakeExecutor, SharedState shared) {
    super(context);
    this.context = context;
    this.handshakeExecutor = handshakeExecutor;
    this.shared = shared;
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
  protected ChannelHandler newNonSslHandler(ChannelHandlerContext ctx) {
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
