package io.ringdaemon.whole;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.jimfs.Configuration;
import com.google.common.jimfs.Jimfs;
import io.ringdaemon.daemon.assembly.Daemon;
import io.ringdaemon.daemon.assembly.Insides;
import io.ringdaemon.daemon.config.ConfigSources;
import io.ringdaemon.daemon.config.DaemonConfig;
import io.ringdaemon.daemon.config.ShorthandFlags;
import io.ringdaemon.election.Leadership;
import io.ringdaemon.time.VirtualTime;
import io.ringdaemon.web.TextResponse;
import io.ringdaemon.web.http.PlainHttp;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import tools.jackson.databind.JsonNode;

/** A host with a disk. It runs one daemon after the other, and the programs beside it. */
public final class SimHost {
  /** The connection was refused, broke or timed out. */
  static final TextResponse NO_ANSWER = new TextResponse(0, Map.of(), "");

  static final Duration LOOPBACK = Duration.ofNanos(100_000);

  public final String name;
  public final SimDisk disk;
  final List<Program> programs = new ArrayList<>();
  final WholeCluster cluster;

  /** How long the service needs here to pass its check. */
  Duration serviceNeeds = Duration.ZERO;

  /** Unless it is zero, the work on each item of the pool fails here after this time. */
  Duration failsItemsAfter = Duration.ZERO;

  /** Its configuration file, from the next start or reload on. */
  String file;

  private String address;
  private List<String> settings;
  private Duration clockError = Duration.ZERO;
  private SimMachine process;
  private int deaths;

  SimHost(WholeCluster cluster, int number, List<String> settings) {
    this.cluster = cluster;
    this.file = cluster.layout.yaml(number);
    this.address = Layout.ip(number) + ":7946";
    this.name = "host-" + number;
    this.settings = settings;
    this.disk = new SimDisk(() -> cluster.time.now().plus(clockError), cluster.chance.split());
  }

  /** For gossip, as of the last start. */
  String address() {
    return address;
  }

  /** From the next start or reload on, these replace the earlier options of {@code --set}. */
  public void configure(String... options) {
    settings = List.of(options);
  }

  DaemonConfig config() {
    try (FileSystem etc = Jimfs.newFileSystem(Configuration.unix())) {
      Path path = Files.writeString(etc.getPath("/ring-daemon.yaml"), file);
      return new ConfigSources(Optional.of(path), false, settings, ShorthandFlags.NONE)
          .resolve(Map.of());
    } catch (IOException never) {
      throw new UncheckedIOException(never);
    }
  }

  /** Returns at once. */
  public void start() {
    start(config(), false);
  }

  void start(DaemonConfig config, boolean bootstrap) {
    assertThat(runs()).as("%s still runs", name).isFalse();
    cluster.tell(name + " starts");
    address = config.memberlist().bindAddr() + ":" + config.memberlist().bindPort();
    process = new SimMachine(cluster, this, config, bootstrap);
    process.loop.skew(clockError);
  }

  public boolean runs() {
    return process != null && process.runs();
  }

  public Optional<Daemon> daemon() {
    return Optional.ofNullable(process).flatMap(SimMachine::daemon);
  }

  /** The daemon's loop. */
  public VirtualTime.Node loop() {
    return process.loop;
  }

  boolean isRunningATask() {
    return process != null && process.nodes().stream().anyMatch(VirtualTime.Node::inside);
  }

  /** The epoch in which its daemon says that it leads; 0 if it doesn't. */
  long leadsIn() {
    return daemon()
        .flatMap(it -> Insides.ring(it, "default"))
        .flatMap(it -> it.member().leadership())
        .filter(it -> it.selfLeads(process.loop.nanoTime()))
        .map(Leadership::epoch)
        .orElse(0L);
  }

  /** SIGHUP. */
  void reload() {
    DaemonConfig next = config();
    Daemon daemon = daemon().orElseThrow();
    process.threads.each("signal").execute(() -> daemon.reloads().reload(next));
  }

  /** Stops the daemon as {@code systemctl restart} does, and waits for its end. */
  public void stopForRestart() {
    stop(Daemon::restart);
  }

  /** Stops the daemon as {@code systemctl stop} does, and waits for its end. */
  public void stop() {
    stop(Daemon::leave);
  }

  private void stop(Consumer<Daemon> signal) {
    cluster.tell(name + " stops");
    deaths += daemon().isPresent() && disk.isFull() ? 1 : 0;
    daemon().ifPresentOrElse(signal, this::kill);
    cluster.until("the end of " + name, () -> !runs());
  }

  /** Only the daemon. */
  public void kill() {
    deaths += runs() ? 1 : 0;
    process.end(cluster.network::crash);
  }

