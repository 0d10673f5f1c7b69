package io.ringdaemon.feature.registrations;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.cli.Main;
import io.ringdaemon.daemon.cli.Outcome;
import io.ringdaemon.daemon.console.FakeDaemon;
import io.ringdaemon.daemon.console.ManualTicker;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(180)
class RegisterCommandTest {
  private static final String PATH = "/api/v1/rings/web/registrations/w";

  private final FakeDaemon daemon = new FakeDaemon();
  private final ManualTicker ticker = new ManualTicker();

  @AfterEach
  void stop() {
    daemon.close();
  }

  private Outcome refused(int status, String type) {
    daemon.answer("PUT " + PATH, status, "{'type':'/problems/" + type + "','detail':'No.'}");
    return register();
  }

  private Outcome register() {
    return Outcome.of(
        ticker, "register", "web", "--id=w", "--port=9000", "--ttl=1s", "--url=" + daemon.url());
  }

  @ParameterizedTest
  @CsvSource({
    "400, bad-request, 2, ring-daemon: No.",
    "403, forbidden, 1, ring-daemon: No.",
    "404, not-found, 1, ring-daemon: No.",
    "503, too-many-registrations, 1, ring-daemon: No."
  })
  void aRefusalThatWillNotPassEndsItAtOnce(int status, String type, int code, String message) {
    Outcome outcome = refused(status, type);
    assertThat(outcome.code()).isEqualTo(code);
    assertThat(outcome.err()).endsWith(message + "\n").hasLineCount(1);
    assertThat(ticker.elapsed()).isZero();
  }

  @ParameterizedTest
  @CsvSource({"409, id-taken", "503, starting"})
  void itWaitsTwiceTheTtlAndSaysSoOnce(int status, String type) {
    assertThat(refused(status, type))
        .isEqualTo(new Outcome(1, "", "ring-daemon: Waiting: No.\nring-daemon: No.\n"));
    assertThat(ticker.elapsed()).hasSeconds(2);
  }

  @Test
  void anotherServerMeansThatTheDaemonCanNotBeReached() {
    daemon.foreign();
    assertThat(register().code()).isEqualTo(3);
  }

  /** In a process of its own, because the command takes over the signals. */
  @Test
  @Tag("slow")
  void itChecksTheAddressThatTheDaemonPublishes() throws Exception {
    try (var onLocalhost = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
      int port = onLocalhost.getLocalPort();
      String answer = "{'registeredAt':'then','validMillis':10000,'address':'127.0.0.2:%d'}";
      daemon.answer("PUT " + PATH, 200, answer.formatted(port)).answer("DELETE " + PATH, 204, "");
      Process process =
          new ProcessBuilder(
                  Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                  "-XX:TieredStopAtLevel=1",
                  "-cp",
                  System.getProperty("java.class.path"),
                  Main.class.getName(),
                  "register",
                  "web",
                  "--id=w",
                  "--port=" + port,
                  "--url=" + daemon.url())
              .redirectErrorStream(true)
              .redirectOutput(ProcessBuilder.Redirect.DISCARD)
              .start();
      try {
        awaitRequest("listens only on loopback, but the ring shows 127.0.0.2:" + port);
        assertThat(daemon.requests()).noneMatch(request -> request.contains("ACTIVE"));
        try (var published = new ServerSocket(port, 50, InetAddress.getByName("127.0.0.2"))) {
          awaitRequest("ACTIVE");
          assertThat(published.isBound()).isTrue();
        }
        process.destroy();
        assertThat(process.waitFor(1, TimeUnit.MINUTES)).isTrue();
        assertThat(process.exitValue()).isZero();
        awaitRequest("LEAVING");
        awaitRequest("DELETE ");
      } finally {
        process.destroyForcibly();
      }
    }
  }

  private void awaitRequest(String part) {
    Awaitility.await(part)
        .atMost(Duration.ofMinutes(1))
        .until(() -> daemon.requests().stream().anyMatch(request -> request.contains(part)));
  }
}
