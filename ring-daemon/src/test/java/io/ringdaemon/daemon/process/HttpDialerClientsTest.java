package io.ringdaemon.daemon.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class HttpDialerClientsTest {
  private static final Duration PATIENCE = Duration.ofMinutes(1);

  private final HttpDialer dialer =
      new HttpDialer(() -> HttpClient.newBuilder().proxy(HttpClient.Builder.NO_PROXY));

  @Test
  void aDroppedClientFinishesItsRequestAndClosesItsConnection() throws IOException {
    try (var server = new ServerSocket(0, 100, InetAddress.getLoopbackAddress())) {
      server.setSoTimeout((int) PATIENCE.toMillis());
      HttpRequest request =
          HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + server.getLocalPort())).build();
      var response = dialer.sendAsync(settings(0), request, BodyHandlers.ofString());
      try (Socket connection = server.accept()) {
        for (int i = 1; i <= HttpDialer.MAX_CLIENTS; i++) {
          dialer.sendAsync(settings(i), request, BodyHandlers.discarding()).cancel(true);
        }
        connection
            .getOutputStream()
            .write(
                "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok".getBytes(StandardCharsets.UTF_8));

        assertThat(response.thenApply(it -> it.body())).succeedsWithin(PATIENCE).isEqualTo("ok");
        connection.setSoTimeout(20_000); // a running client keeps an idle connection for 30 s
        assertThat(connection.getInputStream().readAllBytes()).asString().startsWith("GET / ");
      }
    }
  }

  /** Each number needs a client of its own. */
  private static HttpDialer.Settings settings(int number) {
    return new HttpDialer.Settings(Optional.of(PATIENCE.plusSeconds(number)), "");
  }
}
