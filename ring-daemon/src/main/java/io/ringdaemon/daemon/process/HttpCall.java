package io.ringdaemon.daemon.process;

import io.ringdaemon.text.Failures;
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
import java.security.cert.CertificateException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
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
  private static final HttpClient DIRECT =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  private static final EnvironmentProxy PROXY = new EnvironmentProxy(System.getenv());

  /** Created with the first request that needs a proxy, because each client has a thread. */
  private static final class Proxied {
    private static final HttpClient CLIENT =
        HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).proxy(PROXY).build();
  }

  /**
   * How it ended.
   *
   * @param failure what went wrong; empty if it succeeded
   * @param timedOut there was no complete response in time
   * @param retryAfter the pause that the server has asked for; zero if it hasn't
   */
  public record Outcome(String failure, boolean timedOut, Duration retryAfter) {}

  private HttpCall() {}

  /** Sends a request. Never fails; cancelling the result closes the connection. */
  public static CompletableFuture<Outcome> send(HttpRequest request, Duration limit) {
    AtomicReference<CompletableFuture<?>> running = new AtomicReference<>();
    CompletableFuture<HttpResponse<Void>> response =
        attempt(DIRECT, request, running)
            .exceptionallyComposeAsync(refused -> elsewhere(request, running, refused));
    return outcome(response, running, limit, "");
  }

  /** The same through the proxy that the environment names for this request, if there is one. */
  public static CompletableFuture<Outcome> sendOutward(HttpRequest request, Duration limit) {
    Optional<EnvironmentProxy.Server> proxy;
    try {
      proxy = PROXY.of(request.uri());
    } catch (IllegalArgumentException unusable) {
      return CompletableFuture.completedFuture(
          new Outcome(Failures.message(unusable), false, Duration.ZERO));
    }
    if (proxy.isEmpty()) {
      return send(request, limit);
    }
    HttpRequest.Builder signed = HttpRequest.newBuilder(request, (name, value) -> true);
    proxy.get().authorization().ifPresent(value -> signed.header("Proxy-Authorization", value));
    AtomicReference<CompletableFuture<?>> running = new AtomicReference<>();
    return outcome(
        attempt(Proxied.CLIENT, signed.build(), running),
        running,
        limit,
        "through the proxy %s:%d: ".formatted(proxy.get().host(), proxy.get().port()));
  }

  /** {@code route} begins the text of a failure. */
  private static CompletableFuture<Outcome> outcome(
      CompletableFuture<HttpResponse<Void>> response,
      AtomicReference<CompletableFuture<?>> running,
      Duration limit,
      String route) {
    CompletableFuture<Outcome> outcome =
        response
            .copy()
            .orTimeout(limit.toNanos(), TimeUnit.NANOSECONDS) // the body too, if it never ends
            .handle(
                (got, thrown) -> {
                  if (thrown == null) {
                    return new Outcome(
                        got.statusCode() / 100 == 2 ? "" : route + "status " + got.statusCode(),
                        false,
                        retryAfter(
                            got.headers().firstValue("Retry-After").orElse(""),
                            Clock.systemUTC().instant()));
                  }
                  Throwable cause = thrown.getCause() == null ? thrown : thrown.getCause();
                  return new Outcome(
                      route + describe(cause, limit),
                      cause instanceof TimeoutException,
                      Duration.ZERO);
                });
    var unused =
        outcome.whenComplete(
            (ended, cancelled) -> {
              response.cancel(true);
              Objects.requireNonNull(running.get()).cancel(true);
            });
    return outcome;
  }

  /** The header has seconds or a date (RFC 9110, 10.2.3). Zero if it is missing or malformed. */
  static Duration retryAfter(String header, Instant now) {
    if (header.matches("\\d{1,9}")) {
      return Duration.ofSeconds(Long.parseLong(header));
    }
    try {
      Instant date = DateTimeFormatter.RFC_1123_DATE_TIME.parse(header, Instant::from);
      return date.isAfter(now) ? Duration.between(now, date) : Duration.ZERO;
    } catch (DateTimeParseException malformed) {
      return Duration.ZERO;
    }
  }

  private static CompletableFuture<HttpResponse<Void>> attempt(
      HttpClient client, HttpRequest request, AtomicReference<CompletableFuture<?>> running) {
    CompletableFuture<HttpResponse<Void>> sent =
        client.sendAsync(request, HttpResponse.BodyHandlers.discarding());
    running.set(sent);
    return sent.copy();
  }

  /**
   * Tries the further addresses of a host that refused the connection, because the JDK only tries
   * the first. Not with https, where the certificate would be compared with the address.
   */
  private static CompletableFuture<HttpResponse<Void>> elsewhere(
      HttpRequest request, AtomicReference<CompletableFuture<?>> running, Throwable refused) {
    CompletableFuture<HttpResponse<Void>> response = CompletableFuture.failedFuture(refused);
    if ("http".equalsIgnoreCase(request.uri().getScheme())) {
      for (InetAddress address : addresses(request.uri().getHost()).stream().skip(1).toList()) {
        response =
            response.exceptionallyCompose(
                failure ->
                    Failures.hasCause(failure, ConnectException.class)
                        ? attempt(DIRECT, at(address, request), running)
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

  /** The same request for the same host, at {@code address}. */
  private static HttpRequest at(InetAddress address, HttpRequest request) {
    URI uri = request.uri();
    return HttpRequest.newBuilder(request, (name, value) -> true)
        .uri(at(address, uri.getPort(), uri))
        .header("Host", uri.getRawAuthority())
        .build();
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
    // The system's words are lost only if the JDK may retry, which Main turns off.
    String message = "connection refused";
    for (Throwable cause = thrown; cause != null; cause = cause.getCause()) {
      message = Objects.requireNonNullElse(cause.getMessage(), message);
    }
    return message;
  }
}
