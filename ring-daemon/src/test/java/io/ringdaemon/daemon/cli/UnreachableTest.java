package io.ringdaemon.daemon.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.FreePorts;
import io.ringdaemon.Stalls;
import io.ringdaemon.daemon.console.FakeDaemon;
import io.ringdaemon.daemon.console.StartAdvice;
import io.ringdaemon.daemon.console.Ticker;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Whatever is at the other end: one line and exit code 3, and no command waits forever. */
@Tag("slow")
@Timeout(120)
class UnreachableTest {
  static Stream<List<String>> commands() {
    return Stream.of(
        List.of("rings"),
        List.of("status"),
        List.of("members"),
        List.of("ring", "default"),
        List.of("owners", "default", "k"),
        List.of("leader", "default"),
        List.of("leader", "default", "--watch"),
        List.of("forget", "default", "x"),
        List.of("forget", "default", "--all-unhealthy"),
        List.of("join", "127.0.0.1:1"),
        List.of("leave"));
  }

  /** One that reads and one that changes something: all others send requests as these do. */
  static Stream<List<String>> readAndChange() {
    return Stream.of(List.of("rings"), List.of("join", "127.0.0.1:1"));
  }

  @ParameterizedTest
  @MethodSource("commands")
  void aClosedPortIsToldWithTheNextStep(List<String> command) {
    expect(
        Stream.concat(command.stream(), Stream.of("--request-timeout=200ms")).toList(),
        "http://127.0.0.1:" + FreePorts.one(),
        "Can't reach URL: connection refused. " + StartAdvice.of(true, Path.of("/")));
  }

  @Test
  void theNextStepFitsHowTheDaemonIsStarted(@TempDir Path root) throws IOException {
    Files.createFile(
        Files.createDirectories(root.resolve("lib/systemd/system")).resolve("ring-daemon.service"));
    assertThat(StartAdvice.of(true, root)).contains("\"ring-daemon run\"");

    Files.createDirectories(root.resolve("run/systemd/system"));
    assertThat(StartAdvice.of(true, root)).contains("\"systemctl start ring-daemon\"");
    assertThat(StartAdvice.of(false, root)).contains("on that host");
  }

  @ParameterizedTest
  @MethodSource("readAndChange")
  void aSilentPortIsToldInTime(List<String> command) throws IOException {
    try (var socket = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
      String url = "http://127.0.0.1:" + socket.getLocalPort();
      expect(
          command,
          url,
          "No answer from URL within 1.5 s. The daemon is stuck or overloaded, or another program"
              + " uses this port. See --url=URL.");
    }
  }

  @Test
  void aChangeWithoutAnAnswerMayHaveBeenMade() {
    var testEnded = new CompletableFuture<String>();
    try (var daemon = new FakeDaemon().answer("POST /api/v1/members/join", 200, testEnded::join)) {
      Outcome outcome = Outcome.of("join", "h:1", "--url=" + daemon.url(), "--request-timeout=5s");
      testEnded.complete("");
      assertThat(outcome.err()).contains("The change may have been made");
    }
  }

  /** The answer comes only after the command has checked that the daemon answers at all. */
  @Test
  void aSlowReadGoesOnIfTheDaemonAnswersOthers() {
    var checked = new CompletableFuture<String>();
    try (var daemon = new FakeDaemon().concurrent().forget("GET /version")) {
      daemon.answer("GET /version", 200, () -> checked.complete("[7]") ? "{}" : "");
      daemon.answer("GET /long", 200, checked::join);
      assertThat(daemon.client(Ticker.SYSTEM).get("/long").body()).hasToString("[7]");
    }
  }

  @ParameterizedTest
  @MethodSource("readAndChange")
  void aHandshakeThatIsNotAnsweredIsToldAsSoonAsSilence(List<String> command) throws IOException {
    try (var socket = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
      expect(
          command,
          "https://127.0.0.1:" + socket.getLocalPort(),
          "No answer from URL within 1.5 s. The daemon is stuck or overloaded, or another program"
              + " uses this port. See --url=URL.");
    }
  }

  @ParameterizedTest
  @MethodSource("readAndChange")
  void anotherHttpServiceIsNotBelieved(List<String> command) {
    try (var other = new FakeDaemon().foreign()) {
      expect(
          command,
          other.url(),
          "The server at URL isn't ring-daemon. Check the port, or use --url=URL.");
    }
  }

  @ParameterizedTest
  @MethodSource("readAndChange")
  void aPageIsNotBelieved(List<String> command) {
    try (var other = new FakeDaemon().contentType("text/html")) {
      other.answer("GET /api/v1/rings", 200, "<html>").answer("GET /version", 200, "<html>");
      expect(
          command,
          other.url(),
          "The server at URL isn't ring-daemon. Check the port, or use --url=URL.");
    }
  }

  @ParameterizedTest
  @MethodSource("readAndChange")
  void whatDoesNotSpeakHttpIsNotBelieved(List<String> command) throws IOException {
    try (var socket = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
      var thread = new Thread(() -> greet(socket));
      thread.setDaemon(true);
      thread.start();
      String url = "http://127.0.0.1:" + socket.getLocalPort();
      expect(
          command, url, "The server at URL isn't ring-daemon. Check the port, or use --url=URL.");
    }
  }

  private static void greet(ServerSocket socket) {
    try {
      while (true) {
        try (Socket caller = socket.accept()) {
          caller
              .getOutputStream()
              .write("SSH-2.0-OpenSSH_9.2\r\n".getBytes(StandardCharsets.US_ASCII));
        }
      }
    } catch (IOException closed) {
      // the test is over
    }
  }

  private static void expect(List<String> command, String url, String line) {
    Outcome expected = new Outcome(3, "", "ring-daemon: " + line.replaceFirst("URL", url) + "\n");
    String[] words =
        Stream.concat(command.stream(), Stream.of("--url=" + url)).toArray(String[]::new);

    Stalls.repeatIfStalled(
        Duration.ofSeconds(1), () -> assertThat(Outcome.inRealTime(words)).isEqualTo(expected));
  }
}
