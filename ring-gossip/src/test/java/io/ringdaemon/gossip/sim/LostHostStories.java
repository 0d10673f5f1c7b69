package io.ringdaemon.gossip.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.gossip.sim.SimPool.SimWorker;
import io.ringdaemon.pool.PoolKind;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * The election of another daemon passes within the leases of a lost host, and stops no work
 * elsewhere. {@link SimPool} and {@link Service} check that no work begins too early.
 */
final class LostHostStories {
  static final List<Scenario> ALL =
      List.of(
          new Scenario("lost-host-with-items", 3, LostHostStories::withItems),
          new Scenario("lost-host-with-a-lead", 3, LostHostStories::withALead),
          new Scenario("lost-host-with-a-service", 3, LostHostStories::withAService),
          new Scenario("lost-host-without-voters", 3, LostHostStories::withoutVoters),
          new Scenario("lost-host-was-suspended", 3, LostHostStories::suspended),
          new Scenario("short-leases-outlast-daemons", 3, LostHostStories::shortLeases),
          new Scenario("default-leases-outlast-stalls", 3, LostHostStories::stalls),
          new Scenario(
              "pool-storm-with-patience",
              3,
              (sim, count) -> {
                sim.patience = sim.chance().nextInt(2, 6);
                PoolStories.storm(sim, count, true, PoolKind.POOL);
              }));

  private static final Duration MINUTE = Duration.ofMinutes(1);
  private static final Duration FOR_EVER = Duration.ofDays(1);
  private static final long STOP_TIME = 2_000;
  private static final long MARGIN = 1_500;

  private LostHostStories() {}

  /** Chooses a patience, and returns a lease that is long enough for it, in milliseconds. */
  private static long chooseLease(Simulation sim) {
    sim.patience = sim.chance().nextBoolean() ? 1 : sim.chance().nextInt(2, 6);
    return sim.chance().nextBoolean() ? 15_000 : 2_000L * sim.patience + 3_000;
  }

  private static SimPool poolWithFallbacks(Simulation sim, int count, boolean voters, long lease) {
    SimPool pool = PoolStories.created(sim, count, voters, 9);
    pool.lease = lease;
    pool.fallbacks = Simulation.names(count);
    pool.namesEachFallback = true;
    return pool;
  }

  private static void pause(Simulation sim) {
    sim.runFor(Duration.ofMillis(sim.chance().nextInt(10_000, 12_000)));
  }

  /** Three times in four, the daemon of this host becomes the leader. */
  private static void oftenLetLead(Simulation sim, String host) {
    if (sim.chance().nextInt(4) > 0) {
      for (int tries = 0; tries < 6 && !sim.leading().contains(host); tries++) {
        LeaseStories.resign(sim);
        sim.runFor(Duration.ofSeconds(5));
      }
    }
    pause(sim);
  }

  private static void cutOff(Simulation sim, String host) {
    List<String> others =
        sim.running().stream().map(SimNode::name).filter(it -> !it.equals(host)).toList();
    sim.mesh().cutBetween(List.of(host), others);
  }

  /** A host that is cut off goes on, and its daemon confirms leases while its votes count. */
  private static void lose(Simulation sim, SimWorker worker) {
    sim.tell("loses " + worker.host + " while " + sim.leading() + " leads");
    if (sim.chance().nextBoolean()) {
      worker.reachesFallbacks = false;
      cutOff(sim, worker.host);
    } else {
      worker.freeze(FOR_EVER);
      sim.node(worker.host).freeze(FOR_EVER);
    }
  }

  private static void awaitResumed(Simulation sim, long millis, BooleanSupplier resumed) {
    sim.runUntil(Duration.ofMillis(millis), "the work goes on elsewhere", resumed);
  }

  private static void withItems(Simulation sim, int count) {
    SimPool pool = poolWithFallbacks(sim, count, true, chooseLease(sim));
    List<SimWorker> team = PoolStories.team(sim, pool, count, 3, 9);
    SimWorker lost = team.get(sim.chance().nextInt(3));
    oftenLetLead(sim, lost.host);
    lose(sim, lost);
    awaitResumed(sim, pool.lease + STOP_TIME + MARGIN, () -> pool.starts() >= 12);
    pause(sim);
    assertThat(pool.starts()).as("only the lost items have moved").isEqualTo(12);
  }

