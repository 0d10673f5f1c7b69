package io.ringdaemon.web.http;

import static io.ringdaemon.web.http.EmbeddedServer.received;
import static io.ringdaemon.web.http.EmbeddedServer.send;
import static io.ringdaemon.web.http.PlainHttp.get;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.DefaultChannelId;
import io.netty.channel.embedded.EmbeddedChannel;
import io.ringdaemon.metrics.Metrics;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A connection keeps working for as long as its client does, and gives back all that it holds when
 * the client goes or something fails. Without sockets, in virtual time.
 */
final class HttpConnectionTest {
  private static final int LENGTH = 1 << 20;
  private static final int HEARTBEAT_SECONDS = 10;
  private static final HttpLimits LIMITS =
      PlainHttp.streams(1, Duration.ofSeconds(HEARTBEAT_SECONDS));

  private final List<CompletableFuture<Response>> late = new ArrayList<>();
  private final List<EventStream.Sink> opened = new ArrayList<>();
  private int closed;

  private final Router router =
      PlainHttp.router(Metrics.noop())
          .get("/", request -> Response.text(200, "hello").now())
          .get("/cached", request -> Response.empty(200).with("CACHE-CONTROL", "public").now())
          .get("/page", request -> Response.text(200, "x".repeat(2 << 10)).now())
          .get("/late", request -> later())
          .post("/late", request -> later())
          .on("GET", "/urgent", Access.OPEN, request -> later())
          .get("/long", request -> Response.text(200, "x".repeat(LENGTH)).now())
          .get("/streamed", request -> streamed(LENGTH).now())
          .get("/unfinished", request -> streamed(LENGTH / 2).now())
          .get("/unbegun", request -> Response.streamed(200, "text/plain", out -> fail()).now())
          .get("/events", request -> Response.events(this::open).now())
          .get("/greeting", request -> Response.events(this::greet).now())
          .get("/broken-events", request -> Response.events(sink -> fail()).now());
  private final EmbeddedServer server = new EmbeddedServer(router, LIMITS);

  @AfterEach
  void close() {
    server.close();
  }

  private CompletableFuture<Response> later() {
    late.add(new CompletableFuture<>());
    return late.get(late.size() - 1);
  }

  private Runnable open(EventStream.Sink sink) {
    opened.add(sink);
    return () -> closed++;
  }

  private Runnable greet(EventStream.Sink sink) {
    sink.send(new EventStream.Event("", "ring", "hello"));
    return open(sink);
  }

  private static void close(EmbeddedChannel client) {
    var _ = client.close();
  }

  @SuppressWarnings("TypeParameterUnusedInFormals") // it returns nothing
  private static <T> T fail() {
    throw new IllegalStateException("a bug");
  }

  /** A body of {@link #LENGTH} bytes that fails if it gets to {@code end} before. */
  private static Response streamed(int end) {
    byte[] piece = "x".repeat(1 << 10).getBytes(StandardCharsets.US_ASCII);
    return Response.streamed(
        200,
        "text/plain",
        out -> {
          int[] written = {0};
          return () -> {
            if (written[0] == end && end < LENGTH) {
              fail();
            }
            try {
              out.write(piece);
            } catch (IOException e) {
              throw new UncheckedIOException(e);
            }
            written[0] += piece.length;
            return written[0] < LENGTH;
          };
        });
  }

  /** A client that has sent a request. */
  private EmbeddedChannel ask(String path) {
    EmbeddedChannel client = server.connect();
    send(client, get(path));
    return client;
  }

  /** Stops reading what is sent, or goes on. */
  private static void read(EmbeddedChannel client, boolean reads) {
    client.unsafe().outboundBuffer().setUserDefinedWritability(1, reads);
    client.runPendingTasks();
  }

  private static void pass(EmbeddedChannel client, int seconds) {
    client.advanceTimeBy(seconds, TimeUnit.SECONDS);
    client.runScheduledPendingTasks();
  }

