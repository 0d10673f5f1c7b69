package io.ringdaemon.gossip.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.gossip.sim.SimPool.SimWorker;
import io.ringdaemon.pool.Pool;
import io.ringdaemon.pool.PoolKind;
import io.ringdaemon.table.SimStore;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Pools and elections in etcd or Consul have one holder, and keep what was confirmed. */
final class StoreStories {
  static final List<Scenario> ALL =
      List.of(
          new Scenario("store-pool-storm", 3, (sim, count) -> storm(sim, count, PoolKind.POOL)),
          new Scenario(
              "store-election-storm", 3, (sim, count) -> storm(sim, count, PoolKind.ELECTION)),
          new Scenario("store-ends-a-lock-early", 3, StoreStories::endsALockEarly),
          new Scenario("store-is-edited", 3, StoreStories::isEdited),
          new Scenario("store-is-restored", 3, StoreStories::isRestored),
          new Scenario("store-is-restored-without-a-host", 3, StoreStories::withoutAHost));

  private static final Duration MINUTE = Duration.ofMinutes(1);

  private StoreStories() {}

  private static SimStore store(Simulation sim) {
    sim.store = new SimStore(sim.time());
    return sim.store;
  }

  static String leader(Simulation sim) {
    sim.runUntil(MINUTE, "a leader", () -> sim.agreedLeader().isPresent());
    return sim.agreedLeader().orElseThrow();
  }

  static List<String> others(int count, String host) {
    return Simulation.names(count).stream().filter(it -> !it.equals(host)).toList();
  }

  /** The faults of the store, beside all others. */
  private static void storm(Simulation sim, int count, PoolKind kind) {
    store(sim);
    for (int second = 40; second < 160; second += 10) {
      sim.at(Duration.ofSeconds(second), () -> fault(sim, Simulation.names(count)));
    }
    PoolStories.storm(sim, count, true, kind, sim.chance().nextBoolean());
    assertThat(sim.store.damages).as("reports of entries that nobody has touched").isEmpty();
  }

  private static void fault(Simulation sim, List<String> hosts) {
    SimStore store = sim.store;
    String host = hosts.get(sim.chance().nextInt(hosts.size()));
    Duration lasts = Duration.ofMillis(sim.chance().nextInt(500, 9_000));
    int fault = sim.chance().nextInt(8);
    sim.tell("fault %d of the store at %s for %s".formatted(fault, host, lasts));
    switch (fault) {
      case 0 -> store.down = true;
      case 1 -> store.cut.add(host);
      case 2 -> store.refused.addAll(hosts);
      case 3 -> store.endLock();
      case 4 -> store.delay = node -> Duration.ofMillis(sim.chance().nextInt(1_300));
      case 5 -> {
        var snapshot = store.snapshot();
        sim.at(
            lasts,
            () -> {
              if (allHaveTheLatestCopy(sim, hosts)) {
                sim.tell("the store is restored");
                store.restore(snapshot, sim.chance().nextBoolean());
              }
            });
      }
      case 6 -> store.deaf.add(host);
      default -> {}
    }
    sim.at(
        lasts,
        () -> {
          store.down = false;
          store.cut.clear();
          store.refused.clear();
          store.deaf.clear();
          store.delay = node -> Duration.ofMillis(2);
        });
  }

  private static boolean allHaveTheLatestCopy(Simulation sim, List<String> hosts) {
    return Stream.of(PoolKind.values())
        .flatMap(kind -> kind.tables().stream())
        .allMatch(table -> {
          var head = sim.store.head(SimNode.RING.name() + "/" + table);
          return hosts.stream()
              .allMatch(host ->
                  sim.node(host).staying() && sim.disk(host).pools(table).head.equals(head));
        });
  }

  /** The leader is cut off from all, and goes on confirming the leases of its own host. */
  private static void endsALockEarly(Simulation sim, int count) {
    SimStore store = store(sim);
    SimPool pool = PoolStories.created(sim, count, true, 6);
    List<SimWorker> team = PoolStories.team(sim, pool, count, 3, 6);
    int transactions = store.transactions;
    sim.runFor(Duration.ofMillis(sim.chance().nextInt(20_000, 25_000)));
    assertThat(store.transactions).as("transactions at rest").isEqualTo(transactions);

    String leader = leader(sim);
    sim.mesh().cutBetween(List.of(leader), others(count, leader));
    // Once the others take it for dead, its successor doesn't wait for its copy, and begins sooner.
    sim.runFor(Duration.ofMillis(sim.chance().nextInt(8_000)));
    store.cut.add(leader);
    store.endLock();
    sim.runFor(Duration.ofSeconds(35));
    assertThat(
            team.stream().filter(it -> !it.host.equals(leader)).flatMap(it -> it.items().stream()))
        .hasSize(6);
  }

