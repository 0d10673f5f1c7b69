package io.ringdaemon.daemon.interop;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.Processes;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import tools.jackson.databind.JsonNode;

/** Another program on loopback, whose rings have pages. */
abstract class Partner implements AutoCloseable {
  static final int HEARTBEAT_SECONDS = 2;

  private static final HttpClient HTTP =
      HttpClient.newBuilder()
          .version(HttpClient.Version.HTTP_1_1)
          .connectTimeout(Duration.ofSeconds(2))
          .build();

  final String id;
  final Path output;
  private final Path log;
  private final int port;
  private final Process process;

  /** Starts a program that serves HTTP on {@code port}. */
  Partner(String id, Path folder, int port, List<String> command) throws IOException {
    this.id = id;
    this.port = port;
    this.output = folder.resolve(id + ".out");
    this.log = folder.resolve(id + ".log");
    ProcessBuilder program = new ProcessBuilder(command).directory(folder.toFile());
    program.environment().put("TZ", "UTC");
    process = program.redirectError(log.toFile()).redirectOutput(output.toFile()).start();
  }

  /** The path of a ring's page. */
  abstract String path(String ring);

  /** An instance of our page, in the form that this program's page has. */
  abstract JsonNode translated(JsonNode shard);

  /** Waits until our page of a ring shows the same instances, tokens, states, zones and times. */
  void awaitSameShards(Cluster cluster, DaemonProcess daemon, String ring) {
    cluster.await(
        Duration.ofMinutes(2),
        "the same shards of " + ring,
        () -> {
          assertRuns();
          Map<String, JsonNode> ours = shards(daemon, ring);
          ours.replaceAll((instance, shard) -> translated(shard));
          return List.of(shards(ring), ours);
        },
        both -> !both.get(0).isEmpty() && both.get(0).equals(both.get(1)));
  }

  /** 0 if it can't be reached. */
  int status(String path) throws InterruptedException {
    return ask(request(path)).map(HttpResponse::statusCode).orElse(0);
  }

  void assertRuns() {
    assertThat(process.isAlive()).as("%s runs: see %s", id, log).isTrue();
  }

  /** The page people look at; empty if it can't be reached. */
  String page(String ring) throws InterruptedException {
    return ask(request(path(ring))).map(HttpResponse::body).orElse("");
  }

  /** What a page says as JSON; an empty object if it can't be reached. */
  JsonNode json(String path) throws InterruptedException {
    return ask(request(path).header("Accept", "application/json"))
        .filter(answer -> answer.body().startsWith("{")) // HTML while it starts
        .map(answer -> DaemonProcess.JSON.readTree(answer.body()))
        .orElseGet(DaemonProcess.JSON::createObjectNode);
  }

  /** The instances on its page, by ID; empty if it can't be reached. */
  Map<String, JsonNode> shards(String ring) throws InterruptedException {
    return shards(json(path(ring)));
  }

  /** The same on a daemon's page. */
  static Map<String, JsonNode> shards(DaemonProcess daemon, String ring)
      throws InterruptedException {
    return daemon
        .ask(daemon.to("/" + ring + "/ring").header("Accept", "application/json"))
        .filter(answer -> answer.statusCode() == 200)
        .map(answer -> shards(DaemonProcess.JSON.readTree(answer.body())))
        .orElseGet(TreeMap::new);
  }

  private static Map<String, JsonNode> shards(JsonNode page) {
    Map<String, JsonNode> shards = new TreeMap<>();
    page.path("shards").forEach(shard -> shards.put(shard.path("id").asString(""), shard));
    return shards;
  }

  /** Presses "Forget" on its page; the status of the answer. */
  int forget(String ring, String instance) throws InterruptedException {
    return post(
        path(ring),
        BodyPublishers.ofString("forget=" + instance),
        "Content-Type",
        "application/x-www-form-urlencoded");
  }

  /** How often it logged that a CAS came too late and was made again. */
  long conflicts() throws IOException {
    try (var lines = Files.lines(log)) {
      return lines
          .filter(line ->
              line.contains("failed to CAS, revision and version did not match in etcd")
                  || line.contains("error CASing, trying again"))
          .count();
    }
  }

  /** Sends a request with a body; the status of the answer, 0 if there is none. */
  int post(String path, HttpRequest.BodyPublisher body, String... headers)
      throws InterruptedException {
    return ask(request(path).headers(headers).POST(body)).map(HttpResponse::statusCode).orElse(0);
  }

  private HttpRequest.Builder request(String path) {
    return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
        .timeout(Duration.ofSeconds(5));
  }

  private static Optional<HttpResponse<String>> ask(HttpRequest.Builder request)
      throws InterruptedException {
    try {
      return Optional.of(HTTP.send(request.build(), HttpResponse.BodyHandlers.ofString()));
    } catch (IOException unreachable) {
      return Optional.empty();
    }
  }

  /** STOP or CONT. */
  void signal(String signal) throws IOException, InterruptedException {
    new ProcessBuilder("kill", "-" + signal, Long.toString(process.pid())).start().waitFor();
  }

  /** SIGTERM: it leaves its rings, which takes a while. */
  void terminate() {
    process.destroy();
  }

  void awaitEnd(Duration limit) throws InterruptedException {
    if (!process.waitFor(limit.toSeconds(), TimeUnit.SECONDS)) {
      throw new AssertionError(id + " does not end within " + limit);
    }
  }

  /** SIGKILL, and waits. */
  @Override
  public void close() {
    Processes.kill(process);
  }
}
