package io.ringdaemon.store.consul;

import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.ringdaemon.client.internal.HostDialer;
import io.ringdaemon.daemon.process.NamedTls;
import io.ringdaemon.store.Tls;
import io.ringdaemon.text.PercentEncoding;
import java.io.IOException;
import java.net.MalformedURLException;
import java.net.URI;
import java.net.URL;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublisher;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodySubscriber;
import java.net.http.HttpResponse.BodySubscribers;
import java.nio.ByteBuffer;
import java.nio.channels.UnresolvedAddressException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Flow;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import org.jspecify.annotations.Nullable;

/**
 * Sends requests to Consul. A stage fails with a {@link io.ringdaemon.store.StoreException} if
 * there is no answer, its status is neither 200 nor 404, or ACLs have hidden a part of it.
 * Cancelling it ends the request.
 *
 * <p><b>Threading:</b> any thread; stages complete on threads of the client. <b>Bounds:</b> every
 * request has a deadline, every answer a maximum length.
 */
final class ConsulHttp implements AutoCloseable {
  private static final Pattern LISTING = Pattern.compile("([^?]*)\\?(?:keys|recurse)");
  private static final Pattern NAME = Pattern.compile("(?i)[\\d.-]*[a-z][a-z\\d.-]*");
  private static final int MAX_ANSWER = 16 << 20;

  /**
   * Consul's answer. {@code mayHideKeys}: Consul tells only clients with a token that it has
   * filtered results.
   */
  record ConsulResponse(int status, long index, String body, boolean mayHideKeys) {
    boolean found() {
      return status == 200;
    }

    /** Whether the body is {@code true}. */
    boolean isTrue() {
      return body.contains("true");
    }
  }

  private final ConsulConfig config;
  private HttpClient client; // guarded by this
  private volatile String token;
  private final AtomicReference<String> host = new AtomicReference<>("");
  private final Map<Object, CompletableFuture<?>> pending = new ConcurrentHashMap<>();

  /** Fails with {@link IllegalArgumentException} on bad certificates. */
  ConsulHttp(ConsulConfig config) {
    this.config = config;
    this.client = newClient(config);
    this.token = config.token();
    moveOn("");
  }

  private static HttpClient newClient(ConsulConfig config) {
    HttpClient.Builder builder =
        HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .connectTimeout(config.requestTimeout());
    config.tls().ifPresent(tls -> configureTls(builder, tls, tlsName(config)));
    return builder.build();
  }

  /** A replaced client finishes its requests, and then closes its connections. */
  void renewCredentials(String next) {
    if (config.tls().isPresent()) {
      replaceClient(newClient(config));
    }
    token = next;
  }

  private synchronized void replaceClient(HttpClient next) {
    client.shutdown();
    client = next;
  }

  /** Synchronized, so that the client isn't shut down before it has the request. Doesn't block. */
  private synchronized CompletableFuture<HttpResponse<byte[]>> sendAsync(HttpRequest request) {
    return client.sendAsync(request, _ -> new Bounded());
  }

  /**
   * Chooses where requests go after those to {@code failed} have failed: the next of the name and
   * its addresses. Java's client would only ever try the first address. Blocks.
   *
   * <p>Java looks for {@code tls_server_name} in the certificate only if the host is an address. It
   * also refuses a name with an underscore.
   */
  private void moveOn(String failed) {
    boolean needsAddress =
        config.tls().filter(tls -> !tls.serverName().isEmpty()).isPresent()
            || config.host().contains("_");
    List<String> addresses = addresses();
    List<String> targets = new ArrayList<>();
    if (!needsAddress || addresses.isEmpty()) { // without an address, requests will report that
      targets.add(config.host());
    }
    if (needsAddress || addresses.size() > 1) {
      targets.addAll(addresses);
    }
    host.compareAndSet(failed, targets.get((targets.indexOf(failed) + 1) % targets.size()));
  }

  /** Sorted, because a server of DNS may change their order each time. Blocks. */
  private List<String> addresses() {
    try {
      URL given = URI.create("https://" + config.host()).toURL();
      String port = given.getPort() < 0 ? "" : ":" + given.getPort();
      return HostDialer.addresses(given.getHost()).stream()
          .map(it -> HostDialer.inUrl(it) + port)
          .sorted()
          .toList();
    } catch (MalformedURLException noHost) {
      return List.of();
    }
  }

  /** The host's name, unless it has none that a certificate can have. */
  private static Optional<String> tlsName(ConsulConfig config) {
    return Optional.of(config.host().replaceFirst(":\\d+$", ""))
        .filter(name -> NAME.matcher(name).matches());
  }

  private static void configureTls(HttpClient.Builder builder, Tls tls, Optional<String> name) {
    SslContextBuilder context = SslContextBuilder.forClient().sslProvider(SslProvider.JDK);
    SSLContext configured = ((JdkSslContext) tls.context(context, "Consul")).context();
    builder.sslContext(configured);
    SSLParameters parameters = new SSLParameters();
    parameters.setProtocols(tls.protocols().toArray(String[]::new));
    if (!tls.serverName().isEmpty()) { // looked for in the certificate before the host's name
      parameters.setServerNames(NamedTls.serverNames(tls.serverName()));
    } else if (name.isPresent()) {
      parameters.setServerNames(NamedTls.serverNames(name.get()));
      builder.sslContext(NamedTls.of(configured, name.get()));
    }
    builder.sslParameters(parameters);
  }

