package io.ringdaemon.daemon.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.ringdaemon.daemon.TwoAddresses;
import io.ringdaemon.store.TestCertificate;
import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A name whose first address is 127.0.0.2, and a server at its second. */
@Tag("slow")
class HttpDialerTest {
  private static final InetSocketAddress SECOND =
      new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);

  @TempDir Path folder;

  @ParameterizedTest
  @CsvSource({"dns:two.example, failure: .", "ip:127.0.0.1, its certificate isn't accepted"})
  void withHttpsTheCertificateMustHaveTheName(String names, String expected) throws Exception {
    TestCertificate made = TestCertificate.make(folder, "server", names);
    HttpsServer server = HttpsServer.create(SECOND, 0);
    server.setHttpsConfigurator(
        new HttpsConfigurator(
            context(SslContextBuilder.forServer(made.cert().toFile(), made.key().toFile()))));

    assertThat(ask(server, "https", " " + made.cert())).contains(expected);
  }

  /** Linux drops the packets for a port whose queue is full, as if its host were down. */
  @Test
  void anAddressThatDoesNotAnswerLeavesTimeForTheNext() throws Exception {
    HttpServer server = HttpServer.create(SECOND, 0);
    List<Socket> queued = new ArrayList<>();
    try (var silent =
        new ServerSocket(server.getAddress().getPort(), 1, InetAddress.getByName("127.0.0.2"))) {
      boolean isFull = false;
      while (!isFull && queued.size() < 10) {
        queued.add(new Socket());
        try {
          queued.get(queued.size() - 1).connect(silent.getLocalSocketAddress(), 500);
        } catch (SocketTimeoutException dropped) {
          isFull = true;
        }
      }

      assertThat(isFull).isTrue();
      assertThat(ask(server, "http", "")).endsWith("failure: .");
    } finally {
      for (Socket socket : queued) {
        socket.close();
      }
    }
  }

  private String ask(HttpServer server, String scheme, String trusted) throws IOException {
    String authority = TwoAddresses.HOST + ":" + server.getAddress().getPort();
    server.createContext(
        "/",
        exchange -> {
          boolean isNamed = authority.equals(exchange.getRequestHeaders().getFirst("Host"));
          exchange.sendResponseHeaders(isNamed ? 204 : 421, -1);
          exchange.close();
        });
    server.start();
    try {
      return TwoAddresses.run(
          HttpDialerTest.class, folder, scheme + "://" + authority + "/" + trusted);
    } finally {
      server.stop(0);
    }
  }

  private static SSLContext context(SslContextBuilder builder) throws IOException {
    return ((JdkSslContext) builder.sslProvider(SslProvider.JDK).build()).context();
  }

  /** In a process of its own. The argument has a URL, and may have a certificate to trust. */
  public static void main(String[] args) throws IOException {
    TwoAddresses.begin();
    String[] words = args[0].split(" ", 2);
    if (words.length > 1) {
      SSLContext.setDefault(
          context(SslContextBuilder.forClient().trustManager(new File(words[1]))));
    }
    HttpUrl url = HttpUrl.of(URI.create(words[0]));
    String failure = HttpCall.get(url, Duration.ofSeconds(40)).join().failure();
    System.out.println("failure: " + failure + ".");
    System.exit(0);
  }
}