  private void assertNothingIsHeld() {
    assertThat(server.shared.streams).as("places of event streams").hasValue(0);
    assertThat(server.shared.chunkedResponses).as("long responses").hasValue(0);
    assertThat(server.shared.streamedBodies).as("streamed bodies").hasValue(0);
    assertThat(server.shared.unsent).as("bytes of responses").hasValue(0);
    assertThat(server.shared.requestMemory()).as("memory of requests").isZero();
    assertThat(server.shared.waiting).as("connections that wait for a request").isEmpty();
  }

  @Test
  void aClientThatDisconnectsCancelsItsRequest() {
    EmbeddedChannel client = ask("/late");
    assertThat(late.get(0)).isNotDone();

    close(client);

    assertThat(late.get(0)).isCancelled();
    assertNothingIsHeld();
  }

  @Test
  void aHandlerThatReadsABodyIsToldThatItsClientHasGone() {
    List<CompletableFuture<Body.Bytes>> bodies = new ArrayList<>();
    EmbeddedServer reading =
        new EmbeddedServer(
            request -> {
              bodies.add(request.reader().read().toCompletableFuture());
              return new CompletableFuture<>();
            },
            LIMITS);
    EmbeddedChannel client = reading.connect();
    send(client, "POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 9\r\n\r\nabc");
    assertThat(bodies.get(0)).isNotDone();

    close(client);

    assertThat(bodies.get(0))
        .failsWithin(Duration.ZERO)
        .withThrowableThat()
        .isInstanceOf(CancellationException.class);
  }

  @ParameterizedTest
  @ValueSource(strings = {"/", "/late", "/long", "/streamed", "/events"})
  void aClientThatGoesLeavesNothingBehind(String path) {
    EmbeddedChannel before = ask(path);
    close(before);
    EmbeddedChannel slow = server.connect();
    read(slow, false);
    send(slow, get(path));

    close(slow);

    assertNothingIsHeld();
  }

  @ParameterizedTest
  @ValueSource(strings = {"/", "/events", "/nothing"})
  void aClientThatGoesLeavesNoTimer(String path) {
    EmbeddedChannel client = ask(path);

    client.pipeline().fireChannelInactive(); // close() would cancel all timers of this channel

    assertThat(client.runScheduledPendingTasks()).as("time until the next timer").isEqualTo(-1);
  }

  @ParameterizedTest
  @ValueSource(strings = {"/long", "/streamed"})
  void aLongResponseGoesOnWhenItsClientReadsAgain(String path) {
    EmbeddedChannel client = server.connect();
    read(client, false);
    send(client, get(path));
    int begun = received(client).length();
    assertThat(begun).isLessThan(LENGTH / 2);

    read(client, true);

    assertThat(begun + received(client).length()).isGreaterThan(LENGTH);
    assertThat(server.shared.unsent).hasValue(0);
    assertThat(server.shared.chunkedResponses).hasValue(0);
    assertThat(server.shared.streamedBodies).hasValue(0);
    send(client, get("/"));
    assertThat(received(client)).endsWith("hello");
  }

  /** What is sent to the client from now on, which takes it when a task is run. */
  private static Queue<Runnable> holdWrites(EmbeddedChannel client) {
    Queue<Runnable> held = new ArrayDeque<>();
    client
        .pipeline()
        .addFirst(
            new ChannelOutboundHandlerAdapter() {
              @Override
              public void write(ChannelHandlerContext ctx, Object message, ChannelPromise written) {
                held.add(() -> {
                  var _ = ctx.writeAndFlush(message, written);
                });
              }
            });
    return held;
  }

  @Test
  void aResponseReplacesACommonHeaderHoweverItSpellsItsName() {
    assertThat(received(ask("/cached")))
        .contains("CACHE-CONTROL: public\r\n", "X-Frame-Options: DENY\r\n")
        .doesNotContain("no-store")
        .endsWith("\r\n\r\n");
  }

  @Test
  void eachResponseIsCompressedAsItsOwnRequestAllows() {
    EmbeddedChannel client = server.connect();
    String gzip = "GET %s HTTP/1.1\r\nHost: localhost\r\nAccept-Encoding: gzip\r\n\r\n";
    send(client, gzip.formatted("/"));
    assertThat(received(client)).endsWith("hello");
    send(client, get("/page"));
    assertThat(received(client)).doesNotContain("gzip").endsWith("xxx");
    send(client, get("/"));
    assertThat(received(client)).endsWith("hello");
    send(client, gzip.formatted("/page"));
    assertThat(received(client)).contains("content-encoding: gzip");
  }

