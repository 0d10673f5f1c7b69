package io.ringdaemon.daemon.hooks;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.ringdaemon.FreePorts;
import io.ringdaemon.daemon.config.HookConfig;
import io.ringdaemon.daemon.hooks.Result.Kind;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/** Real commands and a real HTTP server. */
@Timeout(120)
class HookRunTest {
  private static final ObjectNode EVENT =
      JsonNodeFactory.instance.objectNode().put("epoch", 7).put("text", "It leads.");

  @TempDir Path folder;

  private Result command(Duration timeout, String script) {
    HookConfig hook =
        new HookConfig("", List.of("sh", "-c", script), "", HookConfig.Format.AUTO, timeout, 0);
    return RealHooks.RUN.run(hook, Map.of("LEADER_EPOCH", "7"), EVENT);
  }

  private Result command(String script) {
    return command(Duration.ofSeconds(30), script);
  }

  @Test
  void aCommandHasTheEpochAndOnlyItsExitCodeIsTold() {
    assertThat(command("echo secret; test $LEADER_EPOCH = 7")).isEqualTo(new Result(Kind.OK, ""));
    assertThat(command("echo secret >&2; exit 3"))
        .isEqualTo(new Result(Kind.FAILED, "exit code 3"));
  }

  @Test
  @Tag("slow")
  void aCommandThatHangsIsEndedWithAllItStarted() throws Exception {
    Path pid = folder.resolve("pid");
    Result result =
        command(Duration.ofSeconds(3), "(trap '' TERM; sleep 60) & echo $! >" + pid + "; wait");
    assertThat(result).isEqualTo(new Result(Kind.TIMEOUT, "did not end within 3000 ms"));
    String child = Files.readString(pid).strip();
    assertThat(child).isNotEmpty();
    Awaitility.await()
        .pollDelay(Duration.ZERO)
        .atMost(Duration.ofSeconds(20))
        .until(() -> gone(child));
  }

  private static boolean gone(String pid) {
    try {
      return Files.readString(Path.of("/proc", pid, "stat")).contains(") Z");
    } catch (IOException none) {
      return true;
    }
  }

  @Test
  @Tag("slow")
  void whatACommandSaysNeverStopsIt() {
    Result result = command("head -c 10000000 /dev/zero | tr '\\0' x; exit 1");
    assertThat(result).isEqualTo(new Result(Kind.FAILED, "exit code 1"));
  }

  @Test
  void aCommandThatIsGoneFailsInWords() {
    HookConfig hook =
        new HookConfig(
            "", List.of("/no/such/hook"), "", HookConfig.Format.AUTO, Duration.ofSeconds(30), 0);
    Result result = RealHooks.RUN.run(hook, Map.of(), EVENT);
    assertThat(result).isEqualTo(new Result(Kind.FAILED, "exit code 127 (command not found)"));
  }

  @Test
  void anInterruptCutsItShort() throws Exception {
    CompletableFuture<Result> done = new CompletableFuture<>();
    Thread thread = new Thread(() -> done.complete(command("sleep 60")));
    thread.start();
    thread.interrupt();
    assertThat(done.get().kind()).isEqualTo(Kind.CUT_SHORT);
  }

  @Test
  @Tag("slow")
  void aWebhookIsPostedAndTriedAgain() throws Exception {
    AtomicInteger asked = new AtomicInteger();
    CompletableFuture<String> posted = new CompletableFuture<>();
    HttpServer server = server();
    server.createContext(
        "/",
        exchange -> {
          String body =
              new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
          boolean first = asked.incrementAndGet() == 1;
          exchange.sendResponseHeaders(first ? 503 : 204, -1);
          exchange.close();
          if (!first) {
            posted.complete(body);
          }
        });
    server.start();
    try {
      HookConfig hook =
          new HookConfig(
              "", List.of(), url(server), HookConfig.Format.AUTO, Duration.ofSeconds(30), 3);
      assertThat(RealHooks.RUN.run(hook, Map.of(), EVENT)).isEqualTo(new Result(Kind.OK, ""));
      assertThat(posted.get()).isEqualTo("{\"epoch\":7,\"text\":\"It leads.\"}");
      assertThat(asked.get()).isEqualTo(2);
    } finally {
      server.stop(0);
    }
  }

  @Test
  @Tag("slow")
  void aWebhookThatNeverAnswersOrIsNotThereFails() throws Exception {
    try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      String url = "http://127.0.0.1:" + silent.getLocalPort() + "/hook";
      HookConfig hook =
          new HookConfig("", List.of(), url, HookConfig.Format.AUTO, Duration.ofMillis(300), 0);
      assertThat(RealHooks.RUN.run(hook, Map.of(), EVENT).kind()).isEqualTo(Kind.TIMEOUT);
    }
    String nowhere = "http://127.0.0.1:" + FreePorts.one() + "/hook";
    HookConfig hook =
        new HookConfig("", List.of(), nowhere, HookConfig.Format.AUTO, Duration.ofSeconds(30), 1);
    assertThat(RealHooks.RUN.run(hook, Map.of(), EVENT).kind()).isEqualTo(Kind.FAILED);
  }

  private static HttpServer server() throws Exception {
    return HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
  }

  private static String url(HttpServer server) {
    return "http://127.0.0.1:" + server.getAddress().getPort() + "/hook";
  }
}