  public void powerOff() {
    cluster.tell(name + " loses power");
    deaths += runs() ? 1 : 0;
    List.copyOf(programs).forEach(Program::kill);
    process.end(cluster.network::vanish);
    disk.losePower();
  }

  /**
   * Whether three daemons here have ended without a note on the disk that they stopped in order.
   */
  boolean hasKeptDying() {
    return deaths >= 3;
  }

  /** Stops the programs in order, and waits for their end. */
  void stopPrograms() {
    List.copyOf(programs).forEach(Program::stop);
    cluster.until("the end of the programs of " + name, programs::isEmpty);
  }

  /** Only the daemon stands still. Its kernel still accepts connections. */
  void freezeDaemon(Duration time) {
    process.nodes().forEach(it -> it.freeze(time));
  }

  void freeze(Duration time) {
    freezeDaemon(time);
    programs.forEach(it -> it.freeze(time));
  }

  /** No write or sync returns for this long. */
  void hangDisk(Duration time) {
    process.threads.disk.freeze(time);
  }

  /** Each sync of the running daemon takes this long. */
  void slowDisk(Duration sync) {
    VirtualTime.Node thread = process.threads.disk;
    disk.onSync(() -> thread.block(thread.inside() ? sync : Duration.ZERO));
  }

  void setClockError(Duration error) {
    clockError = error;
    process.loop.skew(error);
  }

  /** A request from this host. Apostrophes in the body stand for quotes. */
  public CompletableFuture<TextResponse> send(
      String method, String target, String body, Duration limit) {
    var headers =
        Map.of(
            "host",
            "127.0.0.1:7980",
            "content-type",
            "application/json",
            "accept",
            target.matches("/(api|v1|metrics).*") ? "*/*" : "text/html");
    var answer = new CompletableFuture<TextResponse>();
    if (process == null) {
      cluster.time.after(LOOPBACK, () -> answer.complete(NO_ANSWER));
      return answer;
    }
    process.serve(
        PlainHttp.request(method, target, headers, body.replace('\'', '"'), "127.0.0.1"), answer);
    cluster.time.after(limit, () -> answer.complete(NO_ANSWER));
    return answer;
  }

  /** Runs the cluster until the answer is there. */
  public TextResponse ask(String method, String target, String body) {
    var answer = send(method, target, body, Duration.ofMinutes(2));
    cluster.time.runUntil(Duration.ofMinutes(3), answer::isDone);
    return answer.join();
  }

  /** An empty object unless the status is 200. */
  public JsonNode get(String target) {
    return WholeCluster.json(ask("GET", target, ""));
  }

  /** Repeats a change while no leader decides, as an operator would. It must succeed. */
  public TextResponse change(String method, String target, String body) {
    TextResponse answer = ask(method, target, body);
    for (int i = 0;
        i < 60
            && (answer.status() > 500
                || answer.status() == 0
                || answer.headers().containsKey("Retry-After"));
        i++) {
      cluster.runFor(Duration.ofSeconds(2));
      answer = ask(method, target, body);
    }
    assertThat(answer.status())
        .as("%s %s at %s: %s", method, target, name, answer.body())
        .isBetween(200, 299);
    return answer;
  }

  /** What {@code ring-daemon drain --force} does. Returns whether the host may be turned off. */
  boolean drain() {
    cluster.tell(name + " is drained");
    change("PUT", "/api/v1/drain", "");
    return awaitDrain();
  }

  boolean awaitDrain() {
    cluster.runFor(Duration.ofSeconds(1));
    cluster.until(
        "the drain of " + name,
        () -> get("/api/v1/drain").path("remaining").toString().equals("[]"));
    return get("/api/v1/drain").path("warnings").isEmpty();
  }

  /** One attempt of {@code drain --safe}. Returns the status, which is empty after a refusal. */
  JsonNode askForMaintenance(String length) {
    return WholeCluster.json(ask("PUT", "/api/v1/drain?safe=true&for=" + length, ""));
  }

  /** What {@code drain --safe} does. */
  void drainSafely(String length) {
    cluster.until(
        "the maintenance of " + name,
        () -> askForMaintenance(length).path("drained").asBoolean(false));
    assertThat(awaitDrain()).as("whether %s may be turned off", name).isTrue();
  }

  void undoDrain() {
    cluster.tell(name + " takes work again");
    change("DELETE", "/api/v1/drain", "");
  }

  /** The warnings and worse of {@code status}. */
  List<JsonNode> problems() {
    return problemsIn(get("/api/v1/health"));
  }

  static List<JsonNode> problemsIn(JsonNode health) {
    return health.findParents("code").stream()
        .filter(it -> !it.path("level").asString().equals("notice"))
        .toList();
  }

  @Override
  public String toString() {
    return name;
  }
}
