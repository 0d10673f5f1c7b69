package io.ringdaemon.web.http;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.ringdaemon.metrics.Metrics;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.logging.Handler;
import java.util.logging.LogRecord;
import java.util.logging.Logger;

/**
 * Sends random and damaged requests through the server's real pipeline and checks that
 *
 * <ul>
 *   <li>no handler throws;
 *   <li>every client gets an answer or a closed connection;
 *   <li>the answers don't depend on how the bytes were cut into pieces on their way;
 *   <li>nothing stays in memory afterwards.
 * </ul>
 */
final class HttpFuzz {
  private static final String[] LINES = {
    "GET / HTTP/1.1\r\n",
    "GET /?a=1&b=%20 HTTP/1.1\r\n",
    "HEAD / HTTP/1.1\r\n",
    "GET /late HTTP/1.1\r\n",
    "POST /size HTTP/1.1\r\n",
    "PUT /size HTTP/1.0\r\n",
    "DELETE /a/b HTTP/1.1\r\n",
    "OPTIONS * HTTP/1.1\r\n",
    "GET http://a/ HTTP/1.1\r\n",
    "CONNECT a:80 HTTP/1.1\r\n"
  };
  private static final String[] HEADERS = {
    "Host: b\r\n",
    "Connection: close\r\n",
    "Connection: keep-alive\r\n",
    "Expect: 100-continue\r\n",
    "Accept-Encoding: gzip\r\n",
    "Content-Type: application/x-www-form-urlencoded\r\n",
    "Content-Length: 5\r\n",
    "Content-Length: 5, 5\r\n",
    "Content-Length: 99999999999999999999\r\n",
    "Transfer-Encoding: chunked\r\n",
    "Transfer-Encoding: gzip, chunked\r\n",
    "Transfer-Encoding : chunked\r\n",
    "Upgrade: h2c\r\n",
    " folded\r\n",
    "a:\r\n"
  };
  private static final String[] SCRAPS = {
    "\r\n",
    "\n",
    "\r",
    "\0",
    " ",
    "\t",
    ":",
    ",",
    ";",
    "%",
    "%zz",
    "0\r\n\r\n",
    "\r\n\r\n",
    "ffffffff\r\n",
    "-1\r\n",
    "1;a=b\r\nx\r\n",
    "HTTP/1.1",
    "HTTP/9.9",
    "\u00ff",
    "Host: c\r\n"
  };

  private final List<CompletableFuture<Response>> late = new ArrayList<>();
  private final EmbeddedServer server =
      new EmbeddedServer(
          PlainHttp.router(Metrics.noop())
              .get("/", request -> Response.text(200, "hello " + request.query()).now())
              .get("/late", request -> later())
              .on("PUT", "/size", Access.WORK, HttpFuzz::size)
              .on("POST", "/size", Access.WORK, HttpFuzz::size),
          HttpLimits.DEFAULTS);
  private final List<String> bugs = new ArrayList<>();
  private final Handler listener =
      new Handler() {
        @Override
        public void publish(LogRecord line) {
          bugs.add(line.getMessage() + ": " + line.getThrown());
        }

        @Override
        public void flush() {}

        @Override
        public void close() {}
      };

  private static CompletableFuture<Response> size(Request request) {
    String text = request.body().length() + " " + request.form();
    return CompletableFuture.completedFuture(Response.text(200, text));
  }

  private CompletableFuture<Response> later() {
    late.add(new CompletableFuture<>());
    return late.get(late.size() - 1);
  }

  /** Tries the input of each seed; throws for the first that fails. */
  void run(Iterable<Long> seeds) {
    List<Logger> loggers =
        List.of(
            Logger.getLogger(HttpConnection.class.getName()),
            Logger.getLogger(Router.class.getName()));
    loggers.forEach(logger -> logger.addHandler(listener));
    try {
      for (long one : seeds) {
        byte[] input = input(new SplittableRandom(one));
        try {
          check(input, new SplittableRandom(one));
        } catch (RuntimeException | AssertionError failure) {
          throw new AssertionError("seed " + one + ", input " + escaped(input), failure);
        }
      }
    } finally {
      loggers.forEach(logger -> logger.removeHandler(listener));
    }
  }

  private void check(byte[] input, SplittableRandom chance) {
    String whole = answers(input, List.of(input.length));
    List<Integer> ends = new ArrayList<>();
    int most = chance.nextBoolean() ? 3 : 2000;
    for (int end = 0; end < input.length; ) {
      end =
          ends.size() > 500 ? input.length : Math.min(input.length, end + chance.nextInt(most) + 1);
      ends.add(end);
    }
    String inPieces = answers(input, ends);
    require(
        inPieces.equals(whole),
        "whole it is answered %s, in %d pieces %s"
            .formatted(withoutHeaders(whole), ends.size(), withoutHeaders(inPieces)));
  }

