package io.ringdaemon.daemon.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpRequest;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class HttpCallTest {
  @Test
  void aCallThatTimesOutClosesItsConnection() throws IOException {
    var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    try (var silent = ServerSocketChannel.open().bind(address)) {
      silent.configureBlocking(false);
      URI uri = URI.create("http://127.0.0.1:" + silent.socket().getLocalPort());
      SocketChannel accepted = null;
      // On a busy machine a call can time out before it has connected.
      for (long millis = 200; accepted == null; millis *= 2) {
        var call = HttpCall.send(HttpRequest.newBuilder(uri).build(), Duration.ofMillis(millis));
        assertThat(call.join().timedOut()).isTrue();
        accepted = silent.accept();
      }
      try (var connection = accepted.socket()) {
        connection.setSoTimeout(20_000);
        assertThatCode(connection.getInputStream()::readAllBytes).doesNotThrowAnyException();
      }
    }
  }
}
