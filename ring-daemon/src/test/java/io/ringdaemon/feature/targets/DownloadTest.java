package io.ringdaemon.feature.targets;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.ringdaemon.FreePorts;
import io.ringdaemon.Stalls;
import io.ringdaemon.daemon.TwoAddresses;
import io.ringdaemon.daemon.process.HttpCall;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class DownloadTest {
  private static final Duration SHORT = Duration.ofMillis(300);

  @ParameterizedTest
  @ValueSource(strings = {"", "HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n["})
  @Tag("slow")
  void aServerThatFallsSilentIsGivenUpAndItsConnectionIsClosed(String sent) throws Exception {
    try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      FutureTask<String> request = serve(server, sent);

      failure("http://127.0.0.1:" + FreePorts.one(), Duration.ofMinutes(1)); // loads the classes

      Stalls.repeatIfStalled(
          Duration.ofMillis(200), // the time can be up before the connection is made
          () -> {
            assertThat(failure("http://127.0.0.1:" + server.getLocalPort(), SHORT))
                .isEqualTo("no answer within 300 ms");
            assertThat(request).succeedsWithin(Duration.ofSeconds(10));
          });
    }
  }

  @Test
  void aFailureIsNamedByItsCause() {
    Duration limit = Duration.ofMinutes(1);

    assertThat(failure("http://127.0.0.1:" + FreePorts.one(), limit))
        .isEqualTo("connection refused");
    assertThat(failure("https://a_b.example", limit)).contains("https needs a host name of");
  }

  @ParameterizedTest
  @ValueSource(strings = {TwoAddresses.HOST, TwoAddresses.UNDERSCORED})
  @Tag("slow")
  void aHostMayHaveSeveralAddressesOrAnUnderscore(String name, @TempDir Path folder)
      throws Exception {
    try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      FutureTask<String> request = serve(server, "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n[]");
      String host = name + ":" + server.getLocalPort();

      assertThat(TwoAddresses.run(DownloadTest.class, folder, "http://" + host + "/a?b=%20"))
          .endsWith("[]");
      assertThat(request.get()).contains("GET /a?b=%20 HTTP/1.1", "Host: " + host);
    }
  }

  /** Prints the content of the URL {@code args[0]}, in a process of its own. */
  public static void main(String[] args) throws IOException {
    TwoAddresses.begin();
    System.out.println(read(args[0], Duration.ofMinutes(1)));
  }

  private static String read(String url, Duration limit) throws IOException {
    var bytes = new ByteArrayOutputStream();
    Download.read(url, limit, content -> content.transferTo(bytes));
    return bytes.toString(UTF_8);
  }

  private static String failure(String url, Duration limit) {
    return HttpCall.describe(catchThrowable(() -> read(url, limit)), limit);
  }

  /** Answers one request with {@code response}. Returns it once the client has hung up. */
  private static FutureTask<String> serve(ServerSocket server, String response) {
    var request =
        new FutureTask<>(() -> {
          try (Socket client = server.accept()) {
            InputStream in = client.getInputStream();
            String first = new String(in.readNBytes(1), UTF_8);
            client.getOutputStream().write(response.getBytes(UTF_8));
            return first + new String(in.readAllBytes(), UTF_8);
          }
        });
    var thread = new Thread(request);
    thread.setDaemon(true);
    thread.start();
    return request;
  }
}
