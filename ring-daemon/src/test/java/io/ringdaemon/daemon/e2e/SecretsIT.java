package io.ringdaemon.daemon.e2e;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import io.ringdaemon.daemon.harness.Requests;
import io.ringdaemon.feature.locks.FakeLocks;
import io.ringdaemon.web.FakeService;
import io.ringdaemon.web.Site;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Base64;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Puts a marked secret wherever one can be, and looks for it with a reader's rights. The routes
 * come from the daemon and from the links of its pages, so a new one is tested without being named
 * here. {@code SecretOptionsTest} does the same for options.
 */
@Tag("slow")
class SecretsIT {
  private static final Duration SOON = Duration.ofMinutes(1);
  private static final String OPERATOR = "MARKoperator-token-1";
  private static final Pattern LINK = Pattern.compile("href=\"([^\"#]+)");
  private static final Pattern MARK = Pattern.compile("MARK[a-z]+");
  private static final Pattern BASE64 = Pattern.compile("(?:[A-Za-z0-9+/]{4}){2,}");

  /** The options, for a server at %1$s that refuses every request, and repeats its URL. */
  private static final String CONFIG =
      """
      server: {auth_file: "%2$s/http.auth", log_level: debug}
      locks: {enabled: true}
      ha: {enabled: true, listen_address: "127.0.0.1:%3$d", forward_to: ["%1$s/MARKreceiver1?id=MARKreceiver2"]}
      targets: {node: {urls: ["%1$s/MARKtargets1?id=MARKtargets2"]}}
      on_problem: [{webhook: "%1$s/MARKwebhook1?id=MARKwebhook2"}, {command: %4$s}]
      jobs: {on_failure: [{webhook: "%1$s/MARKwebhook3", retries: 0}, {command: %4$s}]}
      rings:
        default:
          leader_election: {policy: oldest, on_leader_start: [{command: %4$s}, {command: [echo, MARKargument]}]}
        checked:
          kvstore: {etcd: {username: u, password: MARKetcd}, consul: {acl_token: MARKconsul}}
          checks: [{exec: %4$s, interval: 1s}, {http: "%1$s/MARKcheck1?id=MARKcheck2", interval: 1s}]
      """;

  private static final String FAILING =
      "[sh, -c, 'echo no postgres://app:$0@db with $1; exit 1', MARKa, MARKargument]";

  private final HttpClient http = HttpClient.newHttpClient();
  @TempDir Path folder;
  private DaemonProcess node;

