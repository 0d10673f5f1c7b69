package io.ringdaemon.gossip.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.gossip.sim.SimPool.SimWorker;
import io.ringdaemon.proto.PoolRequest;
import io.ringdaemon.proto.PoolResult.Decision;
import io.ringdaemon.proto.PoolSettings;
import java.time.Duration;
import java.util.List;

/** The settings and the pause of a {@link SimPool} outlast leaders and partitions. */
final class SettingsStories {
  static final List<Scenario> ALL =
      List.of(
          new Scenario("pool-deploys-with-a-join-delay", 3, SettingsStories::deploy),
          new Scenario("pool-stays-paused", 3, SettingsStories::staysPaused));

  private static final Duration MINUTE = Duration.ofMinutes(1);

  private SettingsStories() {}

  private static void configure(
      Simulation sim, SimPool pool, String host, PoolSettings.Builder change) {
    var answer = pool.submit(host, PoolRequest.newBuilder().setConfigure(change));
    sim.runUntil(MINUTE, "the settings are answered", answer::isDone);
    assertThat(answer.join().getDecision()).as(answer.join().getReason()).isEqualTo(Decision.DONE);
  }

  /** With a surge, and while the leader changes. */
  private static void deploy(Simulation sim, int count) {
    SimPool pool = PoolStories.created(sim, count, sim.chance().nextBoolean(), 60);
    List<SimWorker> team = PoolStories.team(sim, pool, count, 5, 60);
    configure(sim, pool, team.get(0).host, PoolSettings.newBuilder().setJoinDelay(30_000));
    sim.at(Duration.ofMillis(sim.chance().nextInt(70_000)), () -> PoolStories.resign(sim));
    for (int i = 0; i < team.size(); i++) {
      SimWorker old = team.set(i, pool.hire("n" + i, team.get(i).host));
      sim.runFor(Duration.ofSeconds(8));
      old.leave();
      sim.runFor(Duration.ofSeconds(6));
    }
    assertThat(pool.starts()).isEqualTo(120);
    team.add(pool.hire("added", team.get(0).host));
    sim.runFor(Duration.ofSeconds(40));
    assertThat(PoolStories.counts(team)).containsOnly(10);
  }

  /** A host misses the pause. Without voters it leads meanwhile, and its version wins. */
  private static void staysPaused(Simulation sim, int count) {
    SimPool pool = PoolStories.created(sim, count, sim.chance().nextBoolean(), 12);
    pool.exclusive = !sim.voters.isEmpty();
    List<SimWorker> team = PoolStories.team(sim, pool, count, count, 12);
    List<String> hosts = Scenarios.shuffled(sim, Simulation.names(count));
    sim.mesh().cutBetween(hosts.subList(0, 1), hosts.subList(1, count));
    sim.runFor(MINUTE);
    configure(sim, pool, hosts.get(1), PoolSettings.newBuilder().setPaused(true));
    sim.runFor(Duration.ofSeconds(10));
    team.add(pool.hire("late", hosts.get(0)));
    sim.runFor(Duration.ofSeconds(10));
    sim.mesh().heal();
    sim.runFor(MINUTE.multipliedBy(2));
    int starts = pool.starts();
    hosts.forEach(host -> sim.node(host).kill());
    hosts.forEach(pool::startDaemon);
    sim.runFor(MINUTE);
    assertThat(pool.working()).isEmpty();
    assertThat(pool.starts()).isEqualTo(starts);
    configure(sim, pool, hosts.get(0), PoolSettings.newBuilder().setPaused(false));
    sim.runFor(Duration.ofSeconds(10));
    PoolStories.assertAtRest(pool, team, 12);
  }
}
