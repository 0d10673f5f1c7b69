package io.ringdaemon.gossip.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.gossip.sim.SimPool.SimWorker;
import io.ringdaemon.kv.Key;
import io.ringdaemon.pool.Pool;
import io.ringdaemon.pool.PoolCodec;
import io.ringdaemon.proto.PoolRequest;
import io.ringdaemon.proto.PoolResult.Decision;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/** Pools with real lists: items that fail, end or crash their workers, and lists with data. */
final class ItemStories {
  static final List<Scenario> ALL =
      List.of(
          new Scenario("items-that-fail", 3, ItemStories::failing),
          new Scenario("items-that-never-work", 3, ItemStories::neverWorking),
          new Scenario("item-that-crashes-its-workers", 3, ItemStories::crashing),
          new Scenario("items-outlast-crashes", 3, ItemStories::innocent),
          new Scenario("host-stops-crashing", 3, ItemStories::hostRecovers),
          new Scenario("items-with-data", 3, ItemStories::withData));

  private static final Duration SECOND = Duration.ofSeconds(1);
  private static final Duration MINUTE = Duration.ofMinutes(1);

  private ItemStories() {}

  private static Pool seen(Simulation sim) {
    return sim.node(Simulation.names(1).get(0)).pools().table().pool(SimPool.POOL);
  }

  private static List<SimWorker> hire(SimPool pool, int hosts, int size) {
    return new ArrayList<>(
        IntStream.range(0, size)
            .mapToObj(i -> pool.hire("w" + i, Simulation.names(hosts).get(i % hosts)))
            .toList());
  }

  /**
   * A tenth of the items always fail, and are repaired later. No worker is blamed, and no other
   * item restarts.
   */
  private static void failing(Simulation sim, int count) {
    SimPool pool = PoolStories.created(sim, count, true, 60);
    pool.fails = (worker, item) -> item.endsWith("0");
    List<SimWorker> team = hire(pool, count, 5);
    sim.runFor(MINUTE.multipliedBy(12));
    assertThat(pool.starts()).isEqualTo(54);
    assertThat(Collections.min(PoolStories.counts(team))).isGreaterThanOrEqualTo(9);
    assertThat(seen(sim).workers()).allMatch(worker -> worker.getPause() == 0);
    assertThat(seen(sim).failing()).hasSize(6);
    assertThat(seen(sim).history("10").pause()).isEqualTo(300);
    assertThat(seen(sim).history("10").restarts()).isBetween(9, 11);

    team.add(pool.hire("w5", team.get(0).host));
    sim.runFor(SECOND.multipliedBy(10));
    assertThat(PoolStories.counts(team)).containsOnly(9);

    pool.fails = (worker, item) -> false;
    sim.runFor(MINUTE.multipliedBy(7));
    assertThat(seen(sim).failing()).isEmpty();
    assertThat(seen(sim).workers()).allMatch(worker -> worker.getPause() == 0);
    PoolStories.assertAtRest(pool, team, 60);
  }

  /** One item ends at once without a failure, and another fails after a minute. */
  private static void neverWorking(Simulation sim, int count) {
    SimPool pool = PoolStories.created(sim, count, true, 4);
    pool.lasts = item -> Map.of("0", 50L, "1", 62_000L).getOrDefault(item, -1L);
    pool.fails = (worker, item) -> item.equals("1");
    hire(pool, count, 2);
    sim.runFor(SECOND.multipliedBy(70));
    for (int i = 0; i < 30; i++) {
      assertThat(seen(sim).history("0").keepsRestarting()).isTrue();
      assertThat(seen(sim).failing()).containsExactly("1");
      sim.runFor(SECOND.multipliedBy(7));
    }
    assertThat(seen(sim).history("0").restarts()).isGreaterThan(100);
    assertThat(pool.startsOf).containsEntry("2", 1).containsEntry("3", 1);

    pool.lasts = item -> -1;
    pool.fails = (worker, item) -> false;
    sim.runFor(MINUTE.multipliedBy(4));
    assertThat(seen(sim).history("0").keepsRestarting()).isFalse();
    assertThat(seen(sim).failing()).isEmpty();
  }

  /** A supervisor starts each dead worker again. Returns how many have died. */
  private static int supervise(Simulation sim, SimPool pool, List<SimWorker> team, Duration time) {
    int[] deaths = {0};
    for (int second = 0; second < time.toSeconds(); second++) {
      sim.runFor(SECOND);
      PoolStories.replaceDead(
          team,
          i ->
              pool.hire(
                  "w%d-%d".formatted(sim.time().nanoTime(), deaths[0]++),
                  team.get(i).host,
                  100,
                  99));
    }
    return deaths[0];
  }

