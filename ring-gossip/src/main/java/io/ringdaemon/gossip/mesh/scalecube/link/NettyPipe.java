package io.ringdaemon.gossip.mesh.scalecube.link;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.EventLoop;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.TooLongFrameException;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import io.ringdaemon.gossip.mesh.security.ConnectionFailure;
import io.ringdaemon.gossip.mesh.security.Credentials;
import io.ringdaemon.gossip.mesh.security.TlsFailures;
import io.ringdaemon.gossip.mesh.security.TlsPipeline;
import io.ringdaemon.gossip.mesh.wire.Loss;
import io.ringdaemon.gossip.mesh.wire.Wire;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A TCP connection. Passes the frames from its {@link FrameReader} to its listener.
 *
 * <p><b>Threading:</b> {@link #introduced} moves the channel from the I/O thread to the loop. Calls
 * are postponed meanwhile, because Netty would neither keep their order nor find the selector.
 *
 * <p><b>Bounds:</b> 32 MiB wait to be written, on all connections together; beyond that, frames
 * larger than {@link FrameReader#SMALL} are lost.
 */
final class NettyPipe extends SimpleChannelInboundHandler<byte[]> implements Wire.Pipe {
  private static final long MAX_UNSENT = 32L << 20;

  private final Channel channel;
  private final EventLoop loop;
  private final Credentials credentials;
  private final FrameReader reader;
  private final AtomicLong unsent; // bytes, of all connections
  private final Function<Wire.Pipe, Wire.PipeListener> owner;
  private Wire.@Nullable PipeListener listener; // set before the move
  private boolean broken;
  private volatile boolean givenUp;
  private final AtomicBoolean closed = new AtomicBoolean();
  private final Queue<Runnable> postponed =
      new ArrayDeque<>(); // guarded by this, like the next two
  private long postponedBytes;
  private boolean moving;

  NettyPipe(
      Channel channel,
      EventLoop loop,
      Credentials credentials,
      FrameReader reader,
      AtomicLong unsent,
      Function<Wire.Pipe, Wire.PipeListener> owner) {
    this.channel = channel;
    this.loop = loop;
    this.credentials = credentials;
    this.reader = reader;
    this.unsent = unsent;
    this.owner = owner;
  }

  @Override
  public void channelActive(ChannelHandlerContext context) {
    listener = owner.apply(this);
  }

  @Override
  protected void channelRead0(ChannelHandlerContext context, byte[] frame) {
    if (listener != null && !broken) {
      listener.frame(frame);
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    reportClosed();
  }

  /** The caller has a ticket for another member. For its owner, this connection has ended. */
  void giveUpChannel() {
    givenUp = true;
    reportClosed();
  }

  private void reportClosed() {
    if (listener != null && closed.compareAndSet(false, true)) {
      listener.closed();
    }
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (event instanceof ConnectionFailure failure) {
      broken(failure);
    } else if (event instanceof SslHandshakeCompletionEvent shaken && !shaken.isSuccess()) {
      TlsFailures.of(shaken.cause()).ifPresent(this::broken);
    }
    context.fireUserEventTriggered(event);
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    Optional<ConnectionFailure> tls = TlsFailures.of(cause);
    if (tls.isPresent()) {
      broken(tls.get());
    } else if (!(cause instanceof IOException)
        && !TlsFailures.concerns(cause)) { // more than a reset
      broken(
          ConnectionFailure.of(cause instanceof TooLongFrameException ? "oversized" : "malformed"));
    }
    var _ = context.close();
  }

  /** Reports only the first failure, because closing can cause more. */
  private void broken(ConnectionFailure failure) {
    if (listener != null && !broken) {
      broken = true;
      listener.broken(failure);
    }
  }

  @Override
  public synchronized boolean writable() {
    return channel.isWritable() && postponedBytes <= Wire.MAX_FRAME;
  }

  @Override
  public void send(byte[] frame, Wire.Delivery delivery) {
    if (!writable()) {
      delivery.lost(channel.isActive() ? Loss.NOT_WRITABLE : Loss.UNREACHABLE);
      return;
    }
    int size = 4 + frame.length;
    if (unsent.addAndGet(size) > MAX_UNSENT && frame.length > FrameReader.SMALL) {
      unsent.addAndGet(-size);
      delivery.lost(Loss.MEMORY);
      return;
    }
    run(() -> write(frame, size, delivery), size);
  }

  private void write(byte[] frame, int size, Wire.Delivery delivery) {
    ByteBuf bytes = channel.alloc().buffer(size);
    bytes.writeInt(frame.length).writeBytes(frame);
    channel
        .writeAndFlush(bytes)
        .addListener(done -> {
          unsent.addAndGet(-size);
          if (done.isSuccess()) {
            delivery.written();
          } else {
            delivery.lost(Loss.UNREACHABLE);
          }
        });
  }

  @Override
  public void close() {
    if (!givenUp) {
      run(this::closeAfterWrites, 0);
    }
  }

  private void closeAfterWrites() {
    if (!channel.isWritable()) {
      var _ = channel.close();
      return;
    }
    // An empty write completes after everything before it has; a peer that doesn't read can't delay
    // the end.
    channel.writeAndFlush(channel.alloc().buffer(0)).addListener(ChannelFutureListener.CLOSE);
    var _ =
        channel
            .eventLoop()
            .schedule(
                () -> {
                  var _ = channel.close();
                },
                1,
                TimeUnit.SECONDS);
  }

  @Override
  public Optional<String> certificateMismatch(String host) {
    return TlsPipeline.certificateMismatch(channel.pipeline(), credentials, host);
  }

  @Override
  public void introduced() {
    if (channel.eventLoop().isShuttingDown()) {
      return; // this node is stopping, and that thread closes the channel
    }
    synchronized (this) {
      moving = true;
    }
    channel.deregister().addListener(left -> loop.execute(this::register));
  }

  private void register() {
    loop.register(channel).addListener(done -> onMoved(done.isSuccess()));
  }

  private void onMoved(boolean registered) {
    if (registered) {
      reader.introduced();
      channel.flush(); // the new selector doesn't know of a write that waits for room
    } else {
      reportClosed(); // Netty doesn't report the end of a channel that has no thread
    }
    for (Runnable call = nextPostponed(); call != null; call = nextPostponed()) {
      call.run();
    }
  }

  /** Runs a call on the channel now, or after the move. It writes so many {@code bytes}. */
  private void run(Runnable call, int bytes) {
    synchronized (this) {
      if (moving) {
        postponed.add(call);
        postponedBytes += bytes;
        return;
      }
    }
    call.run();
  }

  /** The move ends only with the last call, so that a frame sent by a callback overtakes none. */
  private synchronized @Nullable Runnable nextPostponed() {
    moving = !postponed.isEmpty();
    if (!moving) {
      postponedBytes = 0;
    }
    return postponed.poll();
  }

  @Override
  public void reading(boolean on) {
    run(() -> channel.config().setAutoRead(on), 0);
  }

  @Override
  public String remote() {
    return String.valueOf(channel.remoteAddress());
  }
}
