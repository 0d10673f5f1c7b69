package io.ringdaemon.web.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.web.http.EventStream.EncodedEvent;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Event streams over real sockets. */
@Tag("slow")
@Timeout(120)
final class EventStreamTest {
  private static final Duration OFTEN = Duration.ofMillis(200);

  /** A heartbeat drops a client that pauses, so only tests of heartbeats have any. */
  private static final Duration NEVER = Duration.ofHours(1);

  private final Metrics metrics = Metrics.noop();
  private final CompletableFuture<EventStream.Sink> opened = new CompletableFuture<>();
  private final CompletableFuture<String> closed = new CompletableFuture<>();
  private final EventStream stream =
      sink -> {
        opened.complete(sink);
        return () -> closed.complete("closed");
      };
  private HttpServer server;
  private InetSocketAddress address;

  private void start(Duration heartbeat) {
    server =
        PlainHttp.server(
            PlainHttp.router(metrics).get("/events", request -> Response.events(stream).now()),
            metrics,
            PlainHttp.streams(1, heartbeat));
    address = server.start("127.0.0.1", 0).toCompletableFuture().join();
  }

  @AfterEach
  void stop() throws Exception {
    server.stop().toCompletableFuture().get(10, TimeUnit.SECONDS);
  }

  private Socket ask(String version) throws IOException {
    return PlainHttp.send(address, "GET /events " + version + "\r\nHost: a\r\n\r\n");
  }

  private static BufferedReader reader(Socket socket) throws IOException {
    return new BufferedReader(
        new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8));
  }

  private static String until(BufferedReader in, String end) throws IOException {
    StringBuilder read = new StringBuilder();
    for (String line = in.readLine(); line != null; line = in.readLine()) {
      read.append(line).append('\n');
      if (line.equals(end)) {
        return read.toString();
      }
    }
    throw new AssertionError("ended without " + end + ": " + read);
  }

  @Test
  void anEventIsReadAsItIsSentAndCommentsKeepTheConnectionAlive() throws Exception {
    start(OFTEN);
    try (Socket socket = ask("HTTP/1.1")) {
      BufferedReader in = reader(socket);

      opened.join().send(new EventStream.Event("7-a\nx", "leader", "one\ntwo"));

      assertThat(until(in, "data: two"))
          .startsWith("HTTP/1.1 200 OK\n")
          .containsIgnoringCase("content-type: text/event-stream\n")
          .containsIgnoringCase("transfer-encoding: chunked\n")
          .contains("id: 7-a x\nevent: leader\ndata: one\ndata: two\n");
      until(in, ":");
    }
  }

  @Test
  void aClientOfHttp10ReadsItWithoutChunks() throws Exception {
    start(NEVER);
    try (Socket socket = ask("HTTP/1.0")) {
      opened.join().send(new EventStream.Event("1", "leader", "x"));

      assertThat(until(reader(socket), "data: x"))
          .doesNotContainIgnoringCase("transfer-encoding")
          .contains("\n\nid: 1\nevent: leader\ndata: x\n");
    }
  }

  @Test
  void aClientThatGoesEndsTheStream() throws Exception {
    start(NEVER);
    Socket socket = ask("HTTP/1.1");
    opened.join();

    socket.close();

    assertThat(closed.get(60, TimeUnit.SECONDS)).isEqualTo("closed");
    opened.join().send(new EventStream.Event("1", "leader", "nobody reads this"));
  }

  @Test
  void oneTooManyIsRefusedUntilAnotherGoes() throws Exception {
    start(NEVER);
    try (Socket first = ask("HTTP/1.1")) {
      until(reader(first), "");
      try (Socket second = ask("HTTP/1.1")) {
        assertThat(reader(second).readLine()).isEqualTo("HTTP/1.1 503 Service Unavailable");
      }
    }
    closed.get(60, TimeUnit.SECONDS);
    try (Socket third = ask("HTTP/1.1")) {
      assertThat(reader(third).readLine()).isEqualTo("HTTP/1.1 200 OK");
    }
  }

  @Test
  void aClientThatDoesNotReadIsDroppedAndCounted() throws Exception {
    start(NEVER);
    try (Socket socket = ask("HTTP/1.1")) {
      EventStream.Sink sink = opened.join();
      String large = "x".repeat(64 << 10);

      for (int i = 0; i < 10_000 && !closed.isDone(); i++) {
        sink.send(new EventStream.Event("" + i, "leader", large));
        TimeUnit.MICROSECONDS.sleep(200);
      }

      assertThat(closed.get(60, TimeUnit.SECONDS)).isEqualTo("closed");
      assertThat(metrics.counter("ring_daemon_http_dropped_streams_total", "").sum()).isEqualTo(1);
      assertThat(socket.isConnected()).isTrue();
    }
  }

  @Test
  void aClientThatReadsSlowlyGetsTheLatestState() throws Exception {
    start(NEVER);
    try (Socket socket = ask("HTTP/1.0")) {
      EventStream.Sink sink = opened.join();
      String large = "x".repeat(1 << 20);
      AtomicInteger encoded = new AtomicInteger();
      for (int i = 0; i < 100; i++) {
        String id = "" + i;
        sink.sendLatest(() -> {
          encoded.incrementAndGet();
          return Optional.of(EncodedEvent.of(new EventStream.Event(id, "ring", large)));
        });
      }

      assertThat(until(reader(socket), "id: 99")).contains("id: 0\nevent: ring\ndata: xxx");
      assertThat(encoded.get()).isLessThan(50);
      assertThat(closed.isDone()).isFalse();
    }
  }

  @Test
  void aClientThatReadsNothingForAHeartbeatIsDropped() throws Exception {
    start(OFTEN);
    try (Socket socket = ask("HTTP/1.0")) {
      String large = "x".repeat(20 << 20);
      opened
          .join()
          .sendLatest(
              () -> Optional.of(EncodedEvent.of(new EventStream.Event("1", "ring", large))));

      assertThat(closed.get(60, TimeUnit.SECONDS)).isEqualTo("closed");
      assertThat(metrics.counter("ring_daemon_http_dropped_streams_total", "").sum()).isEqualTo(1);
      assertThat(socket.isConnected()).isTrue();
    }
  }

  @Test
  void aServerThatStopsTellsThatThisWasAll() throws Exception {
    start(NEVER);
    try (Socket socket = ask("HTTP/1.1")) {
      opened.join();

      server.stop();

      assertThat(until(reader(socket), "0")).endsWith("\n0\n");
      assertThat(closed.get(60, TimeUnit.SECONDS)).isEqualTo("closed");
    }
  }
}