  /**
   * With any number of workers, at once or after a while, and with or without a proof of each
   * death.
   */
  private static void crashing(Simulation sim, int count) {
    SimPool pool = PoolStories.created(sim, count, true, 30);
    int workers = List.of(1, 2, 5).get(sim.chance().nextInt(3));
    long after = sim.chance().nextBoolean() ? 100 : 20_000;
    String poison = Integer.toString(sim.chance().nextInt(30));
    pool.proves = sim.chance().nextBoolean();
    pool.crashesAfter = item -> item.equals(poison) ? after : -1;
    sim.tell("%d workers, a crash after %d ms, proofs: %s".formatted(workers, after, pool.proves));
    List<SimWorker> team = hire(pool, count, workers);
    int deaths = supervise(sim, pool, team, MINUTE.multipliedBy(20));
    assertThat(seen(sim).failing()).containsExactly(poison);
    assertThat(seen(sim).failures().get(0).getReason()).contains("crash");
    assertThat(deaths).isLessThanOrEqualTo(workers == 5 ? 10 : 14);
    assertThat(supervise(sim, pool, team, MINUTE.multipliedBy(10))).isLessThanOrEqualTo(1);
  }

  /**
   * Workers are killed again and again, whatever they hold. With a proof, no item rests for long.
   */
  private static void innocent(Simulation sim, int count) {
    SimPool pool = PoolStories.created(sim, count, true, 12);
    pool.proves = true;
    pool.fastStops = true;
    String host = Simulation.names(count).get(1);
    pool.hire("stays", host);
    for (int i = 0; i < 12; i++) {
      SimWorker victim = pool.hire("w" + i, host, 100, 99);
      sim.runFor(SECOND.multipliedBy(6));
      victim.kill();
      sim.runUntil(SECOND, "all items run again", () -> pool.working().size() == 12);
    }
  }

  /** The workers of one host crash three times. Its next one is held back, but not for ever. */
  private static void hostRecovers(Simulation sim, int count) {
    SimPool pool = PoolStories.created(sim, count, true, 12);
    pool.proves = true;
    List<SimWorker> team = hire(pool, count, count - 1);
    String host = Simulation.names(count).get(count - 1);
    for (int i = 0; i < 3; i++) {
      SimWorker victim = pool.hire("crashes-" + i, host, 100, 99);
      sim.runFor(SECOND.multipliedBy(10));
      victim.kill();
      sim.runFor(SECOND.multipliedBy(2));
    }
    SimWorker heldBack = pool.hire("stays", host);
    team.add(heldBack);
    sim.runFor(MINUTE);
    assertThat(seen(sim).crashingHosts()).containsExactly(host);
    assertThat(heldBack.items()).isEmpty();

    PoolStories.awaitHeldBackWorkers(sim, pool);
    PoolStories.assertAtRest(pool, team, 12);
  }

  /**
   * A pool outgrows its entry while its items run. Then all hosts lose power, one loses its disk,
   * the data of one item changes, and the pool is removed.
   */
  private static void withData(Simulation sim, int count) {
    SimPool pool = PoolStories.created(sim, count, true, 30);
    List<String> names = Simulation.names(count);
    List<SimWorker> team =
        names.stream().map(host -> pool.hire("at-" + host, host, 2_000, 9_999)).toList();
    sim.runUntil(MINUTE, "all run", () -> pool.working().size() == 30);
    pool.data = item -> item.length() == 3 ? item.repeat(40) : "";
    PoolStories.list(sim, pool, 900);
    sim.runUntil(SECOND.multipliedBy(3), "all run", () -> pool.working().size() == 900);
    assertThat(pool.starts()).isEqualTo(900);
    assertThat(pool.startedWith).containsEntry("123", "123".repeat(40)).containsEntry("12", "");

    names.forEach(name -> sim.node(name).kill());
    names.forEach(pool::startDaemon);
    sim.runFor(SECOND.multipliedBy(20));
    sim.node(names.get(1)).kill();
    sim.disk(names.get(1)).lose();
    sim.disk(names.get(1)).peers().addAll(names);
    pool.startDaemon(names.get(1));
    sim.runFor(SECOND.multipliedBy(20));
    PoolStories.assertAtRest(pool, team, 900);

    int starts = pool.starts();
    pool.data = item -> item.equals("123") ? "other" : item.length() == 3 ? item.repeat(40) : "";
    PoolStories.list(sim, pool, 900);
    sim.runFor(SECOND.multipliedBy(6));
    assertThat(pool.starts()).isEqualTo(starts + 1);
    assertThat(pool.startedWith).containsEntry("123", "other");

    var removed = pool.submit(names.get(0), PoolRequest.newBuilder().setRemove(true));
    sim.runFor(MINUTE.multipliedBy(11));
    assertThat(removed.join().getDecision()).isEqualTo(Decision.DONE);
    for (String table : List.of("pools", "large-pools", "pool-pieces")) {
      SimNode node = sim.node(names.get(0));
      assertThat(
              node.store()
                  .get(new Key<>(node.member().config().key() + "/" + table, PoolCodec.INSTANCE))
                  .pools())
          .as(table)
          .isEmpty();
    }
  }
}
