package io.ringdaemon.web.http;

import static io.ringdaemon.web.http.EmbeddedServer.received;
import static io.ringdaemon.web.http.EmbeddedServer.send;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.ringdaemon.metrics.Metrics;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What unanswered requests cost, and who goes when it is too much. */
final class RequestMemoryTest {
  private static final String HEAD = "GET / HTTP/1.1\r\nHost: a\r\n";
  private static final String POST = "POST /late HTTP/1.1\r\nHost: a\r\nContent-Length: ";
  private static final int MIB = 1 << 20;

  private final AtomicInteger calls = new AtomicInteger();
  private final List<CompletableFuture<Response>> late = new ArrayList<>();
  private final Accounts accounts =
      Accounts.parse("accounts", "operator token a secret-0123456789");
  private final EmbeddedServer server = server(PlainHttp.gate(Metrics.noop()));

  @AfterEach
  void close() {
    server.close();
  }

  private EmbeddedServer server(Gate gate) {
    Router router =
        new Router(CsrfGuard.anyHost(), gate, PlainHttp.ERRORS, Metrics.noop(), PlainHttp.TIMERS)
            .on("GET", "/", Access.OPEN, request -> Response.text(200, "hello").now())
            .get("/late", request -> later())
            .post("/late", request -> later());
    return new EmbeddedServer(router, HttpLimits.DEFAULTS);
  }

  private CompletableFuture<Response> later() {
    calls.incrementAndGet();
    late.add(new CompletableFuture<>());
    return late.get(late.size() - 1);
  }

  @Test
  void headersAreCountedWhileTheyCome() {
    EmbeddedChannel enough = server.connect();
    send(enough, HEAD + "a:\r\n".repeat(99));
    send(enough, "\r");
    assertThat(received(enough)).isEmpty();
    send(enough, "\n");
    assertThat(received(enough)).startsWith("HTTP/1.1 200 ");

    EmbeddedChannel tooMany = server.connect();
    send(tooMany, HEAD + "a:\r\n".repeat(100));
    assertThat(received(tooMany)).startsWith("HTTP/1.1 431 ").contains("up to 100 headers");
  }

  @Test
  void lineEndsCountAndHeadersHaveOneLine() {
    EmbeddedChannel client = server.connect();
    send(client, HEAD + ("a:" + "b".repeat(162) + "\r\n").repeat(99)); // 16,243 without line ends
    assertThat(received(client)).startsWith("HTTP/1.1 431 ");

    EmbeddedChannel folded = server.connect();
    send(folded, HEAD + "a: b\r\n c\r\n\r\n");
    assertThat(received(folded)).startsWith("HTTP/1.1 400 ");
  }

  @Test
  void trailersAreDropped() {
    EmbeddedChannel client = server.connect();
    send(client, "POST /late HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n");
    long before = server.shared.requestMemory();
    send(client, "1\r\na\r\n0\r\n" + "b:\r\n".repeat(3000) + "\r\n");

    assertThat(calls).hasValue(1);
    assertThat(server.shared.requestMemory()).isEqualTo(before);
  }

  @Test
  void bodyMayNotComeInManyTinyChunks() {
    EmbeddedChannel client = server.connect();
    send(client, "POST /late HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n");
    send(client, "1\r\na\r\n".repeat(1000));
    assertThat(received(client)).isEmpty();
    send(client, "1\r\na\r\n".repeat(100));
    assertThat(received(client)).startsWith("HTTP/1.1 400 ").contains("chunks");
  }

  @Test
  void whoSendsAheadIsNotDecodedBeforeItsTurn() {
    EmbeddedChannel client = server.connect();
    send(client, (HEAD.replace(" / ", " /late ") + "\r\n").repeat(50));
    assertThat(calls).hasValue(1);

    for (int i = 0; i < 50; i++) {
      late.get(i).complete(Response.text(200, "answer " + i));
      client.runPendingTasks();
    }
    assertThat(received(client)).contains("answer 0", "answer 49");
    assertThat(server.shared.requestMemory()).isZero();
  }

  @Test
  void whoSendsTooMuchAheadIsNotReadUntilTheAnswer() {
    EmbeddedChannel client = server.connect();
    send(client, HEAD.replace(" / ", " /late ") + "\r\n");
    assertThat(client.config().isAutoRead()).isTrue();
    send(client, "x".repeat(StrictRequestDecoder.MAX_AHEAD + 1));
    assertThat(client.config().isAutoRead()).isFalse();

    late.get(0).complete(Response.text(200, "done"));
    client.runPendingTasks();

    assertThat(client.config().isAutoRead()).isTrue();
  }

