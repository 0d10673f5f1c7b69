package io.ringdaemon.store.etcd.client;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.grpc.ClientInterceptor;
import io.grpc.ManagedChannel;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.channel.ChannelOption;
import io.netty.handler.ssl.SslContext;
import io.ringdaemon.daemon.local.Background;
import io.ringdaemon.store.Tls;
import io.ringdaemon.store.etcd.EtcdConfig;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;

/** Creates jetcd's client, and the connections to members. They connect at the first request. */
final class EtcdClient {
  private static final Duration KEEPALIVE = Duration.ofSeconds(10);
  private static final int MAX_ANSWER = 16 << 20;

  private EtcdClient() {}

  /** All its calls go through {@code members}, so its own endpoint is never used. */
  static Client of(ClientInterceptor members) {
    return Client.builder()
        .endpoints(URI.create("http://127.0.0.1:2379"))
        // Fail at once, with the reason. The callers decide when to retry, except that the
        // first request after a token has expired is sent again with a new one.
        .waitForReady(false)
        .retryMaxAttempts(1)
        .retryDelay(1)
        .retryMaxDelay(2)
        .interceptor(members)
        .build();
  }

  /** Reads the certificates. Fails with {@link IllegalArgumentException} on bad ones. */
  static Optional<SslContext> tls(EtcdConfig config) {
    return config.tls().map(tls -> tls.context(GrpcSslContexts.forClient(), "etcd"));
  }

  static ManagedChannel channel(EtcdConfig config, Optional<SslContext> tls, EtcdAddress address) {
    String serverName = config.tls().map(Tls::serverName).orElse("");
    NettyChannelBuilder builder =
        NettyChannelBuilder.forTarget(
                "ip:///" + address.socket()) // jetcd's resolver, which takes names too
            .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, (int) config.dialTimeout().toMillis())
            .keepAliveTime(KEEPALIVE.toMillis(), TimeUnit.MILLISECONDS)
            .keepAliveTimeout(2 * config.dialTimeout().toMillis(), TimeUnit.MILLISECONDS)
            .maxInboundMessageSize(MAX_ANSWER);
    tls.ifPresentOrElse(builder::sslContext, builder::usePlaintext);
    return builder
        .overrideAuthority(serverName.isEmpty() ? address.endpoint() : serverName)
        .build();
  }

  static ThreadFactory threads(String name) {
    return task -> Background.thread(name, task);
  }

  static ByteSequence bytes(String text) {
    return ByteSequence.from(text, StandardCharsets.UTF_8);
  }
}
