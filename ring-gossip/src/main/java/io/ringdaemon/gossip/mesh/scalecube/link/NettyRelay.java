package io.ringdaemon.gossip.mesh.scalecube.link;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.FixedRecvByteBufAllocator;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.util.ReferenceCountUtil;
import io.ringdaemon.gossip.mesh.wire.Address;
import io.ringdaemon.gossip.mesh.wire.Wire;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Connects a caller that has a ticket to another member, and copies their bytes.
 *
 * <pre>
 *   caller                         relay                     member
 *     MARK, ticket (8 bytes) ───────▶  connects ───────────────▶
 *                            ◀─────── MARK
 *     TLS, greetings and frames, as on a direct connection ◀──▶
 * </pre>
 *
 * <p><b>Threading:</b> bytes are copied on the I/O thread, so they never delay the loop. {@link
 * #allow} may be called on any thread. <b>Bounds:</b> {@link #MAX_CONNECTIONS} tickets and
 * connections together. Each direction of a connection holds one read of {@link #CHUNK} bytes.
 */
final class NettyRelay {
  static final int MAX_CONNECTIONS = 512;

  /** No frame, TLS record or HTTP request begins with this byte. */
  private static final byte MARK = (byte) 0xD7;

  private static final int CHUNK = 16 << 10;

  private final ScheduledExecutorService timers;
  private final Supplier<Bootstrap> dialer;
  private final Map<Long, Address> tickets = new ConcurrentHashMap<>();
  private final Semaphore room = new Semaphore(MAX_CONNECTIONS);

  NettyRelay(ScheduledExecutorService timers, Supplier<Bootstrap> dialer) {
    this.timers = timers;
    this.dialer = dialer;
  }

  /** See {@link Wire#allowRelay}. */
  boolean allow(long ticket, Address to) {
    if (!room.tryAcquire()) {
      return false;
    }
    tickets.put(ticket, to);
    Runnable expiry =
        () -> {
          if (tickets.remove(ticket) != null) {
            room.release();
          }
        };
    var _ = timers.schedule(expiry, Wire.TICKET_LIFE.toMillis(), TimeUnit.MILLISECONDS);
    return true;
  }

  /** The first handler of each caller. It leaves the pipeline unless the caller shows a ticket. */
  ChannelHandler ticketReader() {
    return new ByteToMessageDecoder() {
      @Override
      protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
        if (in.getByte(in.readerIndex()) != MARK) {
          context.pipeline().remove(this);
        } else if (in.readableBytes() > Long.BYTES) {
          Address to = tickets.remove(in.skipBytes(1).readLong());
          in.skipBytes(in.readableBytes()); // a caller sends no more before it is answered
          if (to == null) {
            var _ = context.close();
          } else {
            connect(context.channel(), to);
          }
        }
      }
    };
  }

  private void connect(Channel caller, Address to) {
    caller.closeFuture().addListener(closed -> room.release());
    ChannelPipeline pipeline = caller.pipeline();
    pipeline.get(NettyPipe.class).giveUpChannel();
    while (pipeline.last() != null) {
      pipeline.removeLast();
    }
    caller.config().setAutoRead(false).setRecvByteBufAllocator(oneChunk());

    ChannelFuture dialing =
        dialer
            .get()
            .option(ChannelOption.AUTO_READ, false)
            .option(ChannelOption.RECVBUF_ALLOCATOR, oneChunk())
            .handler(new Copier(caller))
            .connect(new InetSocketAddress(to.ip(), to.port()));
    Channel member = dialing.channel();
    pipeline.addLast(new Copier(member));
    dialing.addListener(done -> {
      if (done.isSuccess()) {
        var _ = caller.writeAndFlush(Unpooled.wrappedBuffer(new byte[] {MARK}));
        caller.read();
        member.read();
      } else {
        var _ = caller.close();
      }
    });
  }

  private static FixedRecvByteBufAllocator oneChunk() {
    var allocator = new FixedRecvByteBufAllocator(CHUNK);
    allocator.maxMessagesPerRead(1);
    return allocator;
  }

  /** Reads the next chunk only when the last one is written, so a slow end slows the other down. */
  private static final class Copier extends ChannelInboundHandlerAdapter {
    private final Channel to;

    private Copier(Channel to) {
      this.to = to;
    }

    @Override
    public void channelRead(ChannelHandlerContext from, Object bytes) {
      to.writeAndFlush(bytes)
          .addListener(written -> {
            if (written.isSuccess()) {
              from.read();
            } else {
              var _ = from.close();
            }
          });
    }

    @Override
    public void channelInactive(ChannelHandlerContext from) {
      if (to.isActive()) {
        to.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(ChannelFutureListener.CLOSE);
      } else {
        var _ = to.close();
      }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext from, Throwable reset) {
      var _ = from.close();
    }
  }

  /**
   * The only handler of a connection to a relay. It shows the ticket, and leaves the pipeline to
   * {@code connected} when the relay has reached the member. Otherwise it calls {@code failed}.
   */
  static ChannelHandler caller(
      long ticket, Duration timeout, Consumer<Channel> connected, Runnable failed) {
    return new ChannelInboundHandlerAdapter() {
      @Override
      public void channelActive(ChannelHandlerContext context) {
        var _ = context.writeAndFlush(context.alloc().buffer().writeByte(MARK).writeLong(ticket));
        Runnable giveUp =
            () -> {
              if (!context.isRemoved()) {
                var _ = context.close();
              }
            };
        var _ = context.executor().schedule(giveUp, timeout.toMillis(), TimeUnit.MILLISECONDS);
      }

      @Override
      public void channelRead(ChannelHandlerContext context, Object message) {
        ByteBuf answer = (ByteBuf) message;
        boolean isConnected = answer.readableBytes() == 1 && answer.readByte() == MARK;
        ReferenceCountUtil.release(answer);
        if (isConnected) {
          context.pipeline().remove(this);
          connected.accept(context.channel());
        } else {
          var _ = context.close();
        }
      }

      @Override
      public void channelInactive(ChannelHandlerContext context) {
        failed.run();
      }

      @Override
      public void exceptionCaught(ChannelHandlerContext context, Throwable reset) {
        var _ = context.close();
      }
    };
  }
}
