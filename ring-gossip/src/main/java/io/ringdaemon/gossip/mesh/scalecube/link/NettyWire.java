package io.ringdaemon.gossip.mesh.scalecube.link;

import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.flush.FlushConsolidationHandler;
import io.ringdaemon.gossip.mesh.security.Credentials;
import io.ringdaemon.gossip.mesh.security.PeerCheck;
import io.ringdaemon.gossip.mesh.security.Side;
import io.ringdaemon.gossip.mesh.security.TlsPipeline;
import io.ringdaemon.gossip.mesh.wire.Address;
import io.ringdaemon.gossip.mesh.wire.IoLoop;
import io.ringdaemon.gossip.mesh.wire.NettyNetwork;
import io.ringdaemon.gossip.mesh.wire.Wire;
import io.ringdaemon.time.Loop;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * TCP connections, with or without TLS, by Netty on NIO. A connection begins on the I/O thread, so
 * that strangers can't keep the loop busy, and moves to the loop when its peer is accepted. TLS
 * handshakes are computed on a third thread. {@link FrameReader} splits the stream into frames.
 *
 * <p><b>Bounds:</b> 1 MiB of unsent data per connection, 1,024 handshake steps; a connection whose
 * step finds no room is closed. One read of at most 8 KiB per connection in each turn of a thread.
 */
public final class NettyWire extends NettyNetwork implements Wire {
  private static final int HANDSHAKE_TASKS = 1_024;

  /** Frames that are sent in a row share a system call and a packet. */
  private static final int MAX_UNFLUSHED = 16;

  private final EventLoop loop;
  private final PeerCheck peerCheck;
  private final ExecutorService handshakes = pool("mesh-tls", 1, HANDSHAKE_TASKS);
  private final FrameReader.Memory unfinished = new FrameReader.Memory();
  private final AtomicLong unsent = new AtomicLong();

  private final NettyRelay relay = new NettyRelay(group, () -> dialer(Links.CONNECT_TIMEOUT));
  private volatile Credentials credentials = new Credentials.None();

  /** Unless {@code loop} is an {@link IoLoop}, the I/O thread takes its place. */
  public NettyWire(Loop loop, PeerCheck peerCheck) {
    this.peerCheck = peerCheck;
    this.loop = loop instanceof IoLoop io ? io.eventLoop() : group.next();
  }

  @Override
  public CompletionStage<Void> close() {
    return super.close().thenRun(handshakes::shutdown);
  }

  @Override
  public void use(Credentials now) {
    credentials = now;
  }

  @Override
  public CompletionStage<Integer> bind(
      String host, int port, Function<Pipe, PipeListener> accepted) {
    CompletableFuture<Integer> bound = new CompletableFuture<>();
    ChannelFuture binding =
        new ServerBootstrap()
            .group(group)
            .channel(NioServerSocketChannel.class)
            .option(ChannelOption.SO_REUSEADDR, true) // a restart finds TIME_WAIT at its port
            .option(ChannelOption.SO_BACKLOG, 1_024)
            .childOption(ChannelOption.TCP_NODELAY, true)
            .childOption(ChannelOption.SO_KEEPALIVE, true)
            .childOption(ChannelOption.WRITE_BUFFER_WATER_MARK, marks())
            .childHandler(frames(accepted, Side.ACCEPTOR, "", 0))
            .bind(new InetSocketAddress(host, port));
    binding.addListener(done -> {
      if (!done.isSuccess()) {
        bound.completeExceptionally(done.cause());
        return;
      }
      channels.add(binding.channel());
      bound.complete(((InetSocketAddress) binding.channel().localAddress()).getPort());
    });
    return bound;
  }

  @Override
  public void dial(
      Address to,
      Duration timeout,
      Function<Pipe, PipeListener> connected,
      Consumer<Unreachable> failed) {
    connect(
        to, timeout, frames(connected, Side.DIALER, to.ip().getHostAddress(), to.port()), failed);
  }

  @Override
  public void dialThrough(
      Address through,
      long ticket,
      Address to,
      Duration timeout,
      Function<Pipe, PipeListener> connected,
      Consumer<Unreachable> failed) {
    Consumer<Channel> begin =
        channel ->
            channel
                .pipeline()
                .addLast(frames(connected, Side.DIALER, to.ip().getHostAddress(), to.port()))
                .fireChannelActive();
    Runnable fail = () -> failed.accept(Unreachable.NO_DETOUR);
    connect(through, timeout, NettyRelay.caller(ticket, timeout, begin, fail), why -> fail.run());
  }

  private void connect(
      Address to, Duration timeout, ChannelHandler handler, Consumer<Unreachable> failed) {
    if (closing.get()) {
      failed.accept(new Unreachable("stopped"));
      return;
    }
    dialer(timeout)
        .handler(handler)
        .connect(new InetSocketAddress(to.ip(), to.port()))
        .addListener(done -> {
          if (!done.isSuccess()) {
            failed.accept(unreachable(done.cause(), timeout));
          }
        });
  }

  private Bootstrap dialer(Duration timeout) {
    return new Bootstrap()
        .group(group)
        .channel(NioSocketChannel.class)
        .option(ChannelOption.TCP_NODELAY, true)
        .option(ChannelOption.SO_KEEPALIVE, true)
        .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, (int) timeout.toMillis())
        .option(ChannelOption.WRITE_BUFFER_WATER_MARK, marks());
  }

  @Override
  public boolean allowRelay(long ticket, Address to) {
    return !closing.get() && relay.allow(ticket, to);
  }

  @Override
  public void later(Duration delay, Runnable task) {
    try {
      var _ = loop.schedule(task, delay.toNanos(), TimeUnit.NANOSECONDS);
    } catch (RejectedExecutionException e) {
      return; // it is being closed
    }
  }

  private ChannelInitializer<Channel> frames(
      Function<Pipe, PipeListener> owner, Side side, String host, int port) {
    return new ChannelInitializer<>() {
      @Override
      protected void initChannel(Channel channel) {
        channels.add(channel);
        channel
            .config()
            .setRecvByteBufAllocator(
                new AdaptiveRecvByteBufAllocator(64, 2048, 8 << 10).maxMessagesPerRead(1));
        Credentials used = credentials;
        if (used instanceof Credentials.None && !peerCheck.equals(PeerCheck.ANYBODY)) {
          channel.pipeline().addLast(new PeerCheckHandler(peerCheck));
        }
        if (side == Side.ACCEPTOR) {
          channel.pipeline().addLast(relay.ticketReader());
        }
        Duration tlsTimeout = Links.HANDSHAKE_TIMEOUT.plusSeconds(1); // so that Links reports it
        TlsPipeline.prepare(channel.pipeline(), used, side, host, port, tlsTimeout, handshakes);
        FrameReader reader = new FrameReader(unfinished);
        channel
            .pipeline()
            .addLast(new FlushConsolidationHandler(MAX_UNFLUSHED, true))
            .addLast(reader)
            .addLast(new NettyPipe(channel, loop, used, reader, unsent, owner));
      }
    };
  }

  private static WriteBufferWaterMark marks() {
    return new WriteBufferWaterMark(MAX_FRAME / 2, MAX_FRAME);
  }
}
