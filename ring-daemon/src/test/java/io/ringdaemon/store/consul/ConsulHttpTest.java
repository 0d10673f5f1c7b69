package io.ringdaemon.store.consul;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.ringdaemon.daemon.TwoAddresses;
import io.ringdaemon.store.TestCertificate;
import io.ringdaemon.store.Tls;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import javax.net.ServerSocketFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ConsulHttpTest {
  private static final Duration PATIENCE = Duration.ofMinutes(1);

  @Test
  @Tag("slow")
  void aHostThatHasMovedIsFoundAfterAFailedRequest(@TempDir Path folder) throws IOException {
    assertThat(TwoAddresses.run(ConsulHttpTest.class, folder, "")).endsWith("found");
  }

  @ParameterizedTest
  @ValueSource(strings = {"plain", "tls"})
  @Tag("slow")
  void theNextAddressOfANameIsUsedAfterAFailedRequest(String kind, @TempDir Path folder)
      throws IOException {
    assertThat(TwoAddresses.run(ConsulHttpTest.class, folder, kind)).endsWith("found");
  }

  @Test
  @Tag("slow")
  void aReplacedClientFinishesItsRequestAndClosesItsConnection(@TempDir Path folder)
      throws Exception {
    TestCertificate made = TestCertificate.make(folder, "consul.test");
    var context =
        (JdkSslContext)
            SslContextBuilder.forServer(made.cert().toFile(), made.key().toFile())
                .sslProvider(SslProvider.JDK)
                .build();
    ServerSocketFactory sockets = context.context().getServerSocketFactory();
    try (var server = sockets.createServerSocket(0, 1, InetAddress.getLoopbackAddress());
        var http = new ConsulHttp(config("127.0.0.1:" + server.getLocalPort(), "tls", PATIENCE))) {
      server.setSoTimeout((int) PATIENCE.toMillis());
      var response = http.get("/");
      http.renewCredentials("");

      try (Socket connection = server.accept()) {
        connection.setSoTimeout(20_000); // a running client keeps an idle connection for 30 s
        var lines = new BufferedReader(new InputStreamReader(connection.getInputStream(), UTF_8));
        assertThat(lines.readLine()).startsWith("GET / ");
        connection
            .getOutputStream()
            .write("HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\ntrue".getBytes(UTF_8));

        assertThat(response.thenApply(it -> it.body())).succeedsWithin(PATIENCE).isEqualTo("true");
        assertThat(lines.readAllLines()).as("the rest, until the connection closes").endsWith("");
      }
    }
  }

  @Test
  void aClosedClientSendsNothing() throws IOException {
    try (var server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      var http = new ConsulHttp(config("127.0.0.1:" + server.getLocalPort(), "plain", PATIENCE));
      http.close();

      assertThat(http.get("/")).isCompletedExceptionally();
    }
  }

  /** Neither server answers. With an argument, the name keeps both addresses. */
  public static void main(String[] args) throws IOException {
    try (var moved = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        var old = new ServerSocket(moved.getLocalPort(), 1, InetAddress.getByName("127.0.0.2"));
        var http = new ConsulHttp(config(TwoAddresses.HOST + ":" + old.getLocalPort(), args[0]))) {
      if (args[0].isEmpty()) {
        TwoAddresses.moveTo("127.0.0.1");
      }
      keepAsking(http);
      moved.setSoTimeout(30_000);
      moved.accept().close();
      System.out.println("found");
    }
    Runtime.getRuntime().halt(0);
  }

  private static void keepAsking(ConsulHttp http) {
    var _ = http.get("/").whenCompleteAsync((answer, failure) -> keepAsking(http));
  }

  private static ConsulConfig config(String host, String kind) {
    return config(host, kind, Duration.ofMillis(100));
  }

  private static ConsulConfig config(String host, String kind, Duration limit) {
    Tls tls = new Tls("", "", "", kind.isEmpty() ? "consul.test" : "", true, List.of(), "");
    return new ConsulConfig(
        host,
        "",
        limit,
        limit,
        false,
        ConsulConfig.WatchRate.DEFAULT,
        Optional.of(tls).filter(any -> !kind.equals("plain")));
  }
}
