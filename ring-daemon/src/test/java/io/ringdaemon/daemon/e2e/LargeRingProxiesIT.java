package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.contentOf;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.ringdaemon.FreePorts;
import io.ringdaemon.Processes;
import io.ringdaemon.Safety;
import io.ringdaemon.Stalls;
import io.ringdaemon.daemon.cli.Outcome;
import io.ringdaemon.daemon.console.FakeDaemon;
import io.ringdaemon.daemon.console.JsonTree;
import io.ringdaemon.daemon.process.ProcessGroup;
import io.ringdaemon.token.HashFunction;
import java.io.IOException;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/** The Lua file and the templates in HAProxy and nginx, with made-up rings and awkward names. */
@Tag("slow")
class LargeRingProxiesIT {
  private static final Duration SOON = Duration.ofMinutes(2);

  /** Requests wait this long for the ring. No stall excuses an earlier answer that is wrong. */
  private static final Duration MAX_WAIT = Duration.ofSeconds(5);

  private static final List<String> NAMES =
      List.of("w@eu", "w eu", "w_eu", "w%eu", "[w]", "zürich", "a\"]},\"address\":\"b", "#$x\\");

  @TempDir Path folder;
  private final FakeDaemon daemon = new FakeDaemon();
  private final HttpClient http = HttpClient.newHttpClient();
  private final List<Process> started = new ArrayList<>();
  private final TreeMap<Long, String> owners = new TreeMap<>();

  @AfterEach
  void stop() {
    started.forEach(Processes::kill);
    daemon.close();
  }

  /** Every seventh host is down. Some tokens are those of the keys that are asked for. */
  private void ring(int hosts, int tokens) {
    Random random = new Random(hosts);
    ObjectNode ring = JsonTree.NODES.objectNode().put("ring", "default").put("keyHash", "mixed");
    for (int i = 0; i < hosts; i++) {
      String host = List.of("127.0.0.1", "::1", "localhost").get(i % 3);
      boolean up = i % 7 != 6;
      ArrayNode list =
          ring.withArrayProperty("instances")
              .addObject()
              .put("id", NAMES.get(i % NAMES.size()) + i / NAMES.size())
              .put("address", (host.equals("::1") ? "[::1]" : host) + ":" + (9000 + i))
              .put("state", "ACTIVE")
              .put("status", up ? "healthy" : "down")
              .putArray("tokens");
      for (int t = 0; t < tokens; t++) {
        long token = t == 0 ? tokenOf("user-" + i) : random.nextLong(1L << 32);
        if (!up || owners.putIfAbsent(token, host + " " + (9000 + i)) == null) {
          list.add(token);
        }
      }
    }
    String json = ring.toString();
    daemon
        .answer("GET /api/v1/rings/default", 200, json)
        .answer( // the long polls, which this daemon answers at once
            "GET /api/v1/rings/default?tokens=true&keyHashes=fnv1a,mixed&wait=10s&index=7",
            200,
            "{'instances':[]}");
  }

  private static long tokenOf(String key) {
    return Integer.toUnsignedLong(HashFunction.MIXED.tokenOf(key));
  }

  @ParameterizedTest
  @CsvSource({"1, 1", "3, 2", "3, 20", "10, 2048", "200, 128"})
  void haProxyKnowsTheOwnersFromItsFirstRequest(int hosts, int tokens) throws Exception {
    ring(hosts, tokens);
    int port = FreePorts.one();
    Files.writeString(
        folder.resolve("haproxy.cfg"),
        Docs.block("routing.md", "haproxy")
            .replace(":8001", "127.0.0.1:" + port)
            .replace("/usr/share/ring-daemon/lib", Programs.ROOT + "/ring-daemon/src/package")
            .replaceFirst(
                "do-resolve.*",
                "return status 200 content-type text/plain lf-string"
                    + " \"%[var(txn.owner_ip)]%[var(txn.owner_host)] %[var(txn.owner_port)]\""));
    Stalls.repeatIfStalled(
        Duration.ofSeconds(1),
        () -> {
          started.forEach(Processes::kill);
          long began = System.nanoTime();
          start("haproxy", "-db", "-f", "haproxy.cfg");
          String first =
              await()
                  .atMost(SOON)
                  .pollInterval(Duration.ofMillis(10))
                  .ignoreExceptionsInstanceOf(ConnectException.class)
                  .until(() -> ask(port, "user-0"), Objects::nonNull);
          if (!first.equals(owner("user-0")) && System.nanoTime() - began < MAX_WAIT.toNanos()) {
            throw new Safety.Violation("The first request didn't wait for the ring: " + log());
          }
          assertThat(first).as(this::log).isEqualTo(owner("user-0"));
        });
    for (int i = 0; i < 300; i++) {
      assertThat(ask(port, "user-" + i)).isEqualTo(owner("user-" + i));
    }
  }

