package io.ringdaemon.web.http;

import static io.ringdaemon.web.http.PlainHttp.get;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.metrics.Metrics;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** gzip, conditions, errors below the routes, and answers that nobody takes; by real sockets. */
@Tag("slow")
@Timeout(120)
final class HttpLimitsTest {
  private static final String LONG = "0123456789abcdef".repeat(1 << 10);

  /** More than the kernel takes from a server whose client doesn't read. */
  private static final Response HUGE = Response.text(200, LONG.repeat(1024));

  private static final int HUGE_LENGTH = LONG.length() * 1024;

  private static final int BODY = 1_000_000;

  private final Queue<Body.Bytes> held = new ConcurrentLinkedQueue<>();
  private final Metrics metrics = Metrics.noop();
  private final Router router =
      PlainHttp.router(metrics)
          .get("/short", request -> Response.text(200, "short").now())
          .get("/long", request -> Response.text(200, LONG).with("ETag", "\"one\"").now())
          .get("/huge", request -> HUGE.now())
          .post("/size", request -> Response.text(200, "" + request.body().length()).now())
          .post("/late", request -> late(request.body()))
          .get("/other", request -> Response.text(200, LONG.repeat(1024)).now())
          .get(
              "/events",
              request ->
                  Response.events(
                          sink -> {
                            sink.send(new EventStream.Event("", "ring", LONG));
                            return () -> {};
                          })
                      .now());
  private HttpServer server;
  private InetSocketAddress address;

  private CompletionStage<Response> late(Body.Bytes body) {
    held.add(body);
    return new CompletableFuture<>();
  }

  private void start(HttpLimits limits) {
    server = PlainHttp.server(router, metrics, limits);
    address = server.start("127.0.0.1", 0).toCompletableFuture().join();
  }

  @AfterEach
  void stop() throws Exception {
    server.stop().toCompletableFuture().get(10, TimeUnit.SECONDS);
  }

  private Socket send(String request) throws IOException {
    return PlainHttp.send(address, request);
  }

  private byte[] talk(String text) throws IOException {
    try (Socket socket = send(text)) {
      return socket.getInputStream().readAllBytes();
    }
  }

  private static String head(byte[] answer) {
    String text = new String(answer, StandardCharsets.ISO_8859_1);
    return text.substring(0, text.indexOf("\r\n\r\n") + 4);
  }

  private static final String GZIP = "Accept-Encoding: gzip\r\n";
  private static final String LAST = "Connection: close\r\n";

  @Test
  void longAnswersArePackedForWhoeverTakesThat() throws Exception {
    start(HttpLimits.DEFAULTS);
    byte[] packed = talk(get("/long", GZIP, LAST));
    int body = head(packed).length();
    InputStream inner =
        new GZIPInputStream(new ByteArrayInputStream(packed, body, packed.length - body));

    assertThat(head(packed))
        .containsIgnoringCase("content-encoding: gzip\r\n")
        .containsIgnoringCase("vary: Accept, Accept-Encoding\r\n")
        .containsIgnoringCase("content-length: " + (packed.length - body) + "\r\n");
    assertThat(packed.length).isLessThan(LONG.length() / 10);
    assertThat(new String(inner.readAllBytes(), StandardCharsets.UTF_8)).isEqualTo(LONG);
    assertThat(talk(get("/long", LAST)).length).isGreaterThan(LONG.length());
  }

  @Test
  void shortAnswersAndStreamsAreNotPacked() throws Exception {
    start(HttpLimits.DEFAULTS);

    assertThat(head(talk(get("/short", GZIP, LAST)))).doesNotContainIgnoringCase("encoding: gzip");
    try (Socket socket = send(get("/events", GZIP))) {
      byte[] begun = socket.getInputStream().readNBytes(2000);
      assertThat(head(begun)).doesNotContainIgnoringCase("gzip");
      assertThat(new String(begun, StandardCharsets.UTF_8)).contains("data: 0123456789");
    }
  }

  @Test
  void packedAnswersOfPipelinedRequestsKeepTheirOrder() throws Exception {
    start(HttpLimits.DEFAULTS);
    String all =
        new String(
            talk(get("/short") + get("/long", GZIP) + get("/short", GZIP, LAST)),
            StandardCharsets.ISO_8859_1);

    assertThat(all.split("HTTP/1.1 200 OK", -1)).hasSize(4);
    assertThat(all).containsOnlyOnce("gzip").endsWith("\r\n\r\nshort");
  }

