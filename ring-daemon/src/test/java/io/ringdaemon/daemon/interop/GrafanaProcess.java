package io.ringdaemon.daemon.interop;

import io.ringdaemon.Processes;
import io.ringdaemon.daemon.harness.DaemonProcess;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import tools.jackson.databind.JsonNode;

/** A real Loki or Mimir on loopback; nothing of it was written here. */
class GrafanaProcess implements AutoCloseable {
  private static final HttpClient HTTP =
      HttpClient.newBuilder()
          .version(HttpClient.Version.HTTP_1_1)
          .connectTimeout(Duration.ofSeconds(2))
          .build();

  final String id;
  final Path log;
  private final int port;
  private final Process process;

  /**
   * Starts a program.
   *
   * @param program the system property with its path
   * @param port of HTTP
   * @param config its configuration, as YAML
   */
  GrafanaProcess(String program, String id, String target, Path folder, int port, String config)
      throws IOException {
    this.id = id;
    this.port = port;
    this.log = folder.resolve(id + ".log");
    Path file = folder.resolve(id + ".yaml");
    Files.writeString(file, config);
    ProcessBuilder command =
        new ProcessBuilder(
            System.getProperty(program),
            "-config.file=" + file,
            "-target=" + target,
            "-log.level=debug");
    command.environment().put("TZ", "UTC");
    process =
        command
            .directory(folder.toFile())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
  }

  /** The options of a member of a gossip cluster. */
  static String memberlist(String id, int gossipPort, int seed) {
    return """
    {node_name: %s, bind_addr: [127.0.0.1], bind_port: %d, advertise_addr: 127.0.0.1, advertise_port: %2$d, join_members: ["127.0.0.1:%d"]}"""
        .formatted(id, gossipPort, seed);
  }

  /** 0 if it can't be reached. */
  int status(String path) throws InterruptedException {
    return ask(request(path)).map(HttpResponse::statusCode).orElse(0);
  }

  boolean running() {
    return process.isAlive();
  }

  /** The page people look at; empty if it can't be reached. */
  String html(String path) throws InterruptedException {
    return ask(request(path)).map(HttpResponse::body).orElse("");
  }

  /** What a page says as JSON; an empty object if it can't be reached. */
  JsonNode json(String path) throws InterruptedException {
    return ask(request(path).header("Accept", "application/json"))
        .map(answer -> DaemonProcess.JSON.readTree(answer.body()))
        .orElseGet(DaemonProcess.JSON::createObjectNode);
  }

  /** Instances in the JSON of dskit's ring page, theirs or ours, by id. */
  static Map<String, JsonNode> shards(JsonNode page) {
    Map<String, JsonNode> shards = new TreeMap<>();
    page.path("shards").forEach(shard -> shards.put(shard.path("id").asString(""), shard));
    return shards;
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