  /** A client that can't send everything would not read the response. */
  @Test
  void theRestIsReadAfterTheLastAnswer() {
    EmbeddedChannel client = server.connect();
    send(client, HEAD.replace(" / ", " /late ") + "Connection: close\r\n\r\n");
    send(client, "x".repeat(StrictRequestDecoder.MAX_AHEAD + 1));
    assertThat(client.config().isAutoRead()).isFalse();

    late.get(0).complete(Response.text(200, "done"));
    client.runPendingTasks();

    assertThat(client.config().isAutoRead()).isTrue();
    assertThat(received(client)).endsWith("done");
  }

  @Test
  void bodiesCountUntilTheRequestIsAnswered() {
    List<EmbeddedChannel> clients = new ArrayList<>();
    for (int i = 0; i < 20; i++) {
      EmbeddedChannel client = server.connect();
      send(client, POST + MIB + "\r\n\r\n" + "x".repeat(MIB));
      clients.add(client);
    }
    assertThat(calls).hasValueBetween(7, 8); // each body may take 2 MiB as text
    assertThat(server.shared.requestMemory()).isLessThanOrEqualTo(HttpLimits.DEFAULTS.requests());
    assertThat(received(clients.get(19))).startsWith("HTTP/1.1 503 ");
    EmbeddedChannel small = server.connect();
    send(small, HEAD + "\r\n");
    assertThat(received(small)).startsWith("HTTP/1.1 200 ");

    late.forEach(answer -> answer.complete(Response.text(200, "done")));
    clients.forEach(EmbeddedChannel::runPendingTasks);
    assertThat(server.shared.requestMemory()).isZero();
    EmbeddedChannel next = server.connect();
    send(next, POST + MIB + "\r\n\r\n" + "x".repeat(MIB));
    assertThat(calls).hasValueBetween(8, 9);
  }

  @Test
  void whoKeepsUsWaitingLongestMakesRoom() {
    List<EmbeddedChannel> slow = new ArrayList<>();
    for (int i = 0; i < 20; i++) {
      EmbeddedChannel client = server.connect();
      send(client, POST + MIB + "\r\n\r\n" + "x".repeat(MIB - 1));
      slow.add(client);
    }
    assertThat(received(slow.get(0))).startsWith("HTTP/1.1 503 ").contains("Retry-After: 5");
    assertThat(received(slow.get(19))).isEmpty();
    assertThat(server.shared.requestMemory()).isLessThanOrEqualTo(HttpLimits.DEFAULTS.requests());
    send(slow.get(19), "x");
    assertThat(calls).hasValue(1);

    for (EmbeddedChannel client : slow) {
      client.close().syncUninterruptibly();
    }
    assertThat(server.shared.requestMemory()).isZero();
  }

  @ParameterizedTest
  @CsvSource({"7, 7", "10, 7"})
  void eachOfManySimultaneousUploadsIsServedOrRefused(int uploads, int served) {
    List<EmbeddedChannel> clients = Stream.generate(server::connect).limit(uploads).toList();
    clients.forEach(client -> send(client, POST + MIB + "\r\n\r\n"));
    for (int part = 0; part < 16; part++) {
      clients.forEach(client -> send(client, "x".repeat(MIB / 16)));
    }
    late.forEach(answer -> answer.complete(Response.text(200, "done")));
    clients.forEach(EmbeddedChannel::runPendingTasks);

    assertThat(clients.stream().map(client -> received(client).split(" ", 3)[1]))
        .isSubsetOf("200", "503")
        .filteredOn("200"::equals)
        .hasSize(served);
    assertThat(server.shared.requestMemory()).isZero();
  }

  /** Closing earlier would reset the connection, and the client would lose the response. */
  @Test
  void aRefusedClientHasTheUsualTimeToSendTheRest() {
    EmbeddedChannel refused = server.connect();
    send(refused, POST + MIB + "\r\n\r\n" + "x".repeat(MIB / 2));
    for (int i = 0; i < 8; i++) {
      send(server.connect(), POST + MIB + "\r\n\r\n" + "x".repeat(MIB));
    }
    assertThat(received(refused)).startsWith("HTTP/1.1 503 ");

    for (int seconds : List.of(29, 2)) {
      assertThat(refused.isOpen()).isTrue();
      refused.advanceTimeBy(seconds, TimeUnit.SECONDS);
      refused.runScheduledPendingTasks();
    }
    assertThat(refused.isOpen()).isFalse();
  }

