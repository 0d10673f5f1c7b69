package io.ringdaemon.gossip.mesh.wire;

import io.netty.channel.EventLoop;
import io.netty.channel.socket.nio.NioDatagramChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.codec.CorruptedFrameException;
import io.netty.handler.codec.dns.DefaultDnsQuestion;
import io.netty.handler.codec.dns.DefaultDnsRecordDecoder;
import io.netty.handler.codec.dns.DnsRawRecord;
import io.netty.handler.codec.dns.DnsRecord;
import io.netty.handler.codec.dns.DnsRecordType;
import io.netty.resolver.ResolvedAddressTypes;
import io.netty.resolver.dns.DnsErrorCauseException;
import io.netty.resolver.dns.DnsNameResolver;
import io.netty.resolver.dns.DnsNameResolverBuilder;
import io.netty.resolver.dns.DnsNameResolverChannelStrategy;
import io.netty.resolver.dns.DnsNameResolverTimeoutException;
import io.netty.resolver.dns.NoopAuthoritativeDnsServerCache;
import io.netty.resolver.dns.NoopDnsCache;
import io.netty.resolver.dns.NoopDnsCnameCache;
import io.netty.resolver.dns.SequentialDnsServerAddressStreamProvider;
import io.netty.util.ReferenceCountUtil;
import io.netty.util.concurrent.Future;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A {@link DnsClient} that uses Netty's resolver and the system's name servers, or those of the
 * system property {@value #SERVERS}. Each query uses its own port and answers aren't cached, so
 * forged answers have little effect. Truncated answers are requested again over TCP.
 *
 * <p><b>Threading:</b> any thread. <b>Time:</b> 2 s per query.
 */
final class NettyDnsClient implements DnsClient {
  /** Name servers to use instead of the system's: {@code IP:PORT}, separated by commas. */
  static final String SERVERS = "ring-daemon.dns";

  static final Duration TIMEOUT = Duration.ofSeconds(2);

  private final EventLoop loop;
  private final List<InetSocketAddress> servers;
  private final Consumer<DnsNameResolverBuilder> settings;
  private @Nullable DnsNameResolver resolver; // guarded by this; made when first needed
  private boolean closed; // guarded by this

  NettyDnsClient(EventLoop loop) {
    this(loop, servers(System.getProperty(SERVERS, "")), builder -> {});
  }

  /**
   * If {@code servers} is empty, those of the system are used. {@code settings} replace the
   * system's.
   */
  NettyDnsClient(
      EventLoop loop, List<InetSocketAddress> servers, Consumer<DnsNameResolverBuilder> settings) {
    this.loop = loop;
    this.servers = servers;
    this.settings = settings;
  }

  @Override
  public CompletionStage<List<InetAddress>> addresses(String name) {
    return ask(dns -> dns.resolveAll(name), all -> all.stream().limit(MAX).toList());
  }

  @Override
  public CompletionStage<List<Target>> services(String name) {
    return ask(dns -> dns.resolveAll(new ServiceQuestion(name)), NettyDnsClient::targets);
  }

  /** Netty's own question appends a dot to the name, and so turns the search domains off. */
  private static final class ServiceQuestion extends DefaultDnsQuestion {
    private final String written;

    ServiceQuestion(String written) {
      super(written, DnsRecordType.SRV);
      this.written = written;
    }

    @Override
    public String name() {
      return written;
    }
  }

  /** Stops; lookups fail from now on. */
  synchronized void close() {
    closed = true;
    if (resolver != null) {
      resolver.close();
    }
  }

  private <R, T> CompletionStage<List<T>> ask(
      Function<DnsNameResolver, Future<R>> question, Function<R, List<T>> read) {
    CompletableFuture<List<T>> answer = new CompletableFuture<>();
    try {
      question
          .apply(resolver())
          .addListener((Future<R> done) -> {
            if (!done.isSuccess()) {
              answer.completeExceptionally(explain(done.cause()));
              return;
            }
            List<T> found = read.apply(done.getNow());
            if (found.isEmpty()) {
              answer.completeExceptionally(new UnknownNameException("no such record"));
            } else {
              answer.complete(found);
            }
          });
    } catch (RuntimeException e) { // closed, or an invalid name
      answer.completeExceptionally(new UnknownNameException(String.valueOf(e.getMessage()), true));
    }
    return answer;
  }

  private synchronized DnsNameResolver resolver() {
    if (closed) {
      throw new IllegalStateException("stopped");
    }
    if (resolver == null) {
      DnsNameResolverBuilder builder =
          new DnsNameResolverBuilder(loop)
              .datagramChannelType(NioDatagramChannel.class)
              .socketChannelType(NioSocketChannel.class)
              .datagramChannelStrategy(DnsNameResolverChannelStrategy.ChannelPerResolution)
              .resolvedAddressTypes(ResolvedAddressTypes.IPV4_PREFERRED)
              .queryTimeoutMillis(TIMEOUT.toMillis())
              .resolveCache(NoopDnsCache.INSTANCE)
              .cnameCache(NoopDnsCnameCache.INSTANCE)
              .authoritativeDnsServerCache(NoopAuthoritativeDnsServerCache.INSTANCE);
      if (!servers.isEmpty()) {
        builder.nameServerProvider(new SequentialDnsServerAddressStreamProvider(servers));
      }
      settings.accept(builder);
      resolver = builder.build();
    }
    return resolver;
  }

  private static List<Target> targets(List<DnsRecord> records) {
    try {
      return records.stream().limit(MAX).flatMap(NettyDnsClient::target).toList();
    } finally {
      records.forEach(ReferenceCountUtil::release);
    }
  }

  /**
   * The record has two bytes each for priority, weight and port, then the name. A single dot means
   * that the service doesn't exist.
   */
  private static Stream<Target> target(DnsRecord record) {
    if (!(record instanceof DnsRawRecord raw) || raw.content().readableBytes() < 7) {
      return Stream.empty();
    }
    try {
      int port = raw.content().skipBytes(4).readUnsignedShort();
      String host = DefaultDnsRecordDecoder.decodeName(raw.content());
      return host.equals(".") ? Stream.empty() : Stream.of(new Target(host, port));
    } catch (CorruptedFrameException | IndexOutOfBoundsException e) {
      return Stream.empty(); // ignore an invalid record
    }
  }

  private static UnknownNameException explain(Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof DnsNameResolverTimeoutException) {
        return new UnknownNameException("the name server doesn't answer", true);
      }
      if (cause instanceof DnsErrorCauseException error) {
        String code = error.getCode().toString().toLowerCase(Locale.ROOT);
        return code.startsWith("nxdomain")
            ? new UnknownNameException("no such name")
            : new UnknownNameException("the name server says " + code, true);
      }
    }
    return new UnknownNameException("no such name");
  }

  private static List<InetSocketAddress> servers(String property) {
    List<InetSocketAddress> servers = new ArrayList<>();
    for (String one : property.isEmpty() ? new String[0] : property.split(",", -1)) {
      Address.written(one)
          .flatMap(parts -> Address.literal(parts.host(), parts.port()))
          .map(address -> new InetSocketAddress(address.ip(), address.port()))
          .ifPresentOrElse(
              servers::add,
              () -> {
                throw new IllegalArgumentException(SERVERS + " must be IP:PORT each: " + one);
              });
    }
    return servers;
  }
}