  @Test
  void aClientThatDoesNotReadAShortResponseIsDisconnected() {
    EmbeddedChannel client = server.connect();
    client
        .pipeline()
        .addFirst(
            new ChannelOutboundHandlerAdapter() {
              @Override
              public void flush(ChannelHandlerContext ctx) {}
            });
    send(client, get("/"));
    pass(client, (int) LIMITS.writeTimeout().toSeconds() - 1);
    assertThat(client.isOpen()).isTrue();
    pass(client, 2);
    assertThat(client.isOpen()).isFalse();
    assertNothingIsHeld();
  }

  @Test
  void aClientThatReadsAShortResponseLateStaysConnected() {
    EmbeddedChannel client = server.connect();
    Queue<Runnable> held = holdWrites(client);
    send(client, get("/"));

    held.remove().run();
    pass(client, 2 * (int) LIMITS.writeTimeout().toSeconds());

    assertThat(client.isOpen()).isTrue();
  }

  @Test
  void aLongResponseGoesOnWhileASlowClientHoldsAllTheRoom() {
    EmbeddedServer small = new EmbeddedServer(router, PlainHttp.unsent(ChunkedResponse.CHUNK));
    EmbeddedChannel fast = small.connect();
    EmbeddedChannel slow = small.connect();
    read(fast, false);
    read(slow, false);
    send(fast, get("/streamed"));
    send(slow, get("/long"));

    read(fast, true);

    assertThat(received(fast).length()).isGreaterThan(LENGTH);
    assertThat(small.shared.unsent).hasValue(LENGTH);
    small.close();
  }

  @Test
  void aLongResponseGoesOnWhenThereIsRoomAgain() {
    EmbeddedServer small = new EmbeddedServer(router, PlainHttp.unsent(ChunkedResponse.CHUNK));
    EmbeddedChannel client = small.connect();
    Queue<Runnable> held = holdWrites(client);
    send(client, get("/streamed"));
    int length = 0;

    while (!held.isEmpty()) {
      held.remove().run();
      length += received(client).length();
    }

    assertThat(length).isGreaterThan(LENGTH);
  }

  @Test
  void aResponseThatFailsWhileItsClientIsSlowHoldsNothing() {
    EmbeddedChannel client = server.connect();
    Queue<Runnable> held = holdWrites(client);
    send(client, get("/unfinished"));
    assertThat(client.isOpen()).isFalse();
    assertThat(held).hasSizeGreaterThan(2);

    held.forEach(Runnable::run);

    assertNothingIsHeld();
  }

  @ParameterizedTest
  @ValueSource(strings = {"/broken-events", "/unbegun", "/unfinished"})
  void aResponseThatFailsClosesTheConnectionAndHoldsNothing(String path) {
    EmbeddedChannel client = ask(path);

    assertThat(client.isOpen()).isFalse();
    assertNothingIsHeld();
  }

  @ParameterizedTest
  @ValueSource(strings = {"/late", "/urgent"})
  void aClientWhoseResponseCanNotBeSentIsNotKeptWaiting(String path) {
    EmbeddedChannel client = ask(path);

    late.get(0).complete(Response.text(-1, "no such status"));
    client.runPendingTasks();

    assertThat(client.isOpen()).isFalse();
    assertNothingIsHeld();
  }

  @Test
  void aStreamedResponseThatIsRefusedTakesNoPlace() {
    EmbeddedServer small = new EmbeddedServer(router, PlainHttp.unsent(ChunkedResponse.CHUNK));
    EmbeddedChannel slow = small.connect();
    read(slow, false);
    send(slow, get("/long"));
    EmbeddedChannel refused = small.connect();

    send(refused, get("/streamed"));

    assertThat(received(refused)).startsWith("HTTP/1.1 503 ");
    assertThat(small.shared.streamedBodies).hasValue(0);
    small.close();
  }

