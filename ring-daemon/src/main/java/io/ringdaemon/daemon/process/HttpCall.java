package io.ringdaemon.daemon.process;

import io.ringdaemon.text.Failures;
import java.io.ByteArrayOutputStream;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.nio.channels.UnresolvedAddressException;
import java.nio.charset.StandardCharsets;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Sends a request of a hook or a health check. Only a status of 200 to 299 is a success. */
public final class HttpCall {
  private static final int MAX_BODY = 8 << 10;

  private static final HttpDialer DIRECT = new HttpDialer(HttpClient::newBuilder);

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
   * @param status of the response; 0 without one
   * @param timedOut there was no complete response in time
   * @param retryAfter the response's header; empty without one. See {@link RetryAfter}
   * @param body the first 8 KiB of the response. It may have secrets and control characters
   */
  public record Ended(
      String failure, int status, boolean timedOut, String retryAfter, String body) {
    public static Ended withoutResponse(String failure, boolean timedOut) {
      return new Ended(failure, 0, timedOut, "", "");
    }
  }

  private HttpCall() {}

  /** Sends a GET. Never fails; cancelling the result closes the connection. */
  public static CompletableFuture<Ended> get(HttpUrl url, Duration limit) {
    return send(url, HttpRequest.newBuilder(), limit);
  }

  /** The same for a POST, through the proxy that the environment names for this URL, if any. */
  public static CompletableFuture<Ended> post(
      HttpUrl url, Map<String, String> headers, String json, Duration limit) {
    HttpRequest.Builder request =
        HttpRequest.newBuilder()
            .header("Content-Type", "application/json")
            .POST(HttpRequest.BodyPublishers.ofString(json));
    headers.forEach(request::header);
    Optional<EnvironmentProxy.Server> proxy;
    try {
      proxy = url.hasUnderscore() ? Optional.empty() : PROXY.of(url.uri());
    } catch (IllegalArgumentException unusable) {
      return CompletableFuture.completedFuture(
          Ended.withoutResponse(Failures.message(unusable), false));
    }
    if (proxy.isEmpty()) {
      return send(url, request, limit);
    }
    proxy.get().authorization().ifPresent(value -> request.header("Proxy-Authorization", value));
    return outcome(
        Proxied.CLIENT.sendAsync(request.uri(url.uri()).build(), head -> startOfBody()),
        limit,
        "through the proxy %s:%d: ".formatted(proxy.get().host(), proxy.get().port()));
  }

  private static CompletableFuture<Ended> send(
      HttpUrl url, HttpRequest.Builder request, Duration limit) {
    return outcome(DIRECT.send(url, request, limit, head -> startOfBody()), limit, "");
  }

  /** {@code route} begins the text of a failure. */
  private static CompletableFuture<Ended> outcome(
      CompletableFuture<HttpResponse<String>> response, Duration limit, String route) {
    CompletableFuture<Ended> outcome =
        response
            .copy()
            .orTimeout(limit.toNanos(), TimeUnit.NANOSECONDS) // the body too, if it never ends
            .handle((got, thrown) -> {
              if (thrown == null) {
                return new Ended(
                    got.statusCode() / 100 == 2 ? "" : route + "status " + got.statusCode(),
                    got.statusCode(),
                    false,
                    got.headers().firstValue("Retry-After").orElse(""),
                    got.body());
              }
              Throwable cause = thrown.getCause() == null ? thrown : thrown.getCause();
              return Ended.withoutResponse(
                  route + describe(cause, limit), cause instanceof TimeoutException);
            });
    var _ = outcome.whenComplete((ended, cancelled) -> response.cancel(true));
    return outcome;
  }

  /** Reads a body to its end, and keeps its start. */
  private static HttpResponse.BodySubscriber<String> startOfBody() {
    ByteArrayOutputStream kept = new ByteArrayOutputStream();
    return HttpResponse.BodySubscribers.mapping(
        HttpResponse.BodySubscribers.ofByteArrayConsumer(part ->
            part.ifPresent(
                bytes -> kept.write(bytes, 0, Math.min(bytes.length, MAX_BODY - kept.size())))),
        ended -> kept.toString(StandardCharsets.UTF_8));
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