  ConsulConfig config() {
    return config;
  }

  /** The URL path of a key. Slashes aren't escaped. */
  static String keyPath(String key) {
    return "/v1/kv/" + PercentEncoding.encode(key).replace("%2F", "/");
  }

  CompletableFuture<ConsulResponse> get(String path) {
    return send("GET", path, BodyPublishers.noBody(), config.requestTimeout());
  }

  /** A read that Consul may answer only after a change. */
  CompletableFuture<ConsulResponse> await(String path) {
    return send("GET", path, BodyPublishers.noBody(), config.watchTimeout());
  }

  CompletableFuture<ConsulResponse> put(String path, byte[] body) {
    return send("PUT", path, BodyPublishers.ofByteArray(body), config.requestTimeout());
  }

  CompletableFuture<ConsulResponse> delete(String path) {
    return send("DELETE", path, BodyPublishers.noBody(), config.requestTimeout());
  }

  private CompletableFuture<ConsulResponse> send(
      String method, String path, BodyPublisher body, Duration limit) {
    String target = Objects.requireNonNull(host.get());
    if (target.contains("_")) {
      var _ = CompletableFuture.runAsync(() -> moveOn(target));
      return CompletableFuture.failedFuture(
          ConsulFailure.of(config, new UnresolvedAddressException(), limit));
    }
    String scheme = config.tls().isPresent() ? "https://" : "http://";
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create(scheme + target + path)).method(method, body);
    if (!token.isEmpty()) {
      request.header("X-Consul-Token", token);
    }
    CompletableFuture<HttpResponse<byte[]>> sent = sendAsync(request.build());
    Object id = new Object();
    pending.put(id, sent);
    // HttpRequest.timeout doesn't cover the body.
    CompletableFuture<ConsulResponse> answer =
        sent.copy()
            .orTimeout(limit.toMillis(), TimeUnit.MILLISECONDS)
            .handle((response, failure) -> read(path, response, failure, limit))
            .thenCompose(Function.identity());
    var _ =
        answer.whenComplete((done, failure) -> {
          pending.remove(id);
          if (failure != null) {
            sent.cancel(true);
          }
          // A proxy that needs the name may answer 404 at an address, but without an index.
          if (failure == null
              ? !done.found() && done.index() == 0
              : !(failure instanceof CancellationException)) {
            var unusedLookup = CompletableFuture.runAsync(() -> moveOn(target));
          }
        });
    return answer;
  }

  @SuppressWarnings("NullAway") // one of the two isn't null
  private CompletionStage<ConsulResponse> read(
      String path, HttpResponse<byte[]> response, Throwable failure, Duration limit) {
    if (failure != null) {
      return CompletableFuture.failedFuture(ConsulFailure.of(config, failure, limit));
    }
    int status = response.statusCode();
    String body = new String(response.body(), StandardCharsets.UTF_8);
    if (status != 200 && status != 404) {
      return CompletableFuture.failedFuture(ConsulFailure.of(config, status, body.strip()));
    }
    long index = response.headers().firstValue("X-Consul-Index").map(ConsulHttp::index).orElse(0L);
    if (response.headers().allValues("X-Consul-Results-Filtered-By-ACLs").contains("true")) {
      return CompletableFuture.failedFuture(ConsulFailure.filtered(config));
    }
    boolean mayHideKeys =
        token.isEmpty()
            && response.headers().allValues("X-Consul-Default-Acl-Policy").contains("deny");
    var answer = new ConsulResponse(status, index, body, mayHideKeys);
    Matcher listing = LISTING.matcher(path);
    // A read of one key is refused instead of filtered.
    return mayHideKeys && !answer.found() && listing.lookingAt()
        ? get(listing.group(1) + "-").thenApply(allowed -> answer)
        : CompletableFuture.completedFuture(answer);
  }

  private static long index(String text) {
    try {
      return Math.max(1, Long.parseLong(text)); // 0 would mean: don't wait
    } catch (NumberFormatException nonsense) {
      return 0;
    }
  }

  @Override
  public void close() {
    synchronized (this) {
      client.shutdown(); // HttpClient.close would block
    }
    pending.values().forEach(sent -> sent.cancel(true));
  }

  /** Collects an answer. Fails if it is too long. */
  private static final class Bounded implements BodySubscriber<byte[]> {
    private final BodySubscriber<byte[]> delegate = BodySubscribers.ofByteArray();
    private Flow.@Nullable Subscription source;
    private long length;

    @Override
    public void onSubscribe(Flow.Subscription subscription) {
      source = subscription;
      delegate.onSubscribe(subscription);
    }

    @Override
    public void onNext(List<ByteBuffer> parts) {
      length += parts.stream().mapToLong(ByteBuffer::remaining).sum();
      if (length > MAX_ANSWER && source != null) {
        source.cancel();
        delegate.onError(new IOException("an answer of more than %d bytes".formatted(MAX_ANSWER)));
      } else {
        delegate.onNext(parts);
      }
    }

    @Override
    public void onError(Throwable failure) {
      delegate.onError(failure);
    }

    @Override
    public void onComplete() {
      delegate.onComplete();
    }

    @Override
    public CompletionStage<byte[]> getBody() {
      return delegate.getBody();
    }
  }
}
