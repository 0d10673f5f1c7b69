package io.ringdaemon.gossip.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.gossip.sim.SimPool.SimWorker;
import io.ringdaemon.pool.PoolKind;
import io.ringdaemon.proto.PoolWorker;
import java.time.Duration;
import java.util.List;

/** Work goes on while its own daemon is away, because other daemons stand in. */
final class FallbackStories {
  static final List<Scenario> ALL =
      List.of(
          new Scenario("fallback-pool-storm", 3, (sim, count) -> storm(sim, count, PoolKind.POOL)),
          new Scenario(
              "fallback-candidates-storm", 3, (sim, count) -> storm(sim, count, PoolKind.ELECTION)),
          new Scenario("fallback-outlasts-a-daemon", 3, FallbackStories::outlastsADaemon),
          new Scenario("fallback-keeps-the-drain", 3, FallbackStories::keepsTheDrain),
          new Scenario("fallback-leader-cut-off", 3, FallbackStories::leaderCutOff),
          new Scenario("fallback-host-shuts-down", 3, FallbackStories::hostShutsDown));

  private static final Duration MINUTE = Duration.ofMinutes(1);

  private FallbackStories() {}

  private static void storm(Simulation sim, int count, PoolKind kind) {
    PoolStories.storm(sim, count, true, kind, true);
  }

  private static List<String> others(int count, String host) {
    return Simulation.names(count).stream().filter(it -> !it.equals(host)).toList();
  }

  private static PoolWorker stored(Simulation sim, String host, SimWorker worker) {
    return sim.node(host).pools().table().pool(SimPool.POOL).worker(worker.id).orElseThrow();
  }

  /** A daemon, perhaps the leader, is killed, cut off or frozen for two minutes. */
  private static void outlastsADaemon(Simulation sim, int count) {
    SimPool pool = PoolStories.created(sim, count, true, 9);
    List<SimWorker> team = PoolStories.team(sim, pool, count, 3, 9);
    SimWorker worker = team.get(sim.chance().nextInt(team.size()));
    pool.fallbacks = others(count, worker.host);
    sim.runFor(Duration.ofSeconds(5));
    Duration away = MINUTE.multipliedBy(2);
    switch (sim.chance().nextInt(3)) {
      case 0 -> {
        sim.node(worker.host).kill();
        sim.disk(worker.host).peers().addAll(pool.fallbacks);
        sim.at(away, () -> pool.startDaemon(worker.host));
      }
      case 1 -> {
        sim.mesh().cutBetween(List.of(worker.host), pool.fallbacks);
        sim.at(away, sim.mesh()::heal);
      }
      default -> sim.node(worker.host).freeze(away);
    }
    sim.runFor(MINUTE);
    assertThat(worker.usesFallback).isTrue();
    assertThat(stored(sim, pool.fallbacks.get(0), worker).getNode()).isEqualTo(worker.host);

    sim.runFor(away);
    assertThat(worker.usesFallback).isFalse();
    assertThat(pool.starts()).as("no item has stopped").isEqualTo(9);
    assertThat(pool.working()).hasSize(9);
  }

  /** The stand-in's drain doesn't reach the worker, and the worker's own outlasts its daemon. */
  private static void keepsTheDrain(Simulation sim, int count) {
    SimPool pool = PoolStories.created(sim, count, true, 9);
    List<SimWorker> team = PoolStories.team(sim, pool, count, 3, 9);
    SimWorker away = team.get(0);
    pool.fallbacks = List.of(team.get(1).host);
    sim.runFor(Duration.ofSeconds(5));
    boolean ownIsDrained = sim.chance().nextBoolean();
    SimWorker drained = ownIsDrained ? away : team.get(1);
    SimNode daemon = sim.node(drained.host);
    if (ownIsDrained) {
      away.deafen(Duration.ofSeconds(3)); // so only the leader hears of the drain
    }
    daemon.loop().execute(() -> daemon.member().drain(true));
    sim.runUntil(
        MINUTE, "the drain is stored", () -> stored(sim, team.get(2).host, drained).getDrained());
    sim.runFor(Duration.ofMillis(300));
    sim.node(away.host).kill();

    sim.runFor(MINUTE);
    assertThat(drained.items()).isEmpty();
    assertThat(pool.working()).hasSize(9);
    assertThat(away.items().isEmpty()).isEqualTo(ownIsDrained);
  }

  private static List<SimWorker> candidates(Simulation sim, SimPool election, int count) {
    List<SimWorker> team = CandidateStories.team(sim, election, count);
    election.fallbacks = others(count, team.get(0).host);
    sim.runFor(Duration.ofSeconds(5));
    return team;
  }

  /** The host that is cut off never hears that its candidate has given up the lead. */
  private static void leaderCutOff(Simulation sim, int count) {
    SimPool election = PoolStories.started(sim, count, true, PoolKind.ELECTION);
    List<SimWorker> team = candidates(sim, election, count);
    SimWorker leader = team.get(0);
    sim.node(leader.host).freeze(MINUTE);
    sim.runUntil(MINUTE, "another daemon stands in", () -> leader.usesFallback);
    if (sim.chance().nextBoolean()) {
      leader.leave();
    } else {
      leader.finishAnItem();
    }
    sim.runUntil(MINUTE, "the next one leads", () -> !team.get(1).items().isEmpty());
  }

  /** A daemon that has stopped in order reports nothing, so nobody waits for its lease. */
  private static void hostShutsDown(Simulation sim, int count) {
    SimPool election = PoolStories.started(sim, count, true, PoolKind.ELECTION);
    List<SimWorker> team = candidates(sim, election, count);
    SimNode daemon = sim.node(team.get(0).host);
    if (sim.chance().nextBoolean()) {
      daemon.announceRestart();
    } else {
      daemon.leave();
    }
    sim.runUntil(MINUTE, "the daemon has ended", () -> !daemon.running());
    sim.runFor(Duration.ofSeconds(2));
    team.get(0).leave();
    sim.runUntil(Duration.ofSeconds(5), "the next one leads", () -> !team.get(1).items().isEmpty());
  }
}
