package io.ringdaemon.web.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.metrics.Metrics;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/** HTTP without credentials and TLS, for tests. */
public final class PlainHttp {
  private static final HttpLimits USUAL = HttpLimits.DEFAULTS;

  public static final Timers TIMERS =
      new Timers() {
        @Override
        public long nanoTime() {
          return System.nanoTime();
        }

        @Override
        public Executor after(Duration delay) {
          return CompletableFuture.delayedExecutor(delay.toNanos(), TimeUnit.NANOSECONDS);
        }
      };

  private PlainHttp() {}

  public static Gate gate(Metrics metrics) {
    return new Gate(() -> Accounts.NOT_NEEDED, Optional.empty(), metrics, TIMERS);
  }

  /** A request for {@code target}, a path with or without a query, from the address remote. */
  public static Request request(
      String method, String target, Map<String, String> headers, String body, String remote) {
    return Request.of(
        method,
        target,
        headers,
        new Caller(remote, List.of(), false, ClientSocket.UNKNOWN, Identity.UNKNOWN),
        () -> CompletableFuture.completedStage(Body.Bytes.of(body)));
  }

  /** Errors as one line of plain text. */
  static final ErrorPage ERRORS =
      (request, problem) ->
          Response.text(problem.status(), problem.detail() + "\n").with(problem.headers());

  /** Opens a connection and sends a request. */
  static Socket send(InetSocketAddress server, String request) throws IOException {
    Socket socket = new Socket(server.getAddress(), server.getPort());
    socket.setSoTimeout(60_000);
    socket.getOutputStream().write(request.getBytes(StandardCharsets.ISO_8859_1));
    return socket;
  }

  /**
   * Sends a request that the server refuses before its end, and returns the response up to its
   * status. The server reads on for a second after a refusal; only a slower client may be cut off.
   */
  static String refusal(InetSocketAddress server, String request) throws IOException {
    byte[] bytes = request.getBytes(StandardCharsets.ISO_8859_1);
    try (Socket socket = send(server, "")) {
      long began = System.nanoTime();
      try {
        socket.getOutputStream().write(bytes);
      } catch (SocketException cutOff) {
        assertThat(Duration.ofNanos(System.nanoTime() - began))
            .as("time until %s", cutOff)
            .isGreaterThanOrEqualTo(Duration.ofSeconds(1));
      }
      return new String(socket.getInputStream().readNBytes(12), StandardCharsets.ISO_8859_1);
    }
  }

  /** A request with these headers, each with its line end. */
  static String get(String path, String... headers) {
    return "GET " + path + " HTTP/1.1\r\nHost: a\r\n" + String.join("", headers) + "\r\n";
  }

  static Router router(Metrics metrics) {
    return new Router(CsrfGuard.anyHost(), gate(metrics), ERRORS, metrics, TIMERS);
  }

  public static HttpServer server(HttpHandler handler, Metrics metrics) {
    return server(handler, metrics, USUAL);
  }

  static HttpServer server(HttpHandler handler, Metrics metrics, HttpLimits limits) {
    return new HttpServer(handler, metrics, limits, Optional::empty);
  }

  static HttpLimits requestTimeout(Duration timeout) {
    return limits(USUAL.connections(), USUAL.unsent(), timeout, USUAL.streams(), USUAL.heartbeat());
  }

  static HttpLimits connections(int most) {
    return limits(most, USUAL.unsent(), USUAL.requestTimeout(), USUAL.streams(), USUAL.heartbeat());
  }

  static HttpLimits unsent(long most) {
    return limits(
        USUAL.connections(), most, USUAL.requestTimeout(), USUAL.streams(), USUAL.heartbeat());
  }

  static HttpLimits streams(int most, Duration heartbeat) {
    return limits(USUAL.connections(), USUAL.unsent(), USUAL.requestTimeout(), most, heartbeat);
  }

  private static HttpLimits limits(
      int connections, long unsent, Duration requestTimeout, int streams, Duration heartbeat) {
    return new HttpLimits(
        USUAL.line(),
        USUAL.headers(),
        USUAL.headerCount(),
        USUAL.body(),
        USUAL.requests(),
        unsent,
        connections,
        USUAL.handshake(),
        requestTimeout,
        USUAL.writeTimeout(),
        USUAL.grace(),
        streams,
        heartbeat);
  }
}
