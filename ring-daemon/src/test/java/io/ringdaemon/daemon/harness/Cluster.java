package io.ringdaemon.daemon.harness;

import static java.util.function.UnaryOperator.identity;

import io.ringdaemon.Stalls;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.IntSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;
import org.awaitility.pollinterval.PollInterval;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** Daemons on loopback that list each other as seeds. */
public final class Cluster implements AutoCloseable {
  private static final Duration STAYS = Duration.ofSeconds(1);

  public final List<DaemonProcess> nodes = new ArrayList<>();

  /** What other programs of the test print, to be shown if it fails. */
  public final List<Path> otherLogs = new ArrayList<>();

  public final Path folder;
  private final Life.Starter starter;

  /** Its daemons are processes. Prefer {@code EmbeddedDaemon.cluster} where that is enough. */
  public Cluster(Path folder) {
    this(folder, Life::ofProcess);
  }

  public Cluster(Path folder, Life.Starter starter) {
    this.folder = folder;
    this.starter = starter;
  }

  /** Starts {@code count} daemons that join each other. */
  public static Cluster of(int count, Path folder, String... options) throws IOException {
    return of(count, folder, DaemonProcess::freePort, options);
  }

  public static Cluster of(int count, Path folder, IntSupplier httpPorts, String... options)
      throws IOException {
    return new Cluster(folder).addJoined(count, httpPorts, options);
  }

