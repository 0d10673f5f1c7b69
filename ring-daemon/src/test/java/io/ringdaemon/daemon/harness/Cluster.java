package io.ringdaemon.daemon.harness;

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
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** Daemons on loopback that list each other as seeds. */
public final class Cluster implements AutoCloseable {
  private static final Duration STAYS = Duration.ofSeconds(1);

  public final List<DaemonProcess> nodes = new ArrayList<>();

  /** What other programs of the test print, to be shown if it fails. */
  public final List<Path> otherLogs = new ArrayList<>();

  private final Path folder;

  public Cluster(Path folder) {
    this.folder = folder;
  }

  /** Starts {@code count} daemons that join each other. */
  public static Cluster of(int count, Path folder, String... options) throws IOException {
    return of(count, folder, DaemonProcess::freePort, options);
  }

  public static Cluster of(int count, Path folder, IntSupplier httpPorts, String... options)
      throws IOException {
    Cluster cluster = new Cluster(folder);
    List<Integer> gossip = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      gossip.add(DaemonProcess.freePort());
    }
    List<String> all = new ArrayList<>(List.of(options));
    gossip.forEach(port -> all.add("--join=127.0.0.1:" + port));
    for (int i = 0; i < count; i++) {
      cluster.nodes.add(
          new DaemonProcess("ring-" + (i + 1), httpPorts.getAsInt(), gossip.get(i), folder, all));
    }
    return cluster;
  }

  public DaemonProcess add(String name, int gossipPort, List<String> options) throws IOException {
    DaemonProcess node =
        new DaemonProcess(name, DaemonProcess.freePort(), gossipPort, folder, options);
    nodes.add(node);
    return node;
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
            node.ring()
                .path("instances")
                .forEach(
                    one -> {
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
              && (leader.equals(lowestTokenOwner(some.get(0).ring()))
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

  /** Waits until the owner of the lowest token leads. It stays the leader while it is healthy. */
  public DaemonProcess lastingLeader(Duration limit) {
    Callable<String> leadingOwner =
        () -> {
          String owner = lowestTokenOwner(nodes.get(0).ring());
          return owner.equals(agreedLeader(nodes)) ? owner : "";
        };
    return node(
        await(limit, "the owner of the lowest token leads", leadingOwner, id -> !id.isEmpty()));
  }

  /** Reads a value until it is as wanted, and returns that value. */
  public <T> T await(Duration limit, String what, Callable<T> read, Predicate<T> wanted) {
    AtomicReference<T> value = new AtomicReference<>();
    until(
        limit,
        what,
        () -> {
          value.set(read.call());
          return wanted.test(value.get());
        });
    return value.get();
  }

  /** Waits for a condition; how long it took. A failure shows the end of every log. */
  public Duration until(Duration limit, String what, Callable<Boolean> condition) {
    long began = System.nanoTime();
    try {
      Awaitility.await(what)
          .ignoreExceptionsInstanceOf(NoSuchElementException.class) // a daemon answered too late
          .atMost(limit)
          .pollDelay(Duration.ZERO)
          .pollInterval(Cluster::pause)
          .until(condition);
    } catch (ConditionTimeoutException late) {
      throw new AssertionError("not within " + limit + ": " + what + "\n" + logs(), late);
    }
    return Duration.ofNanos(System.nanoTime() - began);
  }

  /** Short waits end promptly, and long ones leave the processors to the daemons. */
  private static Duration pause(int polls, Duration last) {
    return Duration.ofMillis(Math.min(20L * polls, 100));
  }

  /**
   * Waits for a condition, which must then hold for {@code duration}. During a stall a leader can
   * stand still for a second, and then another one leads.
   */
  public void lasting(Duration duration, String what, Callable<Boolean> condition) {
    Duration limit = Duration.ofMinutes(3);
    Stalls.repeatIfStalled(Duration.ofMillis(500), 
        () -> {
          until(limit, what, condition);
          long since = System.nanoTime();
          until(
              limit,
              what + " for " + duration,
              () -> {
                if (!condition.call()) {
                  throw new AssertionError("did not stay so: " + what + "\n" + logs());
                }
                return System.nanoTime() - since >= duration.toNanos();
              });
        });
  }

  /** Checks again and again for {@code duration} that something stays so. */
  public void always(Duration duration, String what, Callable<Boolean> condition) {
    try {
      Awaitility.await(what)
          .pollDelay(Duration.ZERO)
          .pollInterval(Duration.ofMillis(100))
          .during(duration)
          .atMost(duration.plusSeconds(5))
          .until(condition);
    } catch (ConditionTimeoutException broken) {
      throw new AssertionError("did not stay so: " + what + "\n" + logs(), broken);
    }
  }

  public String logs() {
    StringBuilder all = new StringBuilder();
    IntStream.range(0, nodes.size()).forEach(i -> all.append(nodes.get(i).tail()));
    otherLogs.forEach(log -> all.append(DaemonProcess.tail(log.getFileName().toString(), log)));
    return all.toString();
  }

  @Override
  public void close() {
    nodes.forEach(DaemonProcess::killNow);
    nodes.forEach(DaemonProcess::close);
  }
}