  @Test
  void whoHasItAlreadyGetsNoBody() throws Exception {
    start(HttpLimits.DEFAULTS);
    String answer =
        new String(
            talk(get("/long", GZIP, "If-None-Match: \"one\"\r\n", LAST)), StandardCharsets.UTF_8);

    assertThat(answer).startsWith("HTTP/1.1 304 ").endsWith("\r\n\r\n").contains("\"one\"");
    assertThat(answer).doesNotContainIgnoringCase("content-length");
  }

  @Test
  void errorsBelowTheRoutesAreProblemsToo() throws Exception {
    start(HttpLimits.DEFAULTS);

    assertThat(new String(talk("GET / HTTP/1.1\r\n\r\n"), StandardCharsets.UTF_8))
        .startsWith("HTTP/1.1 400 ")
        .containsIgnoringCase("content-type: application/problem+json\r\n")
        .endsWith(
            "{\"type\":\"about:blank\",\"title\":\"Bad Request\",\"status\":400,"
                + "\"detail\":\"A request must have exactly one Host header.\"}\n");
  }

  @Test
  void whileSlowReadersHoldTooMuchLongAnswersAreRefusedAndShortOnesAreNot() throws Exception {
    start(PlainHttp.unsent(1 << 20));
    try (Socket slow = send(get("/huge", LAST))) {
      slow.getInputStream().readNBytes(10);

      String refused = new String(talk(get("/other", LAST)), StandardCharsets.UTF_8);
      assertThat(refused).startsWith("HTTP/1.1 503 ").containsIgnoringCase("retry-after: 5\r\n");
      assertThat(new String(talk(get("/short", LAST)), StandardCharsets.UTF_8)).endsWith("short");
      assertThat(talk(get("/huge", LAST)).length) // the same text takes no more memory
          .isGreaterThan(HUGE_LENGTH);
      // The server frees the memory before it ends the connection.
      assertThat(slow.getInputStream().readAllBytes().length).isGreaterThan(HUGE_LENGTH);
    }
    assertThat(talk(get("/other", LAST)).length).isGreaterThan(HUGE_LENGTH);
  }

  @Test
  void manyLargeRequestsAtOnceLeaveExactlyTheRoomThatWasThereBefore() throws Exception {
    start(HttpLimits.DEFAULTS);
    ExecutorService clients = Executors.newFixedThreadPool(8);
    for (int i = 0; i < 80; i++) {
      int sent = i % 3 == 0 ? BODY / 2 : BODY; // some clients leave too early
      clients.execute(() -> post("/size", sent).ifPresent(HttpLimitsTest::readAndClose));
    }
    clients.shutdown();
    assertThat(clients.awaitTermination(100, TimeUnit.SECONDS)).isTrue();

    List<Socket> waiting = new ArrayList<>();
    for (int i = 1; i <= 8; i++) { // 16 MiB, and each counts twice
      waiting.add(post("/late", BODY).orElseThrow());
      while (held.size() < i) {
        assertThat(new String(talk(get("/short", LAST)), StandardCharsets.UTF_8)).endsWith("short");
      }
    }
    assertThat(PlainHttp.refusal(address, postHead("/late") + "x".repeat(BODY)))
        .isEqualTo("HTTP/1.1 503");
    for (Socket socket : waiting) {
      socket.close();
    }
  }

  /**
   * Announces {@link #BODY} bytes, of which {@code sent} bytes are sent; empty: the server has
   * closed.
   */
  private Optional<Socket> post(String path, int sent) {
    try {
      Socket socket = send(postHead(path));
      socket.getOutputStream().write(new byte[sent]);
      if (sent < BODY) {
        socket.close();
      }
      return Optional.of(socket);
    } catch (IOException refused) {
      return Optional.empty();
    }
  }

  private static String postHead(String path) {
    return "POST " + path + " HTTP/1.1\r\nHost: a\r\nContent-Length: " + BODY + "\r\n\r\n";
  }

  private static void readAndClose(Socket socket) {
    try (socket) {
      socket.getInputStream().read();
    } catch (IOException closed) {
      // an answer too
    }
  }

  @Test
  void streamsEndWhenThoseWhoMayLookHaveChanged() throws Exception {
    start(HttpLimits.DEFAULTS);
    try (Socket socket = send(get("/events"))) {
      socket.getInputStream().readNBytes(2000);
      server.closeStreams();

      assertThat(new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
          .endsWith("0\r\n\r\n");
    }
  }
}