  /**
   * An entry is deleted or overwritten. The leader may then lose its disk before it has noticed.
   */
  private static void isEdited(Simulation sim, int count) {
    SimStore store = store(sim);
    SimPool pool = PoolStories.created(sim, count, true, 3);
    PoolStories.team(sim, pool, count, 3, 3);
    String data = sim.chance().nextBoolean() ? "large" : "";
    pool.data = item -> data;
    PoolStories.list(sim, pool, 9);
    sim.runFor(Duration.ofSeconds(30));
    List<String> keys =
        store.snapshot().keySet().stream().filter(it -> it.contains("/entries/")).sorted().toList();
    String key = keys.get(sim.chance().nextInt(keys.size()));
    store.put(key, Optional.of(new byte[] {0}).filter(any -> sim.chance().nextBoolean()));
    String leader = leader(sim);
    boolean losesDisk = sim.chance().nextBoolean();
    if (losesDisk) {
      sim.node(leader).kill();
      sim.disk(leader).lose();
      sim.runFor(Duration.ofMillis(sim.chance().nextInt(50, 8_000)));
      pool.startDaemon(leader);
    }
    sim.runFor(MINUTE);

    assertThat(pool.working()).containsExactlyInAnyOrderElementsOf(Pool.numbers(9));
    assertThat(store.snapshot().get(key).bytes()).hasSizeGreaterThan(1);

    assertThat(store.damages).hasSizeBetween(1, 2).allMatch(it -> it.contains("writes back"));
    assertThat(store.restores).isEmpty();
  }

  /** The snapshot lacks a list and its grants. The next leader may have lost its own copy. */
  private static void isRestored(Simulation sim, int count) {
    SimStore store = store(sim);
    var empty = store.snapshot();
    SimPool pool = PoolStories.created(sim, count, true, 3);
    var snapshot = sim.chance().nextBoolean() ? empty : store.snapshot();
    PoolStories.team(sim, pool, count, 3, 3);
    String data = sim.chance().nextBoolean() ? "large" : "";
    pool.data = item -> data;
    PoolStories.list(sim, pool, 9);
    sim.runFor(Duration.ofSeconds(10));

    String leader = leader(sim);
    store.restore(snapshot, sim.chance().nextBoolean());
    if (sim.chance().nextBoolean()) {
      sim.running().forEach(SimNode::kill);
      sim.disk(leader).lose();
      sim.runFor(Duration.ofMillis(50));
      others(count, leader).forEach(pool::startDaemon);
      sim.runFor(Duration.ofSeconds(5));
      pool.startDaemon(leader);
    }
    sim.runFor(MINUTE);
    assertThat(pool.working()).containsExactlyInAnyOrderElementsOf(Pool.numbers(9));
    assertThat(store.restores).contains("pools");
    assertThat(Simulation.names(count))
        .allMatch(host -> sim.disk(host).tables().stream().noneMatch(SimTableFile::warns));
  }

  /**
   * Only the old leader has the last list and its grants, and is cut off when the store is
   * restored. Its worker goes on until its lease ends.
   */
  private static void withoutAHost(Simulation sim, int count) {
    SimStore store = store(sim);
    SimPool pool = PoolStories.started(sim, count, true, PoolKind.POOL);
    var snapshot = store.snapshot();
    String leader = leader(sim);
    List<String> others = others(count, leader);
    PoolStories.list(sim, pool, 2);
    sim.runFor(Duration.ofSeconds(1));
    store.cut.addAll(others);
    pool.hire("old", leader);
    sim.runUntil(MINUTE, "it works", () -> pool.working().size() == 2);

    sim.mesh().cutBetween(List.of(leader), others);
    store.cut.clear();
    store.cut.add(leader);
    store.restore(snapshot, false);
    store.endLock();
    pool.checksHistory = false;
    SimWorker successor = pool.hire("new", others.get(0));
    sim.runUntil(MINUTE, "the work goes on", () -> successor.items().size() == 2);

    store.cut.clear();
    sim.mesh().heal();
    sim.runFor(Duration.ofSeconds(5));
    assertThat(sim.disk(leader).pools("pools").replaced).as("copies that it has kept").hasSize(1);
  }
}