  @Test
  void aClientThatIsRefusedAnEventStreamTakesNoPlace() {
    EmbeddedChannel first = ask("/events");
    for (int i = 0; i < 3; i++) {
      assertThat(received(ask("/events"))).startsWith("HTTP/1.1 503 ");
    }
    assertThat(server.shared.streams).hasValue(1);

    close(first);

    assertThat(closed).as("streams told that their client has gone").isEqualTo(1);
    assertThat(received(ask("/events"))).startsWith("HTTP/1.1 200 ");
  }

  @Test
  void aStreamIsToldOfAClientThatWasDroppedByItsFirstEvent() {
    EmbeddedChannel client = server.connect();
    read(client, false);

    send(client, get("/greeting"));

    assertThat(client.isOpen()).isFalse();
    assertThat(closed).isEqualTo(1);
  }

  @Test
  void anEventStreamIsKeptAliveBetweenEvents() {
    EmbeddedChannel client = ask("/events");
    received(client);

    for (int i = 0; i < 10; i++) {
      pass(client, HEARTBEAT_SECONDS);
      assertThat(received(client)).contains(":\n\n");
    }
    opened.get(0).send(new EventStream.Event("1", "ring", "news"));
    assertThat(received(client)).contains("data: news\n");
  }

  @Test
  void aSlowClientGetsTheLatestEventOnceItReadsAgain() {
    EmbeddedChannel client = ask("/events");
    received(client);
    read(client, false);
    for (String state : List.of("old", "new")) {
      opened.get(0).sendLatest(() -> event(state + "x".repeat(LENGTH)));
    }
    pass(client, HEARTBEAT_SECONDS - 1);
    assertThat(received(client)).isEmpty();

    read(client, true);

    assertThat(received(client))
        .contains("data: new")
        .doesNotContain("old")
        .hasSizeGreaterThan(LENGTH);
  }

  @Test
  void aClientThatGoesDuringALongEventLeavesNothingBehind() {
    EmbeddedChannel client = ask("/events");
    opened.get(0).sendLatest(() -> event("x".repeat(LENGTH)));
    read(client, false);
    assertThat(server.shared.unsent).hasValueGreaterThan(LENGTH);

    close(client);

    assertNothingIsHeld();
  }

  @Test
  void aStreamGoesOnAfterALongEventAndHoldsNothingOfIt() {
    EmbeddedChannel client = ask("/events");
    opened.get(0).sendLatest(() -> event("x".repeat(LENGTH)));
    opened.get(0).sendLatest(() -> event("next"));

    assertThat(received(client).substring(LENGTH)).contains("data: next\n");
    assertThat(server.shared.unsent).hasValue(0);
  }

  /** It gets the whole state when it reconnects. Otherwise it would miss a change. */
  @Test
  void aClientIsDroppedIfThereIsNoRoomForItsEvent() {
    EmbeddedChannel client = ask("/events");
    assertThat(server.shared.reserve((int) LIMITS.unsent())).isTrue();

    opened.get(0).sendLatest(() -> event("x".repeat(LENGTH)));
    client.runPendingTasks();

    assertThat(client.isOpen()).isFalse();
    assertThat(closed).isEqualTo(1);
  }

  @Test
  void aClientThatReadsNothingBetweenTwoHeartbeatsIsDropped() {
    EmbeddedChannel client = ask("/events");
    for (int i = 0; i < 3; i++) { // slow, but it reads
      opened.get(0).sendLatest(() -> event("read"));
      read(client, true);
      read(client, false);
      opened.get(0).sendLatest(() -> event("not read yet"));
      pass(client, HEARTBEAT_SECONDS);
      assertThat(client.isOpen()).isTrue();
    }

    pass(client, HEARTBEAT_SECONDS);

    assertThat(client.isOpen()).isFalse();
    assertThat(closed).isEqualTo(1);
    assertNothingIsHeld();
  }

  private static Optional<EventStream.EncodedEvent> event(String data) {
    return Optional.of(EventStream.EncodedEvent.of(new EventStream.Event("", "ring", data)));
  }

