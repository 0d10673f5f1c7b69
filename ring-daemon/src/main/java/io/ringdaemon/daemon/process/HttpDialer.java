package io.ringdaemon.daemon.process;

import io.ringdaemon.client.internal.HostDialer;
import io.ringdaemon.daemon.local.Background;
import io.ringdaemon.text.Failures;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.net.http.HttpClient;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandler;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;

/**
 * Sends a request of Java's HTTP client to the addresses of its host, as {@link HostDialer} orders
 * them. It moves on only if it can't connect, so no server gets a request that another may have
 * got.
 *
 * <p><b>Threading:</b> any thread; lookups run on threads of its own. <b>Bounds:</b> {@value
 * #MAX_CLIENTS} clients. The least recently used one is shut down, and finishes its requests.
 */
public final class HttpDialer {
  static final int MAX_CLIENTS = 16;
  private static final Executor THREADS =
      Executors.newCachedThreadPool(task -> Background.thread("http-call", task));

  /**
   * What Java can only set for a whole client. {@code tlsName} is empty if the URL has the name.
   */
  record Settings(Optional<Duration> connectTimeout, String tlsName) {}

  private final Supplier<HttpClient.Builder> builders;

  /** The least recently used is first. Guarded by this. */
  private final SequencedMap<Settings, HttpClient> clients = new LinkedHashMap<>();

  public HttpDialer(Supplier<HttpClient.Builder> builders) {
    this.builders = builders;
  }

  /**
   * If no address accepts, the result has the first failure. Cancelling it closes the connection.
   *
   * @param limit is shared among the addresses. The caller must enforce it
   */
  public <T> CompletableFuture<HttpResponse<T>> send(
      HttpUrl url, HttpRequest.Builder request, Duration limit, BodyHandler<T> body) {
    var result = new CompletableFuture<HttpResponse<T>>();
    var _ =
        CompletableFuture.supplyAsync(() -> HostDialer.addresses(url.host()), THREADS)
            .thenCompose(
                addresses -> new Call<>(url, request, body, result).start(addresses, limit))
            .whenComplete((response, failure) -> {
              if (failure == null) {
                result.complete(response);
              } else {
                result.completeExceptionally(Failures.unwrapped(failure));
              }
            });
    return result;
  }

  /** Synchronized, so that no client is shut down before it has the request. Doesn't block. */
  synchronized <T> CompletableFuture<HttpResponse<T>> sendAsync(
      Settings settings, HttpRequest request, BodyHandler<T> body) {
    HttpClient client = clients.computeIfAbsent(settings, this::newClient);
    clients.putLast(settings, client);
    if (clients.size() > MAX_CLIENTS) {
      clients.sequencedValues().removeFirst().shutdown();
    }
    return client.sendAsync(request, body);
  }

  private HttpClient newClient(Settings settings) {
    HttpClient.Builder builder =
        builders.get().version(HttpClient.Version.HTTP_1_1).executor(THREADS);
    settings.connectTimeout.ifPresent(builder::connectTimeout);
    if (!settings.tlsName.isEmpty()) {
      SSLContext context = defaultTls();
      SSLParameters parameters = context.getDefaultSSLParameters();
      parameters.setServerNames(NamedTls.serverNames(settings.tlsName));
      builder.sslContext(NamedTls.of(context, settings.tlsName)).sslParameters(parameters);
    }
    return builder.build();
  }

  private static SSLContext defaultTls() {
    try {
      return SSLContext.getDefault();
    } catch (NoSuchAlgorithmException broken) {
      throw new IllegalStateException("Java's settings for TLS can't be used", broken);
    }
  }

  private final class Call<T> {
    private final HttpUrl url;
    private final HttpRequest.Builder request;
    private final BodyHandler<T> body;
    private final CompletableFuture<?> result; // the caller may cancel it

    private Call(
        HttpUrl url,
        HttpRequest.Builder request,
        BodyHandler<T> body,
        CompletableFuture<?> result) {
      this.url = url;
      this.request = request;
      this.body = body;
      this.result = result;
    }

    private CompletableFuture<HttpResponse<T>> start(List<InetAddress> addresses, Duration limit) {
      if (addresses.isEmpty()) { // a proxy in Java's own settings may know the name
        return url.hasUnderscore()
            ? CompletableFuture.failedFuture(new UnknownHostException(url.host()))
            : byName(Optional.empty());
      }
      var dialer = new HostDialer(addresses, limit);
      return (url.hasUnderscore() ? byAddress(dialer) : byName(dialer.share()))
          .exceptionallyCompose(failure -> next(dialer, failure, failure));
    }

    private CompletableFuture<HttpResponse<T>> next(
        HostDialer dialer, Throwable first, Throwable last) {
      boolean wasTooSlow = Failures.hasCause(last, HttpConnectTimeoutException.class);
      if (!wasTooSlow && !Failures.hasCause(last, ConnectException.class)) {
        return CompletableFuture.failedFuture(last);
      }
      return dialer.moveOn(wasTooSlow)
          ? byAddress(dialer).exceptionallyCompose(failure -> next(dialer, first, failure))
          : CompletableFuture.failedFuture(first);
    }

    /** Java takes the first address. */
    private CompletableFuture<HttpResponse<T>> byName(Optional<Duration> connectTimeout) {
      return attempt(new Settings(connectTimeout, ""), request.copy().uri(url.uri()));
    }

    private CompletableFuture<HttpResponse<T>> byAddress(HostDialer dialer) {
      URI named = url.uri();
      String port = url.port() < 0 ? "" : ":" + url.port();
      String query = named.getRawQuery() == null ? "" : "?" + named.getRawQuery();
      String authority = HostDialer.inUrl(dialer.address()) + port;
      URI direct = URI.create(named.getScheme() + "://" + authority + named.getRawPath() + query);
      return attempt(
          new Settings(
              dialer.share(), "https".equalsIgnoreCase(named.getScheme()) ? url.host() : ""),
          request.copy().uri(direct).header("Host", url.host() + port));
    }

    private CompletableFuture<HttpResponse<T>> attempt(
        Settings settings, HttpRequest.Builder next) {
      if (result.isDone()) {
        return new CompletableFuture<>();
      }
      CompletableFuture<HttpResponse<T>> sent = sendAsync(settings, next.build(), body);
      var _ =
          result.whenComplete((response, failure) -> {
            if (failure != null) {
              sent.cancel(true);
            }
          });
      return sent;
    }
  }
}
