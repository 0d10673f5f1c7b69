package io.ringdaemon.feature.pairs;

import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.ringdaemon.text.Failures;
import io.ringdaemon.web.http.Response;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLException;

/**
 * Posts each request to one of several receivers: the one that was reached last, or else the next
 * one that can be reached. Any thread.
 */
final class Receivers implements AutoCloseable {
  private final EventLoopGroup group =
      new MultiThreadIoEventLoopGroup(
          2, new DefaultThreadFactory("ha-forward", true), NioIoHandler.newFactory());
  private final List<Receiver> all;
  private volatile int preferred;

  Receivers(List<URI> urls, Duration timeout) {
    Optional<SslContext> tls =
        urls.stream().anyMatch(url -> "https".equalsIgnoreCase(url.getScheme()))
            ? Optional.of(tls())
            : Optional.empty();
    this.all = urls.stream().map(url -> new Receiver(url, group, timeout, tls)).toList();
  }

  private static SslContext tls() {
    try {
      return SslContextBuilder.forClient().endpointIdentificationAlgorithm("HTTPS").build();
    } catch (SSLException unavailable) {
      throw new IllegalStateException("this JVM has no TLS", unavailable);
    }
  }

  /** Fails like {@link Receiver#post}. */
  CompletableFuture<Response> post(Map<String, String> headers, byte[] body) {
    return post(headers, body, preferred, 1);
  }

  private CompletableFuture<Response> post(
      Map<String, String> headers, byte[] body, int index, int attempt) {
    return all.get(index)
        .post(headers, body)
        .exceptionallyCompose(
            failure -> {
              Throwable cause = Failures.unwrapped(failure);
              if (!(cause instanceof Receiver.UnreachableException) || attempt == all.size()) {
                return CompletableFuture.failedFuture(cause);
              }
              int next = (index + 1) % all.size();
              preferred = next;
              return post(headers, body, next, attempt + 1);
            });
  }

  /**
   * Closes all connections: the event loops do that when they end. Pools aren't closed, because
   * that would block the executor that all of Netty shares.
   */
  @Override
  public void close() {
    var unused = group.shutdownGracefully(0, 1, TimeUnit.SECONDS);
  }
}
