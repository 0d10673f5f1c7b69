package io.ringdaemon.daemon.harness;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import tools.jackson.databind.JsonNode;

/** Five real daemons, each on a host of its own, in a network that can lose packets or a host. */
public final class FiveHosts implements AutoCloseable {
  public static final Duration LIMIT = Duration.ofMinutes(5);
  private static final int COUNT = 5;

  public final Hosts hosts;
  public final List<HostDaemon> daemons = new ArrayList<>();

  /** Starts the daemons in a network that loses so many packets in a hundred. */
  public FiveHosts(int lossPercent, Path folder) throws IOException, InterruptedException {
    hosts = new Hosts(COUNT);
    try {
      hosts.lose(lossPercent);
      for (int i = 1; i <= COUNT; i++) {
        daemons.add(new HostDaemon(hosts, i, COUNT, folder));
      }
    } catch (IOException | InterruptedException failed) {
      close();
      throw failed;
    }
  }

  /** Waits until all see all and the owner of the lowest token leads. */
  public HostDaemon settled() throws Exception {
    await("all see all", this::allSeeAll);
    AtomicReference<String> owner = new AtomicReference<>("");
    await(
        "the owner of the lowest token leads",
        () -> {
          JsonNode seen = daemons.get(0).json(HostDaemon.LEADER);
          owner.set(seen.path("lowestTokenOwner").asString("nobody"));
          return leader(daemons, 0).equals(Optional.of(owner.get()));
        });
    String name = owner.get();
    return daemons.stream().filter(one -> one.name.equals(name)).findFirst().orElseThrow();
  }

  private boolean allSeeAll() throws InterruptedException {
    for (HostDaemon daemon : daemons) {
      JsonNode instances = daemon.json("").path("instances");
      for (JsonNode one : instances) {
        if (!one.path("state").asString("").equals("ACTIVE")
            || !one.path("status").asString("").equals("healthy")) {
          return false;
        }
      }
      if (instances.size() != COUNT) {
        return false;
      }
    }
    return true;
  }

  public List<HostDaemon> others(HostDaemon daemon) {
    return daemons.stream().filter(one -> one != daemon).toList();
  }

  /** The leader that all of them name, with an epoch above this. */
  public static Optional<String> leader(List<HostDaemon> some, long epoch)
      throws InterruptedException {
    Optional<String> named = Optional.empty();
    for (HostDaemon one : some) {
      JsonNode leader = one.json(HostDaemon.LEADER);
      String its = leader.path("leaderId").asString("");
      if (its.isEmpty()
          || leader.path("epoch").asLong(0) <= epoch
          || (named.isPresent() && !named.get().equals(its))) {
        return Optional.empty();
      }
      named = Optional.of(its);
    }
    return named;
  }

  /** Whether a daemon shows that an instance is read-only, or that it isn't. */
  public static boolean shows(JsonNode ring, String id, boolean readOnly) {
    for (JsonNode one : ring.path("instances")) {
      if (one.path("id").asString("").equals(id)) {
        return one.path("readOnly").asBoolean(!readOnly) == readOnly;
      }
    }
    return false;
  }

  public void await(String what, Callable<Boolean> condition) throws Exception {
    long until = System.nanoTime() + LIMIT.toNanos();
    while (!condition.call()) {
      if (System.nanoTime() > until) {
        StringBuilder logs = new StringBuilder("not within " + LIMIT + ": " + what + "\n");
        daemons.forEach(daemon -> logs.append(daemon.tail()));
        throw new AssertionError(logs);
      }
      TimeUnit.MILLISECONDS.sleep(250); // each question starts a program
    }
  }

  @Override
  public void close() {
    daemons.forEach(HostDaemon::close);
    hosts.close();
  }
}
