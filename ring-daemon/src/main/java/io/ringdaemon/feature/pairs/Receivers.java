package io.ringdaemon.feature.pairs;

import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.ringdaemon.daemon.config.HaConfig;
import io.ringdaemon.store.Tls;
import io.ringdaemon.text.Failures;
import io.ringdaemon.web.http.Response;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Posts each request to one of several receivers: the one that answered last, or else the next one
 * that can be reached. Any thread.
 */
final class Receivers implements AutoCloseable {
  private final EventLoopGroup group =
      new MultiThreadIoEventLoopGroup(
          2, new DefaultThreadFactory("ha-forward", true), NioIoHandler.newFactory());
  private final List<Receiver> all;
  private volatile int preferred;

  /** Reads the files of {@code tls} if a URL begins with https. */
  Receivers(List<URI> urls, Duration timeout, Tls tls) {
    Optional<SslContext> context =
        urls.stream().anyMatch(url -> "https".equalsIgnoreCase(url.getScheme()))
            ? Optional.of(
                tls.context(
                    SslContextBuilder.forClient().endpointIdentificationAlgorithm("HTTPS"),
                    "ha.forward_to"))
            : Optional.empty();
    this.all = urls.stream().map(url -> new Receiver(url, group, timeout, context)).toList();
  }

  /** Blocks while it reads certificates. */
  static Receivers of(HaConfig config) {
    return new Receivers(
        config.forwardTo().stream().map(URI::create).toList(),
        config.requestTimeout(),
        new Tls(
            config.tlsCertPath(),
            config.tlsKeyPath(),
            config.tlsCaPath(),
            "",
            false,
            List.of(),
            ""));
  }

  /** Scheme, host and port of the receiver that is in use. */
  String name() {
    return all.get(preferred).name();
  }

  /** See {@link Receiver#withoutSecrets}. */
  String withoutSecrets(String answer) {
    String shown = answer;
    for (Receiver receiver : all) {
      shown = receiver.withoutSecrets(shown);
    }
    return shown;
  }

  /** Fails with an {@link IOException} that says what happened at each receiver that was tried. */
  CompletableFuture<Response> post(Map<String, String> headers, byte[] body) {
    return post(headers, body, preferred, 1, "");
  }

  private CompletableFuture<Response> post(
      Map<String, String> headers, byte[] body, int index, int attempt, String earlier) {
    return all.get(index)
        .post(headers, body)
        .exceptionallyCompose(failure -> {
          Throwable cause = Failures.unwrapped(failure);
          String causes = earlier + Failures.message(cause);
          int next = (index + 1) % all.size();
          preferred = next;
          // A receiver that was reached may have stored the samples, so only the sender
          // repeats.
          return cause instanceof Receiver.UnreachableException && attempt < all.size()
              ? post(headers, body, next, attempt + 1, causes + "; ")
              : CompletableFuture.failedFuture(new IOException(causes, cause));
        });
  }

  /**
   * Closes all connections: the event loops do that when they end. Pools aren't closed, because
   * that would block the executor that all of Netty shares.
   */
  @Override
  public void close() {
    var _ = group.shutdownGracefully(0, 1, TimeUnit.SECONDS);
  }
}
