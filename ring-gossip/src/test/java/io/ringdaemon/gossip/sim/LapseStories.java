package io.ringdaemon.gossip.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.pool.Pool;
import io.ringdaemon.proto.PoolResult;
import io.ringdaemon.table.SimStore;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * A leader stalls, and then asks whether it still leads. {@link Invariants} checks that no two
 * nodes do.
 */
final class LapseStories {
  static final List<Scenario> ALL =
      List.of(
          new Scenario("lapse-and-a-lost-disk", 3, VotesAlone::losesDiskInALapse),
          new Scenario("lapse-in-a-partition", 3, LapseStories::inAPartition),
          new Scenario("lapse-in-a-change-of-voters", 4, LapseStories::inAChangeOfVoters),
          new Scenario("lapse-keeps-all-work", 3, LapseStories::keepsAllWork),
          new Scenario("lapse-and-an-ended-lock", 3, LapseStories::endedLock));

  private static final Duration MINUTE = Duration.ofMinutes(1);

  private LapseStories() {}

  /** Its stop hooks begin when it gives up its claim. It confirms nothing before that. */
  private static void inAPartition(Simulation sim, int count) {
    SimPool pool = PoolStories.created(sim, count, true, 3);
    sim.runFor(Duration.ofMillis(sim.chance().nextInt(5_000, 6_000)));
    SimNode leader = sim.node(StoreStories.leader(sim));
    int stall = sim.chance().nextInt(1_600, 4_700);
    sim.mesh().cutBetween(List.of(leader.name()), StoreStories.others(count, leader.name()));
    leader.freeze(Duration.ofMillis(stall));
    var unchanged = pool.list(leader.name(), Pool.numbers(3));

    sim.runFor(Duration.ofMillis(Math.max(4_500, stall + 250) + 1L));

    assertThat(leader.leadership().isClaimedBySelf()).isFalse();
    sim.runUntil(MINUTE, "an answer", unchanged::isDone);
    assertThat(unchanged.join().getDecision()).isEqualTo(PoolResult.Decision.WAIT);
  }

  private static void inAChangeOfVoters(Simulation sim, int count) {
    VotedCluster cluster = new VotedCluster(sim, count, 3);
    var change =
        cluster.change(
            cluster.names.get(3), cluster.hosts(sim.chance().nextInt(3)), cluster.hosts(3));
    for (int i = 0; i < 6; i++) {
      var _ = cluster.addItem(cluster.names.get(sim.chance().nextInt(count)));
      sim.runFor(Duration.ofMillis(sim.chance().nextInt(1_200)));
      Duration stall = Duration.ofMillis(sim.chance().nextInt(1_000, 4_000));
      boolean all = sim.chance().nextBoolean();
      sim.running().stream().filter(it -> all || it.leads()).forEach(it -> it.freeze(stall));
      sim.runFor(stall);
    }
    change.awaitDone();
    cluster.assertNothingIsLost();
  }

  /** All daemons stall together, with voters or beside a store. */
  private static void keepsAllWork(Simulation sim, int count) {
    sim.store = sim.chance().nextBoolean() ? new SimStore(sim.time()) : null;
    SimPool pool = PoolStories.created(sim, count, true, 6);
    sim.mesh().conditions(Conditions.CALM);
    PoolStories.team(sim, pool, count, 3, 6);
    sim.runFor(Duration.ofSeconds(30));
    SimNode leader = sim.node(StoreStories.leader(sim));
    long epoch = leader.leadership().epoch();
    Map<String, Integer> starts = Map.copyOf(pool.startsOf);

    for (int i = 0; i < 10; i++) {
      Duration stall = Duration.ofMillis(sim.chance().nextInt(1_000, 2_500));
      sim.running().forEach(it -> it.freeze(stall));
      sim.runFor(stall.plusMillis(sim.chance().nextInt(4_000, 6_000)));
    }

    assertThat(leader.leadership().epoch()).isEqualTo(epoch);
    assertThat(pool.startsOf).isEqualTo(starts);
  }

  /** The store ends the lock of the stalled leader, and may be restored too. */
  private static void endedLock(Simulation sim, int count) {
    SimStore store = new SimStore(sim.time());
    sim.store = store;
    SimPool pool = PoolStories.created(sim, count, true, 3);
    var snapshot = store.snapshot();
    PoolStories.team(sim, pool, count, 3, 3);
    sim.runFor(Duration.ofMillis(sim.chance().nextInt(5_000, 7_000)));
    SimNode leader = sim.node(StoreStories.leader(sim));
    long epoch = leader.leadership().epoch();
    leader.freeze(Duration.ofMillis(1_200));
    sim.runFor(Duration.ofMillis(1_100));

    store.endLock();
    if (sim.chance().nextBoolean()) {
      store.restore(snapshot, true);
    }

    sim.always(() ->
        assertThat(leader.leads() && leader.leadership().epoch() == epoch)
            .as("it leads without its lock")
            .isFalse());
    sim.runFor(MINUTE);
    assertThat(pool.working()).hasSize(3);
  }
}