  private static HttpServer echoingServer() throws IOException {
    var server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        call -> {
          call.getRequestBody().readAllBytes();
          call.sendResponseHeaders(500, 0);
          call.getResponseBody().write(("no " + call.getRequestURI()).getBytes(UTF_8));
          call.close();
        });
    server.start();
    return server;
  }

  /** On a busy machine a stall can pass the lead on, so a request may meet no leader. */
  private JsonNode change(String method, String path, String body) throws Exception {
    return Requests.succeed(
        node.to(path).header("Authorization", "Bearer " + OPERATOR),
        method,
        body.replace('\'', '"'));
  }

  private void storeSecrets(Cluster cluster) throws Exception {
    cluster.until(SOON, "one leads", () -> !node.leader().isEmpty());
    change(
        "PUT",
        "/api/v1/pools/it",
        "{'items': [{'name': 'it', 'data': 'MARKdata'}, 'rtsp://a:MARKname@b']}");
    change("PUT", "/v1/kv/it", "MARKvalue");
    change("POST", "/api/v1/jobs/it/begin?every=1h&now=true&holder=h", "");
    change(
        "POST",
        "/api/v1/jobs/it/end?holder=h&exit_code=1&stderr=MARKstderr&reason=db://a:MARKreason@b",
        "");
    change(
        "PUT",
        "/api/v1/rings/it/registrations/it",
        "{'incarnation': 'a', 'port': 1, 'state': 'ACTIVE', 'ttl': '5m', 'failing': 'db://a:MARKfailing@b'}");
    failWork(cluster, "/api/v1/pools/it", "/workers/it");
    failWork(cluster, "/api/v1/elections/it", "/candidates/it");
  }

  /** Gives up all that it is granted, until an operator sees the error. */
  private void failWork(Cluster cluster, String path, String worker) {
    ObjectNode renewal =
        DaemonProcess.JSON
            .createObjectNode()
            .put("incarnation", "a")
            .put("seen", 0)
            .put("lease", "5m");
    cluster.until(
        SOON,
        path + " has an error",
        () -> {
          JsonNode lease = change("POST", path + worker + "?wait=0s", renewal.toString());
          renewal.set("seen", lease.path("version")).set("released", lease.path("hold"));
          ObjectNode failed = renewal.putObject("failed");
          lease.path("hold").propertyNames().forEach(item -> failed.put(item, "MARKerror"));
          return change("GET", path, "").toString().contains("MARKerror");
        });
  }

  /** A request of one series, in a block of Snappy that is a single literal. */
  private void sendSample(int proxy) throws Exception {
    String series = "\n\f\n\7cluster\22\1c\n\20\n\13__replica__\22\1a\22\2\20\1";
    String request = "\n" + (char) series.length() + series;
    String block = "" + (char) request.length() + (char) ((request.length() - 1) << 2);
    byte[] head = block.getBytes(ISO_8859_1);
    http.send(
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + proxy + "/api/v1/write"))
            .header("Content-Type", "application/x-protobuf")
            .POST(
                BodyPublishers.concat(
                    BodyPublishers.ofByteArray(head), BodyPublishers.ofString(request)))
            .build(),
        BodyHandlers.discarding());
  }

  /** Each parameter becomes "it", and the name of a ring also each other ring's. */
  private Stream<String> routes() throws Exception {
    Set<String> patterns =
        new TreeSet<>(node.json("/api/v1/openapi.json").path("paths").propertyNames());
    new Site(new FakeService().with(new FakeLocks().feature()))
        .router
        .routes()
        .forEach(route -> patterns.add(route.split(" ", 2)[1]));
    return patterns.stream()
        .flatMap(
            path -> Stream.of("default", "checked", "it").map(ring -> path.replace("{name}", ring)))
        .flatMap(path -> Stream.of("it", "one").map(name -> path.replaceAll("\\{[^}]+}", name)))
        .flatMap(path -> Stream.of("", "?raw", "?recurse", "?format=text").map(path::concat));
  }

  /** All that a reader gets, by where it came from. */
  private Map<String, String> readEverything() throws Exception {
    Map<String, String> answers = new TreeMap<>();
    Set<URI> seen = new HashSet<>();
    URI root = node.to("/").build().uri();
    Deque<URI> waiting = new ArrayDeque<>(routes().map(root::resolve).toList());
    while (!waiting.isEmpty()) {
      URI next = waiting.remove();
      if (!root.getAuthority().equals(next.getAuthority())
          || next.getPath().matches("/docs/.*|/watch")
          || !seen.add(next)) {
        continue;
      }
      for (String type : List.of("text/html", "application/json")) {
        String body =
            http.send(
                    HttpRequest.newBuilder(next).timeout(SOON).header("Accept", type).build(),
                    BodyHandlers.ofString())
                .body();
        answers.put(next + " as " + type, body);
        LINK.matcher(body)
            .results()
            .map(it -> it.group(1).replace("&amp;", "&"))
            .filter(it -> !it.startsWith("data:"))
            .forEach(it -> waiting.add(next.resolve(it)));
      }
    }
    return answers;
  }

  private Map<String, String> debugArchive() throws IOException {
    Path token = Files.writeString(folder.resolve("token"), OPERATOR);
    Path file = folder.resolve("debug.zip");
    assertThat(Commands.run(node, "debug --token-file=" + token + " --file=" + file))
        .startsWith("0 ");
    Map<String, String> files = new TreeMap<>();
    try (ZipFile archive = new ZipFile(file.toFile())) {
      for (var entry : archive.stream().toList()) {
        files.put(entry.getName(), new String(archive.getInputStream(entry).readAllBytes(), UTF_8));
      }
    }
    return files;
  }

  private static List<String> marksIn(Map<String, String> texts) {
    return texts.entrySet().stream()
        .flatMap(text ->
            Stream.concat(
                    Stream.of(text.getValue()),
                    BASE64
                        .matcher(text.getValue())
                        .results()
                        .map(it -> new String(Base64.getDecoder().decode(it.group()), UTF_8)))
                .flatMap(it -> MARK.matcher(it).results())
                .map(it -> it.group() + " in " + text.getKey()))
        .distinct()
        .toList();
  }

  @Test
  void noReaderNoArchiveAndNoLogGetsASecret() throws Exception {
    HttpServer server = echoingServer();
    int proxy = DaemonProcess.freePort();
    Files.writeString(
        folder.resolve("http.auth"), "reader anonymous\noperator token admin " + OPERATOR);
    String url = "http://127.0.0.1:" + server.getAddress().getPort();
    Path config =
        Files.writeString(
            folder.resolve("ring.yaml"), CONFIG.formatted(url, folder, proxy, FAILING));
    try (Cluster cluster = new Cluster(folder)) {
      node = cluster.add("one", DaemonProcess.freePort(), List.of("--config.file=" + config));
      cluster.until(
          SOON, "it has led", () -> node.json("/api/v1/health").toString().contains("hook_failed"));
      cluster.add(
          "two",
          DaemonProcess.freePort(),
          List.of(
              "--join=127.0.0.1:" + node.gossipPort,
              "--set=locks.enabled=true",
              "--set=rings.default.leader_election.policy=oldest"));
      cluster.until(SOON, "they gossip", () -> node.page("/api/v1/members").contains("two"));
      storeSecrets(cluster);
      Commands.run(
          node,
          "status --test-message --token-file="
              + Files.writeString(folder.resolve("token"), OPERATOR));
      cluster.until(
          SOON,
          "all have failed",
          () -> {
            sendSample(proxy);
            String health = node.json("/api/v1/health").toString();
            return Stream.of(
                    "samples_undelivered",
                    "hook_failed",
                    "instance_failing",
                    "targets_unscraped",
                    "job_failing")
                .allMatch(health::contains);
          });

      Map<String, String> answers = readEverything();
      assertThat(answers.keySet())
          .anyMatch(it -> it.contains("viewKey="))
          .anyMatch(it -> it.contains("viewMsg="));
      assertThat(marksIn(answers)).isEmpty();
      assertThat(marksIn(debugArchive())).isEmpty();
      String log = Files.readString(node.log);
      assertThat(log).contains("has printed: no postgres://app:");
      assertThat(marksIn(Map.of("the log", log))).isEmpty();
      assertThat(node.status("/v1/kv/it")).isEqualTo(403);
    } finally {
      server.stop(0);
    }
  }
}