  /** Adds ring-1, ring-2 and so on, each with all of them as seeds. */
  public Cluster addJoined(int count, IntSupplier httpPorts, String... options) throws IOException {
    List<Integer> gossip = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      gossip.add(DaemonProcess.freePort());
    }
    List<String> all = new ArrayList<>(List.of(options));
    gossip.forEach(port -> all.add("--join=127.0.0.1:" + port));
    for (int i = 0; i < count; i++) {
      add("ring-" + (i + 1), httpPorts.getAsInt(), gossip.get(i), all, identity());
    }
    return this;
  }

  public DaemonProcess add(String name, int gossipPort, List<String> options) throws IOException {
    return add(name, DaemonProcess.freePort(), gossipPort, options, identity());
  }

  private DaemonProcess add(
      String name,
      int httpPort,
      int gossipPort,
      List<String> options,
      UnaryOperator<List<String>> started)
      throws IOException {
    var node = new DaemonProcess(name, httpPort, gossipPort, folder, options, started, starter);
    nodes.add(node);
    return node;
  }

  /** Adds a daemon that can be killed or frozen, even if the others run in the test's JVM. */
  public DaemonProcess addProcess(String name, int gossipPort, List<String> options)
      throws IOException {
    var node = new DaemonProcess(name, DaemonProcess.freePort(), gossipPort, folder, options);
    nodes.add(node);
    return node;
  }

  /** Adds a process that runs the program of another release. */
  public DaemonProcess addProcess(
      Path launcher, String name, int httpPort, int gossipPort, List<String> options)
      throws IOException {
    UnaryOperator<List<String>> started = usual -> DaemonProcess.withLauncher(launcher, usual);
    var node = new DaemonProcess(name, httpPort, gossipPort, folder, options, started);
    nodes.add(node);
    return node;
  }

  /** Adds the daemon that {@code init} has set up with these ports, in the folder of its name. */
  public DaemonProcess addConfigured(
      String name, int httpPort, int gossipPort, List<String> options) throws IOException {
    String config = "--config.file=" + folder.resolve(name).resolve("ring-daemon.yaml");
    return add(
        name,
        httpPort,
        gossipPort,
        List.of(),
        usual -> Stream.concat(Stream.of(usual.get(0), "run", config), options.stream()).toList());
  }

  /** Starts {@code ring-daemon attach} as a process. */
  public DaemonProcess attach(String name, List<String> options) throws IOException {
    DaemonProcess observer =
        new DaemonProcess(
            name,
            DaemonProcess.freePort(),
            0,
            folder,
            List.of(),
            run -> {
              List<String> command = new ArrayList<>(List.of(run.get(0), "attach"));
              run.stream().filter(one -> one.matches("--(http|data-dir)=.*")).forEach(command::add);
              command.addAll(options);
              return command;
            });
    nodes.add(observer);
    return observer;
  }

  public DaemonProcess node(String name) {
    return nodes.stream().filter(node -> node.name.equals(name)).findFirst().orElseThrow();
  }

  public List<DaemonProcess> others(DaemonProcess one) {
    return nodes.stream().filter(node -> node != one).toList();
  }

  /**
   * Waits until all of {@code some} see exactly each other ACTIVE and agree on a leader that stays:
   * the owner of the lowest token, or one that has led for a second since.
   */
  public Duration settled(List<DaemonProcess> some, Duration limit) {
    List<String> ids = some.stream().map(node -> node.name).sorted().toList();
    AtomicReference<@Nullable String> last = new AtomicReference<>();
    AtomicLong since = new AtomicLong();
    return until(
        limit,
        "all of " + ids + " ACTIVE everywhere and one leader",
        () -> {
          for (DaemonProcess node : some) {
            List<String> active = new ArrayList<>();
            node.json("/api/v1/rings/default?loaded=true")
                .path("instances")
                .forEach(one -> {
                  if (one.path("state").asString("").equals("ACTIVE")) {
                    active.add(one.path("id").asString(""));
                  }
                });
            if (!active.equals(ids)) {
              last.set(null);
              return false;
            }
          }
          String leader = agreedLeader(some);
          if (leader == null || !leader.equals(last.getAndSet(leader))) {
            since.set(System.nanoTime());
          }
          return leader != null
              && (leader.equals(some.get(0).lowestTokenOwner())
                  || System.nanoTime() - since.get() > STAYS.toNanos());
        });
  }

  public static String lowestTokenOwner(JsonNode ring) {
    String owner = "";
    long lowest = Long.MAX_VALUE;
    for (JsonNode instance : ring.path("instances")) {
      for (JsonNode token : instance.path("tokens")) {
        if (token.asLong() < lowest) {
          lowest = token.asLong();
          owner = instance.path("id").asString("");
        }
      }
    }
    return owner;
  }

  /** The leader all of them name, or null. */
  public static String agreedLeader(List<DaemonProcess> some) throws InterruptedException {
    String leader = some.get(0).leader();
    for (DaemonProcess node : some) {
      if (leader.isEmpty() || !node.leader().equals(leader)) {
        return null;
      }
    }
    return leader;
  }

  /** Whoever all name as the leader, once they do. */
  public DaemonProcess leader() {
    AtomicReference<@Nullable String> found = new AtomicReference<>();
    until(
        Duration.ofMinutes(1),
        "all name one leader",
        () -> {
          found.set(agreedLeader(nodes));
          return found.get() != null;
        });
    return node(String.valueOf(found.get()));
  }

  /**
   * Undoes what a test did to daemons that all tests of a class share: starts those that have
   * ended, continues frozen ones, and waits until all agree.
   */
  public void restore(Duration limit) throws IOException, InterruptedException {
    for (DaemonProcess node : nodes) {
      if (node.running()) {
        node.signal("CONT");
      } else {
        node.start();
      }
    }
    settled(nodes, limit);
  }

  /**
   * Waits until the owner of the lowest token leads. It stays the leader while it is healthy. A
   * daemon that has lost the lead to stalls holds back for ten minutes, so the test must run alone.
   */
  public DaemonProcess lastingLeader(Duration limit) {
    if (System.getProperty("excluded.it.tags", "").contains("alone")) {
      throw new IllegalStateException(
          "This test needs a machine without stalls: tag it \"alone\".");
    }
    Callable<String> leadingOwner =
        () -> {
          String owner = nodes.get(0).lowestTokenOwner();
          return owner.equals(agreedLeader(nodes)) ? owner : "";
        };
    return node(
        await(limit, "the owner of the lowest token leads", leadingOwner, id -> !id.isEmpty()));
  }

  /** Reads a value until it is as wanted, and returns that value. A failure shows the last one. */
  public <T> T await(Duration limit, String what, Callable<T> read, Predicate<T> wanted) {
    AtomicReference<T> value = new AtomicReference<>();
    poll(
        limit,
        () -> what + "; the last value was " + value.get(),
        Cluster::pause,
        () -> {
          value.set(read.call());
          return wanted.test(value.get());
        });
    return value.get();
  }

  /** Waits for a condition; how long it took. A failure shows the end of every log. */
  public Duration until(Duration limit, String what, Callable<Boolean> condition) {
    return poll(limit, () -> what, Cluster::pause, condition);
  }

  /** The same with short pauses, for a duration that is reported. */
  public Duration measure(Duration limit, String what, Callable<Boolean> condition) {
    return poll(
        limit,
        () -> what,
        (polls, last) -> Duration.ofMillis(Math.min(20L * polls, 100)),
        condition);
  }

  private Duration poll(
      Duration limit, Supplier<String> what, PollInterval pauses, Callable<Boolean> condition) {
    long began = System.nanoTime();
    try {
      Awaitility.await()
          .ignoreExceptionsInstanceOf(NoSuchElementException.class) // a daemon answered too late
          .atMost(limit)
          .pollDelay(Duration.ZERO)
          .pollInterval(pauses)
          .until(condition);
    } catch (ConditionTimeoutException late) {
      throw new AssertionError("not within " + limit + ": " + what.get() + "\n" + logs(), late);
    }
    return Duration.ofNanos(System.nanoTime() - began);
  }

  /** Short waits end promptly, and long ones leave the processors to the daemons. */
  private static Duration pause(int polls, Duration last) {
    return Duration.ofMillis(Math.min(10L * polls, 500));
  }

  /**
   * Waits for a condition, which must then hold for {@code duration}. During a stall a leader can
   * stand still for a second, and then another one leads.
   */
  public void lasting(Duration duration, String what, Callable<Boolean> condition) {
    Stalls.repeatIfStalled(
        Duration.ofMillis(500),
        () -> {
          until(Duration.ofMinutes(3), what, condition);
          always(duration, what, condition);
        });
  }

  /** Checks again and again for {@code duration} that something stays so, without a break. */
  public void always(Duration duration, String what, Callable<Boolean> condition) {
    long since = System.nanoTime();
    measure(
        duration.plusMinutes(1),
        what + " for " + duration,
        () -> {
          try {
            if (!condition.call()) {
              throw new AssertionError("did not stay so: " + what + "\n" + logs());
            }
          } catch (NoSuchElementException missing) { // which a wait would ignore
            throw new AssertionError("no answer: " + what + "\n" + logs(), missing);
          }
          return System.nanoTime() - since >= duration.toNanos();
        });
  }

  public String logs() {
    StringBuilder all = new StringBuilder();
    IntStream.range(0, nodes.size()).forEach(i -> all.append(nodes.get(i).tail()));
    otherLogs.forEach(log -> all.append(DaemonProcess.tail(log.getFileName().toString(), log)));
    return all.toString();
  }

  /** Ends all daemons, and fails if one has logged an exception. */
  @Override
  public void close() {
    nodes.forEach(DaemonProcess::discard);
    nodes.forEach(DaemonProcess::close);
    nodes.forEach(node -> DaemonLog.assertNoException(node.log));
  }
}
