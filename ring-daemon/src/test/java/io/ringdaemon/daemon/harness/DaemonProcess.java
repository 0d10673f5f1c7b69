package io.ringdaemon.daemon.harness;

import io.ringdaemon.FreePorts;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** A real {@code ring-daemon run} on loopback. By default each {@link Life} is a process. */
public final class DaemonProcess implements AutoCloseable {
  public static final JsonMapper JSON = JsonMapper.builder().build();
  private static final Path ROOT = Path.of(System.getProperty("project.root"));
  private static final HttpClient HTTP =
      HttpClient.newBuilder()
          .version(HttpClient.Version.HTTP_1_1)
          .connectTimeout(Duration.ofSeconds(5))
          .build();

  public final String name;
  public final int httpPort;
  public final int gossipPort;
  public final Path dataDir;
  public final Path log;
  private List<String> command;
  private final Life.Starter starter;
  private Life life;

  public DaemonProcess(String name, int httpPort, int gossipPort, Path folder, List<String> options)
      throws IOException {
    this(name, httpPort, gossipPort, folder, options, UnaryOperator.identity());
  }

  /**
   * Starts one; {@code options} may say otherwise where it listens and where it keeps its data.
   *
   * @param started from the command line of {@code ring-daemon run} to that which starts it
   */
  public DaemonProcess(
      String name,
      int httpPort,
      int gossipPort,
      Path folder,
      List<String> options,
      UnaryOperator<List<String>> started)
      throws IOException {
    this(name, httpPort, gossipPort, folder, options, started, Life::ofProcess);
  }

  DaemonProcess(
      String name,
      int httpPort,
      int gossipPort,
      Path folder,
      List<String> options,
      UnaryOperator<List<String>> started,
      Life.Starter starter)
      throws IOException {
    this.starter = starter;
    this.name = name;
    this.httpPort = httpPort;
    this.gossipPort = gossipPort;
    this.dataDir = folder.resolve(name);
    this.log = folder.resolve(name + ".log");
    List<String> command = new ArrayList<>();
    command.add(ROOT.resolve("scripts/ring-daemon").toString());
    command.add("run");
    command.add("--node-name=" + name);
    if (options.stream().noneMatch(option -> option.startsWith("--http"))) {
      command.add("--http=127.0.0.1:" + httpPort);
    }
    if (options.stream().noneMatch(option -> option.startsWith("--bind"))) {
      command.add("--bind=127.0.0.1:" + gossipPort);
    }
    if (options.stream().noneMatch(option -> option.startsWith("--data-dir"))) {
      command.add("--data-dir=" + dataDir);
    }
    if (options.stream().noneMatch(option -> option.contains("discover_rings"))) {
      command.add("--set=rings.default.tokens_observe_period=1s");
    }
    command.addAll(options);
    this.command = started.apply(command);
    start();
  }

  /** A port that was free a moment ago. */
  public static int freePort() {
    return FreePorts.one();
  }

  /** Starts it, anew after {@link #kill}. */
  public void start() throws IOException {
    life = starter.start(command, log);
  }

  /** Starts it with the program of another release, from now on. */
  public void start(Path launcher) throws IOException {
    command = withLauncher(launcher, command);
    start();
  }

  static List<String> withLauncher(Path launcher, List<String> command) {
    return Stream.concat(Stream.of(launcher.toString()), command.stream().skip(1)).toList();
  }

  public long pid() {
    return life.pid();
  }

  public boolean running() {
    return !life.exitCode().isDone();
  }

  /** SIGTERM, without waiting. */
  public void terminate() {
    signal("TERM");
  }

  /** SIGKILL, without waiting. */
  public void killNow() {
    signal("KILL");
  }

  public void kill() {
    killNow();
    end();
  }

  public void signal(String signal) {
    life.signal(signal);
  }

  /** Waits for the end; its exit code. */
  public int end() {
    try {
      return life.exitCode().copy().orTimeout(1, TimeUnit.MINUTES).join();
    } catch (CompletionException failure) {
      throw new AssertionError(name + " does not end\n" + tail(), failure);
    }
  }

