package io.ringdaemon.feature.dns;

import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.nio.NioChannelOption;
import io.netty.channel.socket.nio.NioDatagramChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.codec.dns.DatagramDnsQuery;
import io.netty.handler.codec.dns.DatagramDnsQueryDecoder;
import io.netty.handler.codec.dns.DatagramDnsResponse;
import io.netty.handler.codec.dns.DatagramDnsResponseEncoder;
import io.netty.handler.codec.dns.DefaultDnsResponse;
import io.netty.handler.codec.dns.DnsOpCode;
import io.netty.handler.codec.dns.DnsQuery;
import io.netty.handler.codec.dns.DnsQuestion;
import io.netty.handler.codec.dns.DnsRecord;
import io.netty.handler.codec.dns.DnsRecordDecoder;
import io.netty.handler.codec.dns.DnsRecordType;
import io.netty.handler.codec.dns.DnsResponse;
import io.netty.handler.codec.dns.DnsResponseCode;
import io.netty.handler.codec.dns.DnsSection;
import io.netty.handler.codec.dns.TcpDnsQueryDecoder;
import io.netty.handler.codec.dns.TcpDnsResponseEncoder;
import io.netty.handler.timeout.ReadTimeoutHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.ringdaemon.daemon.config.DnsConfig;
import io.ringdaemon.daemon.config.HostPort;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.text.Failures;
import io.ringdaemon.web.DaemonState;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.http.CannotListenException;
import io.ringdaemon.web.http.Router;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Serves the {@link Zone} by UDP and TCP.
 *
 * <p><b>Threading:</b> one thread for the sockets, two for answers. <b>Bounds:</b> {@link
 * #MAX_WAITING} queries wait, and further ones get SERVFAIL; {@link #MAX_CONNECTIONS} connections,
 * which are closed if they are idle or don't read.
 */
@SuppressWarnings("FutureReturnValueIgnored") // a client that gets no answer asks again
public final class Dns implements Feature {
  private static final int MAX_WAITING = 1_000;
  private static final int MAX_CONNECTIONS = 100;
  private static final int MAX_QUERY = 4_096;
  private static final int IDLE_SECONDS = 10;

  private final EventLoopGroup sockets =
      new MultiThreadIoEventLoopGroup(
          1, new DefaultThreadFactory("dns-io", true), NioIoHandler.newFactory());
  private final ChannelGroup connections = new DefaultChannelGroup(sockets.next());
  private final ThreadPoolExecutor answers =
      new ThreadPoolExecutor(
          2,
          2,
          0,
          TimeUnit.SECONDS,
          new LinkedBlockingQueue<>(MAX_WAITING),
          new DefaultThreadFactory("dns", true));
  private final LongAdder queries;
  private volatile @Nullable Zone zone; // null while the daemon starts
  private volatile @Nullable AddressSockets addressSockets; // null with one listen address

  Dns(Metrics metrics) {
    queries = metrics.counter("ring_daemon_dns_queries_total", "DNS queries received.");
  }

  /** Starts if a port is set. Blocks. */
  public static Optional<Feature> start(DnsConfig config, Metrics metrics) {
    return config.enabled()
        ? Optional.of(new Dns(metrics).listen(config, AddressSockets.Host.REAL))
        : Optional.empty();
  }

  Dns listen(DnsConfig config, AddressSockets.Host host) {
    ChannelHandler setup =
        new ChannelInitializer<Channel>() {
          @Override
          protected void initChannel(Channel channel) {
            if (!(channel instanceof SocketChannel)) {
              channel
                  .pipeline()
                  .addLast(
                      new DatagramDnsQueryDecoder(),
                      new DatagramDnsResponseEncoder(),
                      new Queries());
            } else if (connections.size() < MAX_CONNECTIONS) {
              connections.add(channel);
              channel
                  .pipeline()
                  .addLast(
                      new TcpDnsQueryDecoder(DnsRecordDecoder.DEFAULT, MAX_QUERY),
                      new TcpDnsResponseEncoder(),
                      new ReadTimeoutHandler(IDLE_SECONDS),
                      new Queries());
            } else {
              channel.close();
            }
          }
        };
    var address = new InetSocketAddress(config.listenAddress(), config.listenPort());
    boolean wildcard = !address.isUnresolved() && address.getAddress().isAnyLocalAddress();
    Bootstrap udp = new Bootstrap().group(sockets).channel(NioDatagramChannel.class).handler(setup);
    if (wildcard) { // unlike SO_REUSEADDR, this lets no other user bind the port
      udp.option(NioChannelOption.of(StandardSocketOptions.SO_REUSEPORT), true);
    }
    for (ChannelFuture bound :
        List.of(
            udp.bind(address),
            new ServerBootstrap()
                .group(sockets)
                .channel(NioServerSocketChannel.class)
                .childHandler(setup)
                .bind(address))) {
      if (!bound.awaitUninterruptibly().isSuccess()) {
        stop();
        throw new CannotListenException(
            "cannot listen on %s for DNS: %s. Change dns.listen_port or dns.listen_address"
                .formatted(
                    new HostPort(config.listenAddress(), config.listenPort()),
                    Failures.message(bound.cause())),
            config.listenPort(),
            bound.cause());
      }
    }
    if (wildcard) {
      AddressSockets each = new AddressSockets(udp, config.listenPort(), host);
      sockets.submit(each::update).syncUninterruptibly();
      sockets.submit(() -> {}).syncUninterruptibly(); // after the binds, which the update queued
      addressSockets = each;
    }
    return this;
  }

  private final class Queries extends SimpleChannelInboundHandler<DnsQuery> {
    @Override
    protected void channelRead0(ChannelHandlerContext context, DnsQuery query) {
      queries.increment();
      AddressSockets each = addressSockets;
      Channel channel =
          each != null
                  && query instanceof DatagramDnsQuery udp
                  && udp.recipient().getAddress().isAnyLocalAddress()
              ? each.answering(context.channel(), udp.sender().getAddress())
              : context.channel();
      DnsResponse response =
          query instanceof DatagramDnsQuery udp
              ? new DatagramDnsResponse(
                  /* sender= */ udp.recipient(), /* recipient= */ udp.sender(), query.id())
              : new DefaultDnsResponse(query.id());
      response.setOpCode(query.opCode()).setRecursionDesired(query.isRecursionDesired());
      if (!query.opCode().equals(DnsOpCode.QUERY) || query.count(DnsSection.QUESTION) != 1) {
        send(
            channel,
            response.setCode(
                query.opCode().equals(DnsOpCode.QUERY)
                    ? DnsResponseCode.FORMERR
                    : DnsResponseCode.NOTIMP));
        return;
      }
      DnsQuestion question = query.recordAt(DnsSection.QUESTION);
      OptionalInt udpSize =
          IntStream.range(0, query.count(DnsSection.ADDITIONAL))
              .mapToObj(i -> query.<DnsRecord>recordAt(DnsSection.ADDITIONAL, i))
              .filter(extra -> extra.type().equals(DnsRecordType.OPT))
              .mapToInt(DnsRecord::dnsClass)
              .findFirst();
      Zone ready = zone;
      if (ready == null || answers.getQueue().remainingCapacity() == 0) {
        send(
            channel,
            response.setCode(DnsResponseCode.SERVFAIL).addRecord(DnsSection.QUESTION, question));
      } else {
        answers.execute(() -> {
          ready.answer(question, udpSize, response);
          send(channel, response);
        });
      }
    }

    private void send(Channel channel, DnsResponse response) {
      channel
          .eventLoop()
          .execute(() -> {
            if (channel.isWritable()) {
              channel.writeAndFlush(response);
            } else {
              response.release();
              drop(channel);
            }
          });
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable malformedOrIdle) {
      drop(context.channel());
    }

    private void drop(Channel channel) {
      if (channel instanceof SocketChannel) {
        channel.close();
      }
    }
  }

  @Override
  public Optional<Summary> summary() {
    return Optional.empty();
  }

  @Override
  public void routes(Router router, DaemonState state) {
    zone = new Zone(state);
  }

  @Override
  public CompletionStage<Void> stop() {
    CompletableFuture<Void> closed = new CompletableFuture<>();
    answers.shutdownNow();
    sockets.shutdownGracefully(0, 1, TimeUnit.SECONDS).addListener(done -> closed.complete(null));
    return closed;
  }
}
