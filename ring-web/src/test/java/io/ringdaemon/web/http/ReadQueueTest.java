package io.ringdaemon.web.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.metrics.Metrics;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
final class ReadQueueTest {
  private final List<Socket> clients = new ArrayList<>();
  private final List<Socket> others = new ArrayList<>();
  private final AtomicInteger reads = new AtomicInteger();
  private final Router router =
      PlainHttp.router(Metrics.noop())
          .get("/read", request -> read())
          .on(
              "GET",
              "/live",
              Access.OPEN,
              request -> Response.text(200, "after " + reads.get()).now());

  /** While the first is answered, the others come, and after them somebody asks for /live. */
  private CompletionStage<Response> read() {
    if (reads.incrementAndGet() == 1) {
      clients.subList(1, 50).forEach(client -> send(client, "/read"));
      send(clients.get(50), "/live");
    }
    return Response.text(200, "read").now();
  }

  private static void send(Socket client, String path) {
    try {
      client
          .getOutputStream()
          .write(
              ("GET " + path + " HTTP/1.1\r\nHost: a\r\n\r\n").getBytes(StandardCharsets.US_ASCII));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static String answer(Socket client, int length) throws IOException {
    StringBuilder text = new StringBuilder();
    while (text.indexOf("\r\n\r\n") < 0) {
      int next = client.getInputStream().read();
      assertThat(next).as("the connection is open").isNotNegative();
      text.append((char) next);
    }
    return new String(client.getInputStream().readNBytes(length), StandardCharsets.US_ASCII);
  }

  @Test
  @Tag("slow")
  void urgentRequestsDoNotWaitForThoseThatOnlyRead() throws Exception {
    HttpServer server = PlainHttp.server(router, Metrics.noop());
    InetSocketAddress address = server.start("127.0.0.1", 0).toCompletableFuture().join();
    try {
      for (int i = 0; i <= 50; i++) {
        Socket client = new Socket(address.getAddress(), address.getPort());
        client.setSoTimeout(20_000);
        clients.add(client);
        for (int other = 1; other < HttpServer.LOOPS; other++) { // so that all are on one loop
          others.add(new Socket(address.getAddress(), address.getPort()));
        }
        send(client, "/live");
        assertThat(answer(client, 7)).isEqualTo("after 0");
      }
      send(clients.get(0), "/read");

      assertThat(answer(clients.get(50), 7)).isEqualTo("after 1");
      for (Socket client : clients.subList(0, 50)) {
        assertThat(answer(client, 4)).isEqualTo("read");
      }
    } finally {
      clients.addAll(others);
      for (Socket client : clients) {
        client.close();
      }
      server.stop().toCompletableFuture().join();
    }
  }
}
