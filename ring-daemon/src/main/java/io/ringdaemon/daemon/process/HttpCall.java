package io.ringdaemon.daemon.process;

import io.ringdaemon.text.Failures;
import java.io.ByteArrayOutputStream;
import java.net.ConnectException;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.UnknownHostException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.nio.channels.UnresolvedAddressException;
import java.nio.charset.StandardCharsets;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;

/** Sends a request of a hook or a health check. Only a status of 200 to 299 is a success. */
public final class HttpCall {
  private static final int MAX_BODY = 8 << 10;

  private static final HttpClient DIRECT =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  private static final EnvironmentProxy PROXY = new EnvironmentProxy(System.getenv());

  /** Created with the first request that needs a proxy, because each client has a thread. */
  private static final class Proxied {
    private static final HttpClient CLIENT =
        HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).proxy(PROXY).build();
  }

  /**
   * How a request has ended.
   *
   * @param failure what went wrong; empty if it succeeded
   * @param timedOut there was no complete response in time
   * @param retryAfter the response's header; empty without one. See {@link RetryAfter}
   * @param body the first 8 KiB of the response. It may have secrets and control characters
   */
  public record Ended(String failure, boolean timedOut, String retryAfter, String body) {}

  private HttpCall() {}

  /** Sends a GET. Never fails; cancelling the result closes the connection. */
  public static CompletableFuture<Ended> get(HttpUrl url, Duration limit) {
    return send(url, HttpRequest.newBuilder(), limit);
  }

  /** The same for a POST, through the proxy that the environment names for this URL, if any. */
  public static CompletableFuture<Ended> post(HttpUrl url, String json, Duration limit) {
    HttpRequest.Builder request =
        HttpRequest.newBuilder()
            .header("Content-Type", "application/json")
            .POST(HttpRequest.BodyPublishers.ofString(json));
    Optional<EnvironmentProxy.Server> proxy;
    try {
      proxy = url.hasUnderscore() ? Optional.empty() : PROXY.of(url.uri());
    } catch (IllegalArgumentException unusable) {
      return CompletableFuture.completedFuture(
          new Ended(Failures.message(unusable), false, "", ""));
    }
    if (proxy.isEmpty()) {
      return send(url, request, limit);
    }
    proxy.get().authorization().ifPresent(value -> request.header("Proxy-Authorization", value));
    AtomicReference<CompletableFuture<?>> running = new AtomicReference<>();
    return outcome(
        attempt(Proxied.CLIENT, request.uri(url.uri()).build(), running),
        running,
        limit,
        "through the proxy %s:%d: ".formatted(proxy.get().host(), proxy.get().port()));
  }

  private static CompletableFuture<Ended> send(
      HttpUrl url, HttpRequest.Builder request, Duration limit) {
    AtomicReference<CompletableFuture<?>> running = new AtomicReference<>();
    // A name with an underscore fails like an unknown one, and then each of its addresses is tried.
    CompletableFuture<HttpResponse<String>> byName =
        url.hasUnderscore()
            ? CompletableFuture.failedFuture(
                new ConnectException().initCause(new UnknownHostException(url.host())))
            : attempt(DIRECT, request.uri(url.uri()).build(), running);
    return outcome(
        byName.exceptionallyComposeAsync(refused -> elsewhere(url, request, running, refused)),
        running,
        limit,
        "");
  }

  /** {@code route} begins the text of a failure. */
  private static CompletableFuture<Ended> outcome(
      CompletableFuture<HttpResponse<String>> response,
      AtomicReference<CompletableFuture<?>> running,
      Duration limit,
      String route) {
    CompletableFuture<Ended> outcome =
        response
            .copy()
            .orTimeout(limit.toNanos(), TimeUnit.NANOSECONDS) // the body too, if it never ends
            .handle(
                (got, thrown) -> {
                  if (thrown == null) {
                    return new Ended(
                        got.statusCode() / 100 == 2 ? "" : route + "status " + got.statusCode(),
                        false,
                        got.headers().firstValue("Retry-After").orElse(""),
                        got.body());
                  }
                  Throwable cause = thrown.getCause() == null ? thrown : thrown.getCause();
                  return new Ended(
                      route + describe(cause, limit), cause instanceof TimeoutException, "", "");
                });
    var unused =
        outcome.whenComplete(
            (ended, cancelled) -> {
              response.cancel(true);
              Optional.ofNullable(running.get()).ifPresent(sent -> sent.cancel(true));
            });
    return outcome;
  }

  private static CompletableFuture<HttpResponse<String>> attempt(
      HttpClient client, HttpRequest request, AtomicReference<CompletableFuture<?>> running) {
    CompletableFuture<HttpResponse<String>> sent = client.sendAsync(request, head -> startOfBody());
    running.set(sent);
    return sent.copy();
  }

  /** Reads a body to its end, and keeps its start. */
  private static HttpResponse.BodySubscriber<String> startOfBody() {
    ByteArrayOutputStream kept = new ByteArrayOutputStream();
    return HttpResponse.BodySubscribers.mapping(
        HttpResponse.BodySubscribers.ofByteArrayConsumer(
            part ->
                part.ifPresent(
                    bytes -> kept.write(bytes, 0, Math.min(bytes.length, MAX_BODY - kept.size())))),
        ended -> kept.toString(StandardCharsets.UTF_8));
  }

  /**
   * Tries the further addresses of a host that refused the connection, because the JDK only tries
   * the first. Not with https, where the certificate would be compared with the address.
   */
  private static CompletableFuture<HttpResponse<String>> elsewhere(
      HttpUrl url,
      HttpRequest.Builder request,
      AtomicReference<CompletableFuture<?>> running,
      Throwable refused) {
    CompletableFuture<HttpResponse<String>> response = CompletableFuture.failedFuture(refused);
    if ("http".equalsIgnoreCase(url.uri().getScheme())) {
      int tried = url.hasUnderscore() ? 0 : 1;
      for (InetAddress address : addresses(url.host()).stream().skip(tried).toList()) {
        HttpRequest next =
            request
                .copy()
                .uri(at(address, url.port(), url.uri()))
                .header("Host", url.uri().getRawAuthority())
                .build();
        response =
            response.exceptionallyCompose(
                failure ->
                    Failures.hasCause(failure, ConnectException.class)
                        ? attempt(DIRECT, next, running)
                        : CompletableFuture.failedFuture(failure));
      }
    }
    return response;
  }

  /** All addresses of {@code host}; none if there is no such host. */
  public static List<InetAddress> addresses(String host) {
    try {
      return List.of(InetAddress.getAllByName(host));
    } catch (UnknownHostException unknown) {
      return List.of();
    }
  }

  /** The path and query of {@code uri} at {@code address}, with http. A negative port is 80. */
  public static URI at(InetAddress address, int port, URI uri) {
    String literal = address.getHostAddress();
    String host = address instanceof Inet6Address ? "[" + literal + "]" : literal;
    String query = uri.getRawQuery() == null ? "" : "?" + uri.getRawQuery();
    return URI.create("http://" + host + (port < 0 ? "" : ":" + port) + uri.getRawPath() + query);
  }

  /** Describes why a connection or a request failed. */
  public static String describe(Throwable cause, Duration limit) {
    if (cause instanceof TimeoutException
        || cause instanceof SocketTimeoutException
        || cause instanceof HttpTimeoutException) {
      return "no answer within %d ms".formatted(limit.toMillis());
    }
    if (Failures.hasCause(cause, UnknownHostException.class)
        || Failures.hasCause(cause, UnresolvedAddressException.class)) {
      return "no such host";
    }
    if (Failures.hasCause(cause, CertificateException.class)) {
      return "its certificate isn't accepted: " + innermostMessage(cause);
    }
    // The system's words, such as "Connection refused" or "No route to host".
    return cause instanceof SocketException
        ? innermostMessage(cause).toLowerCase(Locale.ROOT)
        : Failures.message(cause);
  }

  private static String innermostMessage(Throwable thrown) {
    // A refused connection has no message if the JDK retries it. Main turns such retries off.
    String message = "connection refused";
    for (Throwable cause = thrown; cause != null; cause = cause.getCause()) {
      message = Objects.requireNonNullElse(cause.getMessage(), message);
    }
    return message;
  }
}
