package io.ringdaemon.daemon.console;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringdaemon.Stalls;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** The client against the bytes that a daemon, or a proxy before it, may send. */
@Timeout(120)
class DaemonConnectionTest {
  private static final String HEAD =
      "HTTP/1.1 200 OK\r\nX-RING-DAEMON: 1\r\ncontent-type: application/json\r\n";
  private static final String SIZED = HEAD + "Content-Length: 7\r\n\r\n{\"a\":1}";
  private static final String CHUNKED = HEAD + "Transfer-Encoding: chunked\r\n\r\n";

  private final ServerSocket server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
  private final List<String> requests = new CopyOnWriteArrayList<>();

  DaemonConnectionTest() throws IOException {}

  @AfterEach
  void stop() throws IOException {
    server.close();
  }

  /** Each connection is closed after these responses. Requests are noted with its number. */
  private DaemonClient serving(String... responses) {
    var thread = new Thread(() -> serve(responses));
    thread.setDaemon(true);
    thread.start();
    return new DaemonClient(
        DaemonOptions.find(DaemonOptions.finder("127.0.0.1:" + server.getLocalPort() + "/prefix/")),
        Patience.of(Duration.ofMinutes(1)),
        Ticker.SYSTEM);
  }

  private void serve(String... responses) {
    for (int number = 1; !server.isClosed(); number++) {
      try (Socket client = server.accept()) {
        var in = new BufferedReader(new InputStreamReader(client.getInputStream(), ISO_8859_1));
        for (String response : responses) {
          List<String> head = in.lines().takeWhile(line -> !line.isEmpty()).toList();
          head.stream().findFirst().map((number + " ")::concat).ifPresent(requests::add);
          client.getOutputStream().write(response.getBytes(ISO_8859_1));
        }
      } catch (IOException | UncheckedIOException gone) {
        // the client has closed the connection, or the test is over
      }
    }
  }

  static Stream<String> valid() {
    return Stream.of(
        SIZED,
        "HTTP/1.1 100 Continue\r\n\r\n" + SIZED,
        CHUNKED + "2;note\r\n{\"\r\nA\r\na\":1}     \r\n0\r\nTrailer: x\r\n\r\n",
        HEAD.replace("1.1", "1.0") + "\r\n{\"a\":1}");
  }

  @ParameterizedTest
  @MethodSource("valid")
  void allFormsOfABodyAreReadAndAClosedConnectionIsReplaced(String response) {
    DaemonClient client = serving(response);
    assertThat(client.get("/x?y=%20").body()).hasToString("{\"a\":1}");
    assertThat(client.get("/z").body()).hasToString("{\"a\":1}");
    assertThat(requests)
        .containsExactly("1 GET /prefix/x?y=%20 HTTP/1.1", "2 GET /prefix/z HTTP/1.1");
  }

  static Stream<String> invalid() {
    return Stream.of(
        "HTTP/1.1 OK\r\n\r\n",
        HEAD + "Content-Length: -1\r\n\r\n{}",
        CHUNKED + "many\r\n",
        HEAD + "More: x\r\n".repeat(8000) + "\r\n{}",
        "HTTP/1.1 100 Continue\r\n\r\n".repeat(3000) + SIZED);
  }

  @ParameterizedTest(name = "{index}")
  @MethodSource("invalid")
  void aResponseThatIsInvalidOrEndlessIsRefused(String response) {
    assertThatThrownBy(() -> serving(response).get("/x")).hasMessageContaining("isn't ring-daemon");
  }

  static Stream<String> cut() {
    return Stream.of("", HEAD + "Content-Length: 8\r\n\r\n{\"a\":1}", CHUNKED + "2\r\n{}\r\n");
  }

  @ParameterizedTest(name = "{index}")
  @MethodSource("cut")
  void aResponseThatIsCutIsRefused(String response) {
    assertThatThrownBy(() -> serving(response).get("/x"))
        .hasMessageContaining("ended without a whole answer");
  }

  @ParameterizedTest
  @CsvSource({
    "401, Use --user=NAME",
    "403, rules for access",
    "308, 'redirects to https://ring.test/x?***,'",
    "502, no answer from the daemon",
    "504, no answer from the daemon",
    "429, Check its log"
  })
  void theStatusOfAProxyIsNamed(int status, String advice) {
    String response = "HTTP/1.1 " + status + " X\r\nLocation: https://ring.test/x?key=1\r\n\r\n";
    assertThatThrownBy(() -> serving(response).get("/x"))
        .hasMessageContainingAll("status " + status, advice);
  }

  @Test
  @Tag("slow")
  void aConnectionIsUsedAgain() {
    String empty = HEAD.replace("200 OK", "204 No Content") + "\r\n";
    // It is kept for some seconds only, which a busy machine can miss.
    DaemonClient client = serving(empty, empty);
    Stalls.repeatIfStalled(
        Duration.ofSeconds(1),
        () -> {
          assertThat(client.get("/x").ok()).isTrue();
          assertThat(client.get("/x").ok()).isTrue();
          assertThat(requests.stream().distinct().count()).isLessThan(requests.size());
        });
  }

  @Test
  void aChangeGetsANewConnection() {
    assertThat(serving(SIZED).change("POST", "/x", null).ok()).isTrue();
    assertThat(requests)
        .containsExactly("1 GET /prefix/version HTTP/1.1", "2 POST /prefix/x HTTP/1.1");
  }
}