  private static void withALead(Simulation sim, int count) {
    long lease = chooseLease(sim);
    SimPool election = PoolStories.started(sim, count, true, PoolKind.ELECTION);
    election.lease = lease;
    SimWorker lost = CandidateStories.team(sim, election, count).get(0);
    oftenLetLead(sim, lost.host);
    lose(sim, lost);
    awaitResumed(sim, lease + STOP_TIME + MARGIN, () -> election.starts() == 2);
  }

  private static void withAService(Simulation sim, int count) {
    long lease = chooseLease(sim);
    sim.voters = Simulation.names(3);
    var service = new Service(sim, Duration.ofMillis(lease), Duration.ofMillis(STOP_TIME));
    String host = LeaseStories.running(sim, service, count);
    oftenLetLead(sim, host);
    if (sim.chance().nextBoolean()) {
      cutOff(sim, host);
    } else {
      service.powerOff(host, FOR_EVER);
    }
    awaitResumed(sim, lease + STOP_TIME + MARGIN, () -> service.starts() == 2);
  }

  /** The lease counts from the next leader's claim, and not from the end of its wait for tables. */
  private static void withoutVoters(Simulation sim, int count) {
    SimPool pool = poolWithFallbacks(sim, count, false, 15_000);
    List<SimWorker> team = PoolStories.team(sim, pool, count, 3, 9);
    pause(sim);
    SimWorker lost =
        team.stream().filter(it -> sim.leading().contains(it.host)).findFirst().orElseThrow();
    lost.freeze(FOR_EVER);
    sim.node(lost.host).freeze(FOR_EVER);
    sim.runUntil(MINUTE, "another daemon leads", () -> !sim.leading().isEmpty());
    awaitResumed(sim, pool.lease + STOP_TIME + 1_000, () -> pool.starts() == 12);
  }

  /** The leader's elapsed time stands still, too briefly for it to step down. */
  private static void suspended(Simulation sim, int count) {
    sim.patience = 3;
    sim.voters = Simulation.names(3);
    sim.startAll(count);
    sim.runUntil(MINUTE, "somebody leads", () -> !sim.leading().isEmpty());
    pause(sim);
    SimNode leader = sim.node(sim.leading().get(0));
    cutOff(sim, leader.name());
    leader.suspend(Duration.ofMillis(900));
    sim.runUntil(
        MINUTE,
        "another daemon leads",
        () -> sim.leading().stream().anyMatch(it -> !it.equals(leader.name())));
  }

  /** A rolling restart, a killed leader and a frozen one stop no worker with a lease of 5 s. */
  private static void shortLeases(Simulation sim, int count) {
    SimPool pool = poolWithFallbacks(sim, count, true, 5_000);
    List<SimWorker> team = PoolStories.team(sim, pool, count, 3, 9);
    sim.always(() -> assertThat(team).allMatch(it -> it.leaseLeft() > 500, "has half a second"));
    for (String host : Simulation.names(count)) {
      sim.tell("restarts " + host);
      SimNode daemon = sim.node(host);
      daemon.announceRestart();
      sim.runUntil(MINUTE, "it has stopped", () -> !daemon.running());
      sim.runFor(Duration.ofSeconds(6));
      pool.startDaemon(host);
      sim.runFor(Duration.ofSeconds(4));
    }
    for (int round = 0; round < 4; round++) {
      pause(sim);
      SimNode leader = sim.node(sim.leading().get(0));
      sim.tell((round % 2 == 0 ? "kills " : "freezes ") + leader);
      if (round % 2 == 0) {
        leader.kill();
        sim.at(Duration.ofSeconds(8), () -> pool.startDaemon(leader.name()));
      } else {
        leader.freeze(Duration.ofSeconds(12));
      }
      sim.runFor(Duration.ofSeconds(15));
    }
    assertThat(pool.starts()).isEqualTo(9);
  }

  /** The leader loses its voters for up to 10 s, and cuts leases meanwhile. */
  private static void stalls(Simulation sim, int count) {
    sim.patience = sim.chance().nextInt(1, 6);
    SimPool pool = PoolStories.created(sim, count, true, 9);
    pause(sim);
    String leader = sim.leading().get(0);
    pool.hire("worker", leader);
    sim.runUntil(MINUTE, "it works", () -> pool.starts() == 9);
    pause(sim);
    Duration stall = Duration.ofMillis(sim.chance().nextInt(1_000, 10_000));
    sim.running().stream().filter(it -> !it.name().equals(leader)).forEach(it -> it.freeze(stall));
    sim.runFor(MINUTE);
    assertThat(pool.starts()).as("starts after a stall of " + stall).isEqualTo(9);
  }
}