  /** All that a client gets who sends {@code input} in pieces with these ends, then waits. */
  private String answers(byte[] input, List<Integer> ends) {
    EmbeddedChannel client = server.connect();
    StringBuilder received = new StringBuilder();
    List<ByteBuf> sent = new ArrayList<>();
    int begin = 0;
    for (int end : ends) {
      ByteBuf piece = Unpooled.copiedBuffer(input, begin, end - begin);
      begin = end;
      if (client.isOpen()) {
        sent.add(piece);
        client.writeInbound(piece);
        received.append(EmbeddedServer.received(client));
      } else {
        piece.release();
      }
    }
    while (late.stream().anyMatch(answer -> !answer.isDone())) {
      List.copyOf(late).forEach(answer -> answer.complete(Response.text(200, "late")));
      received.append(EmbeddedServer.received(client));
    }
    late.clear();
    for (int i = 0; i < 4 && client.isOpen(); i++) { // the rest of a request, and of its body
      client.advanceTimeBy(61, TimeUnit.MINUTES);
      client.runScheduledPendingTasks();
      received.append(EmbeddedServer.received(client));
    }
    require(!client.isOpen(), "neither finished nor closed after " + received);
    client.checkException();
    require(bugs.isEmpty(), "handlers threw " + bugs);
    require(
        server.shared.requestMemory() == 0,
        server.shared.requestMemory() + " bytes are still counted");
    require(server.shared.waiting.isEmpty(), "a closed connection is still waited for");
    require(sent.stream().allMatch(piece -> piece.refCnt() == 0), "a buffer was not released");
    require(received.isEmpty() || received.indexOf("HTTP/1.1 ") == 0, "no HTTP: " + received);
    return received.toString();
  }

  private static String withoutHeaders(String answers) {
    return answers.replaceAll("(?m)^[A-Za-z-]+: .*\\R", "");
  }

  private static void require(boolean holds, String otherwise) {
    if (!holds) {
      throw new AssertionError(otherwise);
    }
  }

  private static byte[] input(SplittableRandom chance) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    for (int i = chance.nextInt(4); i >= 0; i--) {
      bytes.writeBytes(request(chance).getBytes(StandardCharsets.ISO_8859_1));
    }
    byte[] input = bytes.toByteArray();
    for (int i = chance.nextInt(4); i > 0; i--) {
      input = damaged(input, chance);
    }
    return input;
  }

  private static String request(SplittableRandom chance) {
    StringBuilder text = new StringBuilder(pick(LINES, chance));
    text.append("Host: a\r\n");
    for (int i = chance.nextInt(5); i > 0; i--) {
      text.append(pick(HEADERS, chance));
    }
    if (chance.nextInt(10) == 0) {
      text.append("a:\r\n".repeat(90 + chance.nextInt(20)));
    }
    if (chance.nextInt(20) == 0) {
      text.append("b: ").append("x".repeat(chance.nextInt(20_000))).append("\r\n");
    }
    text.append("\r\n");
    if (text.indexOf("chunked") >= 0) {
      for (int i = chance.nextInt(4); i > 0; i--) {
        int size = 1 + chance.nextInt(40);
        text.append(Integer.toHexString(size))
            .append("\r\n")
            .append("y".repeat(size))
            .append("\r\n");
      }
      text.append("0\r\n").append(chance.nextBoolean() ? "c: d\r\n" : "").append("\r\n");
    } else if (text.indexOf("Content-Length") >= 0) {
      text.append("a=b&c");
    }
    return text.toString();
  }

  private static String pick(String[] from, SplittableRandom chance) {
    return from[chance.nextInt(from.length)];
  }

  /** With some bytes taken out, and others put there. */
  private static byte[] damaged(byte[] input, SplittableRandom chance) {
    int from = chance.nextInt(input.length + 1);
    int to = Math.min(input.length, from + chance.nextInt(8));
    byte[] scrap = pick(SCRAPS, chance).getBytes(StandardCharsets.ISO_8859_1);
    if (chance.nextInt(4) == 0) {
      scrap = new byte[chance.nextInt(20)];
      for (int i = 0; i < scrap.length; i++) {
        scrap[i] = (byte) chance.nextInt(256);
      }
    }
    ByteArrayOutputStream bytes = new ByteArrayOutputStream(input.length + scrap.length);
    bytes.write(input, 0, from);
    bytes.writeBytes(scrap);
    bytes.writeBytes(Arrays.copyOfRange(input, to, input.length));
    return bytes.toByteArray();
  }

  private static String escaped(byte[] input) {
    StringBuilder text = new StringBuilder("\"");
    for (byte b : input) {
      if (b == '\r') {
        text.append("\\r");
      } else if (b == '\n') {
        text.append("\\n");
      } else if (b >= ' ' && b < 127 && b != '"' && b != '\\') {
        text.append((char) b);
      } else {
        text.append("\\%03o".formatted(b & 0xff));
      }
    }
    return text.append('"').toString();
  }
}