  @Test
  @Tag("slow")
  void roomIsMadeAgainAndAgain() {
    for (int i = 0; i < 100; i++) {
      EmbeddedChannel client = server.connect();
      send(client, POST + MIB + "\r\n\r\n" + "x".repeat(MIB - 1));
      assertThat(client.isOpen()).isTrue();
      assertThat(received(client)).isEmpty();
    }
    assertThat(server.shared.requestMemory()).isLessThanOrEqualTo(HttpLimits.DEFAULTS.requests());
  }

  @Test
  void whatNobodyReadsIsRefused() {
    EmbeddedChannel client = server.connect();
    send(client, "GET /late HTTP/1.1\r\nHost: a\r\nContent-Length: 5\r\n\r\nhello");

    assertThat(received(client)).startsWith("HTTP/1.1 413 ");
    assertThat(calls).hasValue(0);
  }

  @Test
  void bodiesOfStrangersAreNotRead() {
    EmbeddedServer closed =
        server(new Gate(() -> accounts, Optional.empty(), Metrics.noop(), PlainHttp.TIMERS));
    EmbeddedChannel stranger = closed.connect();
    send(stranger, POST + MIB + "\r\nExpect: 100-continue\r\n\r\n");

    assertThat(received(stranger)).startsWith("HTTP/1.1 401 ").contains("connection: close");
    send(stranger, "x".repeat(MIB));
    assertThat(closed.shared.requestMemory()).isZero();

    EmbeddedChannel known = closed.connect();
    String credential = "\r\nAuthorization: Bearer secret-0123456789";
    send(known, POST + 5 + credential + "\r\nExpect: 100-continue\r\n\r\n");
    assertThat(received(known)).startsWith("HTTP/1.1 100 ");
    send(known, "hello");
    assertThat(calls).hasValue(1);
  }

  @Test
  void whoHasMostUnfinishedHandshakesMakesRoomWithItsOldest() {
    EmbeddedChannel other = server.connect();
    server.shared.beginHandshake(other, "10.0.0.8");
    List<EmbeddedChannel> clients = new ArrayList<>();
    for (int i = 0; i < 129; i++) {
      clients.add(server.connect());
      server.shared.beginHandshake(clients.get(i), "10.0.0.7");
    }
    clients.forEach(EmbeddedChannel::runPendingTasks);

    assertThat(other.isOpen()).isTrue();
    assertThat(clients.get(1).isOpen()).isFalse();
    assertThat(clients.get(2).isOpen()).isTrue();
  }

  @Test
  void finishedHandshakesTakeNoPlace() {
    List<EmbeddedChannel> clients = new ArrayList<>();
    for (int i = 0; i < 300; i++) {
      clients.add(server.connect());
      server.shared.beginHandshake(clients.get(i), "10.0.0.7");
      server.shared.endHandshake(clients.get(i));
    }
    clients.forEach(EmbeddedChannel::runPendingTasks);

    assertThat(clients).allMatch(EmbeddedChannel::isOpen);
  }

  @Test
  @Tag("slow")
  void clientsThatGoDuringTheirHandshakeTakeNoPlace() throws Exception {
    SslContext context = SslContextBuilder.forClient().build(); // needs no certificate
    EmbeddedChannel first = beginHandshake(context);
    for (int i = 0; i < 200; i++) {
      beginHandshake(context).finishAndReleaseAll();
    }

    assertThat(first.isOpen()).isTrue();
    first.finishAndReleaseAll();
  }

  private EmbeddedChannel beginHandshake(SslContext context) {
    EmbeddedChannel client =
        new EmbeddedChannel(new HttpsHandler(context, Runnable::run, server.shared, false));
    client.writeInbound(Unpooled.wrappedBuffer(new byte[] {22, 3, 1, 2, 0})); // the rest follows
    return client;
  }

  @Test
  void slowBodyIsAnsweredInTimeOnAConnectionThatWasIdle() {
    EmbeddedChannel client = server.connect();
    send(client, HEAD + "\r\n");
    assertThat(received(client)).startsWith("HTTP/1.1 200 ");
    client.advanceTimeBy(60, TimeUnit.SECONDS);
    client.runScheduledPendingTasks();

    send(client, POST + "5\r\n\r\nhell");
    client.advanceTimeBy(31, TimeUnit.SECONDS);
    client.runScheduledPendingTasks();

    assertThat(received(client)).startsWith("HTTP/1.1 408 ");
  }

  @Test
  void slowBodyIsAnsweredInTime() {
    EmbeddedChannel client = server.connect();
    send(client, POST + "5\r\n\r\nhell");
    client.advanceTimeBy(31, TimeUnit.SECONDS);
    client.runScheduledPendingTasks();

    assertThat(received(client)).startsWith("HTTP/1.1 408 ");
    assertThat(calls).hasValue(0);
  }
}