  /** Makes a change that must succeed, and returns the answer. */
  public JsonNode change(String method, String path, String body) throws Exception {
    return Requests.succeed(to(path), method, body);
  }

  public Optional<HttpResponse<String>> ask(HttpRequest.Builder request)
      throws InterruptedException {
    try {
      return Optional.of(
          HTTP.send(
              request.timeout(Duration.ofSeconds(8)).build(),
              HttpResponse.BodyHandlers.ofString(StandardCharsets.UTF_8)));
    } catch (IOException unreachable) {
      return Optional.empty();
    }
  }

  public HttpRequest.Builder to(String path) {
    return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + httpPort + path));
  }

  /** A page's text; empty when it can't be reached. */
  public String page(String path) throws InterruptedException {
    return ask(to(path).header("Accept", "text/html")).map(HttpResponse::body).orElse("");
  }

  public int status(String path) throws InterruptedException {
    return ask(to(path)).map(HttpResponse::statusCode).orElse(0);
  }

  /** The answer as JSON; an empty object when it can't be reached or there is none. */
  public JsonNode json(String path) throws InterruptedException {
    return ask(to(path))
        .filter(answer -> answer.statusCode() == 200)
        .map(answer -> JSON.readTree(answer.body()))
        .orElse(JSON.createObjectNode());
  }

  public JsonNode ring() throws InterruptedException {
    return json("/api/v1/rings/default?tokens=true&keyHashes=fnv1a,mixed");
  }

  public Optional<JsonNode> instance(String id) throws InterruptedException {
    for (JsonNode instance : ring().path("instances")) {
      if (instance.path("id").asString("").equals(id)) {
        return Optional.of(instance);
      }
    }
    return Optional.empty();
  }

  public String state(String id) throws InterruptedException {
    return instance(id).map(one -> one.path("state").asString("")).orElse("");
  }

  /** Who leads as this one says; empty: nobody, or no answer. */
  public String leader() throws InterruptedException {
    return json("/api/v1/rings/default/leader").path("leaderId").asString("");
  }

  String lowestTokenOwner() throws InterruptedException {
    return json("/api/v1/rings/default/leader").path("lowestTokenOwner").asString("");
  }

  public long epoch() throws InterruptedException {
    return json("/api/v1/rings/default/leader").path("epoch").asLong(0);
  }

  public boolean saysItLeads() throws InterruptedException {
    return json("/api/v1/rings/default/leader").path("isLeader").asBoolean(false);
  }

  public void readOnly(String id, boolean on) throws Exception {
    change("PUT", "/api/v1/rings/default/instances/" + id + "/read-only", Boolean.toString(on));
  }

  public HttpResponse<String> forget(String id) throws InterruptedException {
    return forget("default", id);
  }

  public HttpResponse<String> forget(String ring, String id) throws InterruptedException {
    return ask(to("/" + ring + "/ring")
            .header("Content-Type", "application/x-www-form-urlencoded")
            .POST(HttpRequest.BodyPublishers.ofString("forget=" + id)))
        .orElseThrow(() -> new AssertionError(name + " does not answer\n" + tail()));
  }

  /** The sum of all samples whose line begins so. */
  public double metric(String name) throws InterruptedException {
    return page("/metrics")
        .lines()
        .filter(line -> line.startsWith(name))
        .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1)))
        .sum();
  }

  /** Resident memory in MiB, as Linux tells. */
  public long residentMegabytes() throws IOException {
    return Files.readAllLines(Path.of("/proc/" + pid() + "/status")).stream()
        .filter(line -> line.startsWith("VmRSS"))
        .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")) / 1024)
        .findFirst()
        .orElse(0);
  }

  public String tail() {
    return tail(name, log);
  }

  public static String tail(String name, Path log) {
    try {
      List<String> lines = Files.readAllLines(log);
      return "--- "
          + name
          + "\n"
          + String.join("\n", lines.subList(Math.max(0, lines.size() - 60), lines.size()))
          + "\n";
    } catch (IOException none) {
      return "--- " + name + " has no log\n";
    }
  }

  void discard() {
    life.discard();
  }

  /** Returns once it has ended: until then it could write to a folder that is being deleted. */
  @Override
  public void close() {
    discard();
    end();
  }
}