  private String owner(String key) {
    return Objects.requireNonNullElse(owners.higherEntry(tokenOf(key)), owners.firstEntry())
        .getValue();
  }

  private String ask(int port, String key) throws IOException, InterruptedException {
    var request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port)).timeout(SOON);
    return http.send(request.header("X-User", key).build(), HttpResponse.BodyHandlers.ofString())
        .body();
  }

  @Test
  void haProxyAndNginxAcceptTheirTemplates() throws Exception {
    ring(200, 1);
    Files.writeString(
        folder.resolve("haproxy.cfg"),
        "frontend in\n bind unix@socket\n default_backend default\n" + filled("haproxy"));
    assertThat(start("haproxy", "-c", "-f", "haproxy.cfg").waitFor()).as(this::log).isZero();
    Files.writeString(
        folder.resolve("nginx.conf"),
        """
        pid pid; error_log stderr; events {}
        http {
          access_log off; client_body_temp_path temp; proxy_temp_path temp;
          fastcgi_temp_path temp; uwsgi_temp_path temp; scgi_temp_path temp;
          %s
        }
        """
            .formatted(filled("nginx")));
    assertThat(start("nginx", "-t", "-p", ".", "-c", "nginx.conf").waitFor())
        .as(this::log)
        .isZero();
  }

  /** The second change of each pair comes at another point of the reload for the first. */
  @Test
  void haProxyMissesNoChangeWhileItReloads() throws Exception {
    assertThat(start("socat", "-V").waitFor()).isZero();
    int port = FreePorts.one();
    answerWith(port, "started");
    start("haproxy", ("-f haproxy.cfg " + ProxyRecipes.HAPROXY_MASTER).split(" ", -1));
    awaitAnswer(port, "started");
    for (int millis = 10; millis <= 320; millis *= 2) {
      answerWith(port, "first");
      reload();
      Thread.sleep(millis);
      String second = "after-" + millis;
      answerWith(port, second);
      reload();
      awaitAnswer(port, second);
    }
  }

  private void awaitAnswer(int port, String text) {
    await()
        .atMost(SOON)
        .ignoreExceptionsInstanceOf(IOException.class)
        .until(() -> ask(port, "a"), text::equals);
  }

  private void answerWith(int port, String text) throws IOException {
    String config =
        """
        global
          maxconn 10
        frontend app
          mode http
          bind 127.0.0.1:%d
          http-request return status 200 content-type text/plain string %s
        """;
    Path next = Files.writeString(folder.resolve("next.cfg"), config.formatted(port, text));
    Files.move(next, folder.resolve("haproxy.cfg"), StandardCopyOption.ATOMIC_MOVE);
  }

  private void reload() throws IOException {
    assertThat(start("sh", "-c", ProxyRecipes.haproxyReload()).onExit())
        .as(this::log)
        .succeedsWithin(SOON)
        .returns(0, Process::exitValue);
  }

  private String filled(String template) {
    String text =
        Outcome.inRealTime("ring", "default", "--url=" + daemon.url(), "--template=" + template)
            .out();
    assertThat(text.lines().filter(line -> line.contains("server "))).hasSize(owners.size());
    return text;
  }

  private Process start(String program, String... arguments) throws IOException {
    var found = ProcessGroup.find(program, System.getenv("PATH") + ":/usr/sbin:/usr/local/sbin");
    assumeTrue(found.isPresent(), "needs " + program);
    List<String> command = new ArrayList<>(List.of(found.get().toString()));
    command.addAll(List.of(arguments));
    ProcessBuilder builder =
        new ProcessBuilder(command)
            .directory(folder.toFile())
            .redirectErrorStream(true)
            .redirectOutput(folder.resolve("log").toFile());
    builder.environment().put("RING_DAEMON_PORT", "" + URI.create(daemon.url()).getPort());
    Process process = builder.start();
    started.add(process);
    return process;
  }

  private String log() {
    return contentOf(folder.resolve("log").toFile());
  }
}
