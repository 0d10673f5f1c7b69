package io.ringdaemon.gossip.mesh.memberlist;

import com.google.protobuf.ByteString;
import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.FixedRecvByteBufAllocator;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.socket.DatagramPacket;
import io.netty.channel.socket.DuplexChannel;
import io.netty.channel.socket.nio.NioDatagramChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.ImmediateExecutor;
import io.ringdaemon.gossip.mesh.MeshException;
import io.ringdaemon.gossip.mesh.security.ConnectionFailure;
import io.ringdaemon.gossip.mesh.security.Credentials;
import io.ringdaemon.gossip.mesh.security.KeyRing;
import io.ringdaemon.gossip.mesh.security.Side;
import io.ringdaemon.gossip.mesh.security.TlsCredentials;
import io.ringdaemon.gossip.mesh.security.TlsFailures;
import io.ringdaemon.gossip.mesh.security.TlsPipeline;
import io.ringdaemon.gossip.mesh.wire.Address;
import io.ringdaemon.gossip.mesh.wire.Loss;
import io.ringdaemon.gossip.mesh.wire.NettyNetwork;
import io.ringdaemon.gossip.mesh.wire.Wire;
import io.ringdaemon.gossip.wire.StateLimit;
import io.ringdaemon.kv.MalformedValueException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Either memberlist's own transport, with packets over UDP and streams over TCP, or dskit's, with
 * both over TCP ({@link DskitFrame}). Only the latter can use TLS. Has one I/O thread, which also
 * computes TLS handshakes. Otherwise a sender could close its connection before the handshake ends
 * here, and its packet would be lost.
 *
 * <p><b>Threading:</b> methods may be called from any thread and don't block. Callbacks run on the
 * I/O thread.
 *
 * <p><b>Bounds:</b> 512 connections in each direction, each for 10 s at most; beyond that, the
 * oldest caller is disconnected. {@link StateLimit#BYTES} in one direction of a connection; three
 * times as much that are being received or sent, on all connections together.
 */
final class NettyTransport extends NettyNetwork {
  /** Receives what other nodes send. */
  interface Receiver {
    /** {@code from} is what the sender says, if packets are sent over TCP. */
    void packet(byte[] packet, Endpoint from);

    /**
     * A message on a stream.
     *
     * @param host the other node's, for messages to users
     * @param answer sends an answer, or closes the stream if it is empty; must be called once
     */
    void stream(StreamMessage message, String host, Consumer<Optional<StreamMessage>> answer);

    /** A connection from {@code host} was closed because of an error. */
    void failed(String host, ConnectionFailure failure);
  }

  /** Receives the answer on a stream. Exactly one of the methods is called. */
  interface ReplyHandler {
    void answered(StreamMessage answer);

    /** {@code refused}: something answers, but it can't belong to this cluster as configured. */
    void failed(String why, boolean refused);
  }

  /** How long a packet over UDP should be, so that it isn't divided. */
  static final int UDP_PACKET = 1_400;

  static final int MAX_BYTES = StateLimit.BYTES;
  private static final long MAX_HELD = 3L * MAX_BYTES;
  private static final int MAX_CONNECTIONS = 512;
  private static final int MAX_DATAGRAM = 65_536;
  private static final int BIND_ATTEMPTS = 10;
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(2);
  private static final Duration LIFETIME = Duration.ofSeconds(10);
  private static final String NO_ANSWER =
      "closes the connection without an answer: memberlist.cluster_label or encryption differs there";

  private final boolean overTcp;

  private final ChannelGroup incoming = new DefaultChannelGroup(group.next(), true);
  private final ChannelGroup outgoing = new DefaultChannelGroup(group.next(), true);
  private final Set<Channel> callers = new LinkedHashSet<>(); // oldest first; on the I/O thread
  private final AtomicLong held = new AtomicLong(); // bytes in buffers of connections
  private volatile String label = "";
  private volatile boolean anyLabel;
  private volatile Optional<Encryption> encryption = Optional.empty();
  private final SecureRandom secure = new SecureRandom();

  private volatile Credentials credentials = new Credentials.None();
  private volatile String sender = "";
  private volatile @Nullable Channel datagrams;

  /** {@code overTcp}: whether packets are sent over TCP, as dskit does. */
  NettyTransport(boolean overTcp) {
    this.overTcp = overTcp;
  }

  @Override
  public void use(Credentials now) {
    credentials = now;
    encryption =
        now instanceof KeyRing keys ? Optional.of(new Encryption(keys, secure)) : Optional.empty();
  }

  /** Changes the cluster's label; see {@link Envelope}. */
  void label(String changed, boolean any) {
    label = changed;
    anyLabel = any;
  }

  /** What packets and streams have around them now. */
  Envelope envelope() {
    return new Envelope(label, anyLabel, encryption);
  }

  /** The address that this node names as the sender of packets over TCP. */
  void sender(Address address) {
    sender = address.toString();
  }

  /** Listens on an IP literal, and completes with the port. */
  CompletionStage<Integer> bind(String host, int port, Receiver receiver) {
    if (!overTcp && credentials instanceof TlsCredentials) {
      String why = "gossip over UDP can't use TLS: set memberlist.transport to tcp";
      return CompletableFuture.failedFuture(new MeshException(why, new IllegalStateException()));
    }
    CompletableFuture<Integer> bound = new CompletableFuture<>();
    bind(host, port, receiver, BIND_ATTEMPTS, bound);
    return bound;
  }

  private void bind(
      String host, int port, Receiver receiver, int attempts, CompletableFuture<Integer> bound) {
    ChannelFuture streams =
        new ServerBootstrap()
            .group(group)
            .channel(NioServerSocketChannel.class)
            .option(ChannelOption.SO_REUSEADDR, true) // a restart finds TIME_WAIT at its port
            .option(ChannelOption.SO_BACKLOG, 1_024)
            .childOption(ChannelOption.TCP_NODELAY, true)
            .childHandler(pipeline(Side.ACCEPTOR, "", 0, () -> new Incoming(receiver)))
            .bind(new InetSocketAddress(host, port));
    listen(
        streams,
        bound,
        chosen -> {
          if (overTcp) {
            bound.complete(chosen);
            return;
          }
          ChannelFuture packets =
              new Bootstrap()
                  .group(group)
                  .channel(NioDatagramChannel.class)
                  .option(
                      ChannelOption.RECVBUF_ALLOCATOR, new FixedRecvByteBufAllocator(MAX_DATAGRAM))
                  .handler(new Datagrams(receiver))
                  .bind(new InetSocketAddress(host, chosen));
          packets.addListener(done -> {
            if (done.isSuccess()) {
              channels.add(packets.channel());
              datagrams = packets.channel();
              bound.complete(chosen);
            } else if (port == 0 && attempts > 1) { // free for TCP, but not for UDP
              streams
                  .channel()
                  .close()
                  .addListener(gone -> bind(host, port, receiver, attempts - 1, bound));
            } else {
              bound.completeExceptionally(done.cause());
            }
          });
        });
  }

  private void listen(ChannelFuture binding, CompletableFuture<Integer> failed, IntConsumer then) {
    binding.addListener(done -> {
      if (done.isSuccess()) {
        channels.add(binding.channel());
        then.accept(((InetSocketAddress) binding.channel().localAddress()).getPort());
      } else {
        failed.completeExceptionally(done.cause());
      }
    });
  }

  /** Sends a packet. {@code delivery} says whether it was written, not whether it arrived. */
  void send(Address to, byte[] packet, Wire.Delivery delivery) {
    Channel udp = datagrams;
    if (overTcp) {
      write(to, DskitFrame.encode(sender, packet), delivery);
    } else if (udp == null) {
      delivery.lost(Loss.UNREACHABLE);
    } else {
      InetSocketAddress target = new InetSocketAddress(to.ip(), to.port());
      udp.writeAndFlush(new DatagramPacket(Unpooled.wrappedBuffer(packet), target))
          .addListener(done -> {
            if (done.isSuccess()) {
              delivery.written();
            } else {
              delivery.lost(Loss.UNREACHABLE);
            }
          });
    }
  }

  /** Sends a message on a stream, without waiting for an answer. */
  void send(Address to, StreamMessage message, Wire.Delivery delivery) {
    write(to, stream(message), delivery);
  }

  private byte[] stream(StreamMessage message) {
    byte[] bytes = StreamCodec.encode(envelope(), message, true);
    return overTcp
        ? ByteString.copyFrom(new byte[] {DskitFrame.STREAM})
            .concat(ByteString.copyFrom(bytes))
            .toByteArray()
        : bytes;
  }

  /** Connects, writes and closes. */
  private void write(Address to, byte[] bytes, Wire.Delivery delivery) {
    connect(
        to,
        bytes,
        CONNECT_TIMEOUT,
        new ChannelInboundHandlerAdapter() {
          @Override
          public void channelRead(ChannelHandlerContext context, Object message) {
            ((ByteBuf) message).release(); // nothing is expected
          }

          @Override
          public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            var _ = context.close();
          }
        },
        channel -> {
          delivery.written();
          endOutput(channel);
        },
        (loss, why) -> delivery.lost(loss));
  }

  /**
   * Tells the other node that nothing follows, and lets it close the connection. If this node did,
   * while bytes of a TLS handshake are still unread, the other one would lose the message.
   */
  private static void endOutput(Channel channel) {
    SslHandler tls = channel.pipeline().get(SslHandler.class);
    if (tls == null) {
      var _ = ((DuplexChannel) channel).shutdownOutput();
    } else {
      tls.closeOutbound()
          .addListener(sent -> {
            var _ = ((DuplexChannel) channel).shutdownOutput();
          });
    }
  }

  /** Sends a message on a stream, and waits for the answer. */
  void ask(Address to, StreamMessage message, Duration timeout, ReplyHandler answer) {
    Asking asking = new Asking(answer);
    connect(
        to,
        stream(message),
        timeout,
        asking,
        channel -> {
          var _ =
              group
                  .next()
                  .schedule(
                      () -> {
                        asking.fail("no answer within " + timeout.toMillis() + " ms", false);
                        var _ = channel.close();
                      },
                      timeout.toNanos(),
                      TimeUnit.NANOSECONDS);
        },
        (loss, why) -> asking.fail(why, false));
  }

  /**
   * Connects and writes. Then calls {@code written}, or {@code failed} with the reason in words.
   */
  private void connect(
      Address to,
      byte[] bytes,
      Duration timeout,
      ChannelHandler handler,
      Consumer<Channel> written,
      BiConsumer<Loss, String> failed) {
    if (closing.get() || outgoing.size() >= MAX_CONNECTIONS) {
      failed.accept(Loss.LIMIT, "limit");
      return;
    }
    if (held.addAndGet(bytes.length) > MAX_HELD) {
      held.addAndGet(-bytes.length);
      failed.accept(Loss.MEMORY, "memory");
      return;
    }
    String host = to.ip().getHostAddress();
    ChannelFuture connecting =
        new Bootstrap()
            .group(group)
            .channel(NioSocketChannel.class)
            .option(ChannelOption.TCP_NODELAY, true)
            .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, (int) Math.max(1, timeout.toMillis()))
            .handler(pipeline(Side.DIALER, host, to.port(), () -> handler))
            .connect(new InetSocketAddress(to.ip(), to.port()));
    connecting.addListener(connected -> {
      if (!connected.isSuccess()) {
        held.addAndGet(-bytes.length);
        failed.accept(Loss.UNREACHABLE, unreachable(connected.cause(), timeout).reason());
        return;
      }
      Channel channel = connecting.channel();
      channel
          .writeAndFlush(Unpooled.wrappedBuffer(bytes))
          .addListener(done -> {
            held.addAndGet(-bytes.length);
            if (done.isSuccess()) {
              written.accept(channel);
            } else {
              channel.pipeline().fireExceptionCaught(done.cause()); // may be due to TLS
              failed.accept(Loss.UNREACHABLE, "closed the connection");
            }
          });
    });
  }

  private ChannelInitializer<Channel> pipeline(
      Side side, String host, int port, Supplier<ChannelHandler> handler) {
    return new ChannelInitializer<>() {
      @Override
      protected void initChannel(Channel channel) {
        if (side == Side.DIALER) {
          outgoing.add(channel);
        } else {
          accept(channel);
        }
        TlsPipeline.prepare(
            channel.pipeline(),
            credentials,
            side,
            host,
            port,
            CONNECT_TIMEOUT,
            ImmediateExecutor.INSTANCE);
        channel.pipeline().addLast(handler.get());
        var _ =
            channel
                .eventLoop()
                .schedule(
                    () -> {
                      var _ = channel.close();
                    },
                    LIFETIME.toNanos(),
                    TimeUnit.NANOSECONDS);
      }
    };
  }

  /** Real messages take milliseconds, so the oldest connections are those of idle strangers. */
  private void accept(Channel channel) {
    callers.add(channel);
    channel.closeFuture().addListener(gone -> callers.remove(channel));
    if (callers.size() > MAX_CONNECTIONS) {
      callers.iterator().next().pipeline().fireUserEventTriggered(ConnectionFailure.of("limit"));
    }
    incoming.add(channel);
  }

  /** Runs a task on the I/O thread, unless this is closed. */
  void execute(Runnable task) {
    try {
      group.next().execute(task);
    } catch (RejectedExecutionException closed) {
      assert closing.get();
    }
  }

  /** The problem of a connection, if users can do something about it. */
  private static Optional<ConnectionFailure> failure(Object event) {
    if (event instanceof ConnectionFailure failure) {
      return Optional.of(failure);
    }
    return event instanceof Throwable cause ? TlsFailures.of(cause) : Optional.empty();
  }

  private static byte[] bytes(Object message) {
    ByteBuf buffer = (ByteBuf) message;
    try {
      byte[] bytes = new byte[buffer.readableBytes()];
      buffer.readBytes(bytes);
      return bytes;
    } finally {
      buffer.release();
    }
  }

  /** Packets over UDP. */
  private static final class Datagrams extends SimpleChannelInboundHandler<DatagramPacket> {
    private final Receiver receiver;

    private Datagrams(Receiver receiver) {
      this.receiver = receiver;
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, DatagramPacket packet) {
      byte[] bytes = new byte[packet.content().readableBytes()];
      packet.content().readBytes(bytes);
      InetSocketAddress from = packet.sender();
      receiver.packet(bytes, Endpoint.of(Address.of(from.getAddress(), from.getPort())));
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      receiver.failed("", ConnectionFailure.of("malformed")); // the port stays open
    }
  }

  /** A connection of another node: a packet, or a stream. */
  private final class Incoming extends ChannelInboundHandlerAdapter {
    private final Receiver receiver;
    private final StreamReader reader = new StreamReader(envelope(), true, MAX_BYTES);
    private String host = "";
    private byte[] packet = new byte[0];
    private int size; // of the packet so far
    private long counted; // of the bytes in held
    private byte kind = overTcp ? 0 : DskitFrame.STREAM;
    private boolean complete;

    private Incoming(Receiver receiver) {
      this.receiver = receiver;
    }

    @Override
    public void channelActive(ChannelHandlerContext context) {
      if (context.channel().remoteAddress() instanceof InetSocketAddress remote) {
        host = Address.of(remote.getAddress(), 1).host();
      }
      context.fireChannelActive();
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      byte[] bytes = bytes(message);
      if (complete || bytes.length == 0) {
        return;
      }
      counted += bytes.length;
      if (held.addAndGet(bytes.length) > MAX_HELD) {
        fail(context, ConnectionFailure.of("memory"));
        return;
      }
      if (kind == 0) {
        kind = bytes[0];
        bytes = Arrays.copyOfRange(bytes, 1, bytes.length);
      }
      if (kind == DskitFrame.PACKET) {
        add(context, bytes);
      } else if (kind == DskitFrame.STREAM) {
        read(context, bytes);
      } else {
        fail(context, ConnectionFailure.of("malformed"));
      }
    }

    private void add(ChannelHandlerContext context, byte[] bytes) {
      if (bytes.length > MAX_BYTES - size) {
        fail(context, ConnectionFailure.of("oversized"));
        return;
      }
      if (size + bytes.length > packet.length) {
        packet = Arrays.copyOf(packet, Math.min(MAX_BYTES, 2 * (size + bytes.length)));
      }
      System.arraycopy(bytes, 0, packet, size, bytes.length);
      size += bytes.length;
    }

    private void read(ChannelHandlerContext context, byte[] bytes) {
      try {
        reader
            .add(bytes)
            .ifPresent(message -> {
              complete = true;
              receiver.stream(message, host, answer -> answer(context, answer));
            });
      } catch (MalformedValueException e) {
        fail(context, reader.failure(Side.ACCEPTOR));
      }
    }

    private void answer(ChannelHandlerContext context, Optional<StreamMessage> answer) {
      ByteBuf bytes =
          answer
              .map(message ->
                  Unpooled.wrappedBuffer(StreamCodec.encode(reader.envelope(), message, false)))
              .orElse(Unpooled.EMPTY_BUFFER);
      context.writeAndFlush(bytes).addListener(ChannelFutureListener.CLOSE);
    }

    private void fail(ChannelHandlerContext context, ConnectionFailure failure) {
      if (!complete) {
        complete = true;
        receiver.failed(host, failure);
      }
      var _ = context.close();
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
      held.addAndGet(-counted);
      counted = 0;
      if (kind == DskitFrame.PACKET && !complete) {
        complete = true;
        try {
          receiver.packet(DskitFrame.decode(packet, size), DskitFrame.sender(packet, size));
        } catch (MalformedValueException e) {
          receiver.failed(host, ConnectionFailure.of("malformed"));
        }
      }
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
      failure(event).ifPresent(failure -> fail(context, failure));
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      Optional<ConnectionFailure> tls = failure(cause);
      if (tls.isPresent()) {
        fail(context, tls.get());
      } else if (!(cause instanceof IOException) && !TlsFailures.concerns(cause)) {
        fail(context, ConnectionFailure.of("malformed"));
      }
      var _ = context.close();
    }
  }

  /** A stream on which an answer is expected. */
  private final class Asking extends ChannelInboundHandlerAdapter {
    private final StreamReader reader = new StreamReader(envelope(), false, MAX_BYTES);
    private final ReplyHandler answer;
    private long counted;
    private boolean done;

    private Asking(ReplyHandler answer) {
      this.answer = answer;
    }

    private void fail(String why, boolean refused) {
      if (!done) {
        done = true;
        answer.failed(why, refused);
      }
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      byte[] bytes = bytes(message);
      counted += bytes.length;
      if (held.addAndGet(bytes.length) > MAX_HELD) {
        fail("memory", false);
      }
      if (done) {
        var _ = context.close();
        return;
      }
      try {
        reader
            .add(bytes)
            .ifPresent(answered -> {
              done = true;
              answer.answered(answered);
              var _ = context.close();
            });
      } catch (MalformedValueException e) {
        String why = reader.failure(Side.DIALER).description();
        fail(why.isEmpty() ? "answers with something else than gossip" : why, true);
        var _ = context.close();
      }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
      held.addAndGet(-counted);
      counted = 0;
      fail(NO_ANSWER, true);
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
      failure(event).ifPresent(failure -> fail(failure.description(), true));
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      failure(cause).ifPresent(failure -> fail(failure.description(), true));
      var _ = context.close();
    }
  }
}
