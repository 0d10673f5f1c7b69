package io.ringdaemon.whole;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.hooks.Poster;
import io.ringdaemon.daemon.process.HttpCall;
import io.ringdaemon.gossip.mesh.scalecube.VirtualHosts;
import io.ringdaemon.time.VirtualTime;
import io.ringdaemon.web.TextResponse;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.logging.Handler;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.CRC32;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Whole daemons, which the real {@code Startup} makes from YAML, in virtual time. The same seed
 * gives the same run. With {@code -Dverbose=true} it prints what happens.
 *
 * <p>A JVM can have one at a time, because it takes over the daemons' log.
 */
public final class WholeCluster implements AutoCloseable {
  private static final boolean VERBOSE = Boolean.getBoolean("verbose");
  private static final Duration MAX_WAIT = Duration.ofMinutes(3);
  private static final Logger LOG = Logger.getLogger("io.ringdaemon");

  public final VirtualTime time;
  public final List<SimHost> hosts = new ArrayList<>();
  final Layout layout;
  final SplittableRandom chance;
  final VirtualHosts network;

  /** What the webhook of {@code on_problem} has received. */
  final List<JsonNode> messages = new ArrayList<>();

  /** The lines of the log that came with an exception. */
  final List<String> exceptions = new ArrayList<>();

  /** Where the daemons' webhooks go. */
  Poster poster =
      (url, headers, json, limit) -> {
        onMessage(json);
        return CompletableFuture.completedFuture(new HttpCall.Ended("", 200, false, "", ""));
      };

  private final List<String> settings;
  private final CRC32 checksum = new CRC32();
  private final Handler log = new Log();
  private final List<SimHost> allHosts = new ArrayList<>(); // also those that were removed

  /** {@code settings}: as with {@code --set}, for all hosts. No daemon runs yet. */
  public WholeCluster(long seed, Layout layout, String... settings) {
    this.time = new VirtualTime(seed);
    this.chance = new SplittableRandom(~seed);
    this.network = new VirtualHosts(time, seed);
    this.layout = layout;
    this.settings = List.of(settings);
    IntStream.range(0, layout.hosts()).forEach(any -> addHost());
    LOG.addHandler(log);
    LOG.setUseParentHandlers(false);
  }

  SimHost addHost() {
    SimHost host = new SimHost(this, allHosts.size() + 1, settings);
    allHosts.add(host);
    hosts.add(host);
    return host;
  }

  /** Starts all daemons within two seconds, and waits until they are healthy. */
  public WholeCluster start() {
    hosts.forEach(host -> time.after(between(0, 2_000), host::start));
    runFor(Duration.ofSeconds(2));
    until("all are healthy", this::isHealthy);
    return this;
  }

  boolean isHealthy() {
    return leaders().size() == 1
        && hosts.stream()
            .allMatch(it -> it.ask("GET", "/ready", "").status() == 200 && it.problems().isEmpty());
  }

  /** The hosts whose daemons say that they lead. */
  List<SimHost> leaders() {
    return hosts.stream().filter(it -> it.leadsIn() > 0).toList();
  }

  /** Waits until there is exactly one. */
  public SimHost leader() {
    until("one leader", () -> leaders().size() == 1);
    return leaders().get(0);
  }

  public List<SimHost> others(SimHost host) {
    return hosts.stream().filter(it -> it != host).toList();
  }

  <T> T any(List<T> choices) {
    return choices.get(chance.nextInt(choices.size()));
  }

  Duration between(long minMillis, long maxMillis) {
    return Duration.ofMillis(chance.nextLong(minMillis, maxMillis));
  }

  public void runFor(Duration duration) {
    time.runFor(duration);
  }

  /** Checks the condition twice a second, for up to three minutes. It may send requests. */
  public void until(String what, BooleanSupplier condition) {
    long began = time.nanoTime();
    while (!condition.getAsBoolean()) {
      if (time.nanoTime() - began > MAX_WAIT.toNanos()) {
        throw new AssertionError(
            "not within three minutes: %s. Problems: %s"
                .formatted(
                    what,
                    hosts.stream()
                        .map(it ->
                            it + " " + it.problems().stream().map(one -> one.path("what")).toList())
                        .toList()));
      }
      runFor(Duration.ofMillis(500));
    }
  }

  /**
   * Lets the host stand still for {@code stall} in each {@code period}, during {@code duration}.
   * Returns at once.
   */
  void stallRepeatedly(
      Consumer<Duration> freeze, Duration stall, Duration period, Duration duration) {
    for (Duration at = Duration.ZERO; at.compareTo(duration) < 0; at = at.plus(period)) {
      time.after(at, () -> freeze.accept(stall));
    }
  }

  /** From now on no packet passes between the two hosts. */
  void cut(SimHost one, SimHost other) {
    Set<String> ends = Set.of(one.address(), other.address());
    network.cut((from, to) -> ends.contains(from) && ends.contains(to) && !from.equals(to));
  }

  void repairNetwork() {
    network.cutOff(Set.of());
    network.blockCalls((caller, called) -> false);
    network.losePackets(0, chance);
  }

  static JsonNode json(TextResponse answer) {
    return JsonMapper.shared().readTree(answer.status() == 200 ? answer.body() : "{}");
  }

  private void onMessage(String json) {
    JsonNode message = JsonMapper.shared().readTree(json);
    messages.add(message);
    tell("MESSAGE " + message.path("text").asString());
  }

  void tell(String text) {
    record(text);
    if (VERBOSE) {
      System.out.printf("%9.3f %s%n", time.nanoTime() / 1e9, text);
    }
  }

  /** Adds to the checksum. */
  void record(String text) {
    checksum.update((time.nanoTime() + text).getBytes(StandardCharsets.UTF_8));
  }

  /** Of all frames, answers and lines of the log with their times, and of all files. */
  String checksum() throws IOException {
    CRC32 files = new CRC32();
    for (SimHost host : hosts) {
      host.disk.addTo(files);
    }
    return "frames=%08x texts=%08x files=%08x"
        .formatted(network.checksum(), checksum.getValue(), files.getValue());
  }

  /** Fails if a daemon has logged an exception. */
  @Override
  public void close() {
    allHosts.stream().filter(SimHost::runs).forEach(SimHost::kill);
    allHosts.forEach(host -> List.copyOf(host.programs).forEach(Program::kill));
    try {
      runFor(Duration.ZERO); // frees the real threads
    } finally {
      network.close();
      LOG.removeHandler(log);
      LOG.setUseParentHandlers(true);
    }
    assertThat(exceptions).as("exceptions in the log").isEmpty();
  }

  private final class Log extends Handler {
    private final SimpleFormatter format = new SimpleFormatter();
    private final Thread owner = Thread.currentThread();

    @Override
    public void publish(LogRecord line) {
      Optional<SimHost> host = allHosts.stream().filter(SimHost::isRunningATask).findFirst();
      // Another thread may belong to an earlier test.
      if (Thread.currentThread() == owner || Coroutine.current().isPresent()) {
        String text =
            "%s %s %s"
                .formatted(
                    host.map(it -> it.name).orElse("-"),
                    line.getLevel(),
                    format.formatMessage(line));
        tell(text);
        if (line.getThrown() != null) {
          exceptions.add(
              text
                  + ": "
                  + line.getThrown()
                  + " at "
                  + Stream.of(line.getThrown().getStackTrace()).limit(4).toList());
        }
      }
    }

    @Override
    public void flush() {}

    @Override
    public void close() {}
  }
}