  @Test
  void aConnectionStaysOpenForTheIdleTimeAfterEachResponse() {
    EmbeddedChannel client = server.connect();
    for (int i = 0; i < 5; i++) {
      pass(client, 20);
      send(client, get("/"));
      assertThat(received(client)).endsWith("hello");
    }
    pass(client, 3_599);
    assertThat(client.isOpen()).isTrue();

    pass(client, 2);

    assertThat(client.isOpen()).isFalse();
  }

  @Test
  void aClientThatDoesNotFinishItsHeadIsDisconnectedWithoutAResponse() {
    EmbeddedChannel client = server.connect();
    send(client, "GET / HT");
    pass(client, (int) LIMITS.requestTimeout().toSeconds() - 1);
    assertThat(client.isOpen()).isTrue();

    pass(client, 2);

    assertThat(client.isOpen()).isFalse();
    assertThat(received(client)).isEmpty();
  }

  @Test
  void aRequestMayBeAnsweredLongAfterItsTimeLimitToArrive() {
    EmbeddedChannel client = ask("/late");
    pass(client, 300);
    assertThat(client.isOpen()).isTrue();

    late.get(0).complete(Response.text(200, "at last"));

    assertThat(received(client)).endsWith("at last");
    pass(client, 3_500);
    assertThat(client.isOpen()).as("the idle time begins with the response").isTrue();
    pass(client, 200);
    assertThat(client.isOpen()).isFalse();
  }

  @Test
  void theTimeLimitOfABodyBeginsWithItsHeadAndEndsWhenItHasArrived() {
    EmbeddedChannel client = server.connect();
    pass(client, 20);
    send(client, "POST /late HTTP/1.1\r\nHost: localhost\r\nContent-Length: 2\r\n\r\na");
    pass(client, 20);
    send(client, "b");
    pass(client, 300);
    assertThat(late).hasSize(1);
    late.get(0).complete(Response.text(200, "at last"));
    assertThat(received(client)).endsWith("at last");

    send(client, get("/"));

    assertThat(received(client)).endsWith("hello");
  }

  /** A long line makes the connection replace its decoder. */
  @Test
  void requestsAfterOneWithALongHeaderAreAnswered() {
    EmbeddedChannel client = server.connect();
    String first = get("/page", "Cookie: " + "c".repeat(2 << 10) + "\r\n");

    send(client, first + get("/"));
    assertThat(received(client)).contains("xxx").endsWith("hello");
    send(client, first);
    send(client, get("/"));
    assertThat(received(client)).contains("xxx").endsWith("hello");
  }

  @Test
  void aRefusedClientCanReadWhyBeforeTheConnectionCloses() {
    EmbeddedChannel client = server.connect();
    send(client, "GET / HTTP/1.1\r\n\r\n");
    assertThat(received(client)).startsWith("HTTP/1.1 400 ");
    assertThat(client.isOpen()).isTrue();

    pass(client, 2);

    assertThat(client.isOpen()).isFalse();
    assertNothingIsHeld();
  }

  @Test
  void aConnectionBeyondTheLimitTakesThePlaceOfTheOneThatHasWaitedLongest() {
    SharedState shared =
        new SharedState(router, PlainHttp.connections(2), Metrics.noop(), () -> false);
    List<EmbeddedChannel> clients = new ArrayList<>();
    for (int i = 0; i < 6; i++) {
      EmbeddedChannel client = new EmbeddedChannel(DefaultChannelId.newInstance());
      assertThat(shared.admit(client)).isTrue(); // the first is the one that listens
      HttpServer.addHandlers(client.pipeline(), shared);
      client.pipeline().fireChannelActive();
      clients.add(client);
      clients.forEach(EmbeddedChannel::runPendingTasks);
    }

    assertThat(clients).extracting(EmbeddedChannel::isOpen).endsWith(false, true, true, true);
    close(clients.get(5));
    EmbeddedChannel next = new EmbeddedChannel(DefaultChannelId.newInstance());
    assertThat(shared.admit(next)).isTrue();
    assertThat(clients.get(4).isOpen()).as("a client that went made room").isTrue();
  }
}
