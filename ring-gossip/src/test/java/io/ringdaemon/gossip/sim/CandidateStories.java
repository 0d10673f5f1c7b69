package io.ringdaemon.gossip.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.gossip.sim.SimPool.SimWorker;
import io.ringdaemon.model.Registrant;
import io.ringdaemon.pool.Pool;
import io.ringdaemon.pool.PoolKind;
import io.ringdaemon.proto.PoolRenewal;
import io.ringdaemon.proto.PoolRequest;
import io.ringdaemon.proto.PoolWorker;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** One of the processes of an application leads, and epochs never go back. */
final class CandidateStories {
  static final List<Scenario> ALL =
      List.of(
          new Scenario(
              "candidates-storm-with-voters",
              3,
              (sim, count) -> PoolStories.storm(sim, count, true, PoolKind.ELECTION)),
          new Scenario(
              "candidates-storm-without-voters",
              3,
              (sim, count) -> PoolStories.storm(sim, count, false, PoolKind.ELECTION)),
          new Scenario("candidates-take-turns", 3, CandidateStories::takeTurns),
          new Scenario("candidates-in-a-crowd", 3, CandidateStories::crowd),
          new Scenario("candidates-cut-off", 3, CandidateStories::cutOff),
          new Scenario("candidates-on-two-hosts", 2, CandidateStories::twoHosts),
          new Scenario("candidates-return-later", 3, CandidateStories::returnLater));

  private static final Duration SECOND = Duration.ofSeconds(1);
  private static final Duration MINUTE = Duration.ofMinutes(1);

  private CandidateStories() {}

  /** One candidate on each host, those with the lowest tokens first. Returns once one leads. */
  static List<SimWorker> team(Simulation sim, SimPool election, int count) {
    election.fastStops = true;
    List<SimWorker> team = new ArrayList<>();
    Simulation.names(count).forEach(host -> team.add(election.hire("at-" + host, host)));
    team.sort(Comparator.comparingLong(it -> Registrant.tokens(SimPool.POOL, it.id, 1).at(0)));
    sim.runUntil(MINUTE, "one leads", () -> !election.working().isEmpty());
    return team;
  }

  private static void awaitLeader(Simulation sim, Duration limit, SimWorker next) {
    sim.runUntil(limit, next.id + " leads", () -> !next.items().isEmpty());
  }

  private static Pool seenBy(Simulation sim, String host) {
    return sim.node(host).pools(PoolKind.ELECTION).table().pool(SimPool.POOL);
  }

  /** The leader freezes while more processes ask for a taken ID than the election has timers. */
  private static void crowd(Simulation sim, int count) {
    SimPool election = PoolStories.started(sim, count, true, PoolKind.ELECTION);
    List<SimWorker> team = team(sim, election, count);
    String host = sim.agreedLeader().orElseThrow();
    team.get(0).freeze(MINUTE);
    for (int round = 0; team.get(1).items().isEmpty(); round++) {
      assertThat(round).as("rounds without a successor").isLessThan(12);
      for (int i = 0; i < 450; i++) {
        var waiting = PoolWorker.newBuilder().setId(team.get(2).id).setIncarnation("other-" + i);
        var join = PoolRenewal.newBuilder().setWorker(waiting.setLease(15_000));
        var _ = election.submit(host, PoolRequest.newBuilder().setRenewal(join));
      }
      sim.runFor(SECOND.multipliedBy(2));
    }
  }

  /** A resignation, a deploy, a task that returns, tasks that fail, and a drain. */
  private static void takeTurns(Simulation sim, int count) {
    SimPool election =
        PoolStories.started(sim, count, sim.chance().nextBoolean(), PoolKind.ELECTION);
    List<SimWorker> team = team(sim, election, count);
    assertThat(team.get(0).items()).isNotEmpty();

    var resign = PoolRequest.newBuilder().setResign(election.epoch(PoolKind.LEAD));
    var _ = election.submit(team.get(2).host, resign);
    awaitLeader(sim, SECOND.multipliedBy(2), team.get(1));
    var _ = election.submit(team.get(2).host, resign);
    sim.runFor(MINUTE);
    assertThat(election.starts()).as("the leader stays").isEqualTo(2);

    team.get(1).leave();
    awaitLeader(sim, SECOND, team.get(0));
    team.set(1, election.hire(team.get(1).id, team.get(1).host));
    sim.runFor(SECOND.multipliedBy(5));

    election.fails = (worker, item) -> worker.equals(team.get(1).id);
    team.get(0).finishAnItem();
    awaitLeader(sim, SECOND.multipliedBy(3), team.get(2));
    assertThat(seenBy(sim, team.get(2).host).failures()).hasSize(1);

    election.fails = (worker, item) -> false;
    SimNode drained = sim.node(team.get(2).host);
    drained.loop().execute(() -> drained.member().drain(true));
    awaitLeader(sim, SECOND.multipliedBy(3), team.get(0)); // its pause began first
    sim.runFor(MINUTE.multipliedBy(2));
    assertThat(seenBy(sim, team.get(0).host).failing()).isEmpty();
    assertThat(RealTerms.terms(seenBy(sim, team.get(0).host), PoolKind.LEAD))
        .extracting(term -> term.cause().word())
        .containsExactly("drained", "failed", "finished", "left", "resigned");
  }

  /**
   * A host that is cut off keeps its copy of the table, but stops saying that it has the leader.
   */
  private static void cutOff(Simulation sim, int count) {
    SimPool election = PoolStories.started(sim, count, true, PoolKind.ELECTION);
    List<SimWorker> team = team(sim, election, count);
    String host = team.get(0).host;
    assertThat(election.localLeaders())
        .singleElement()
        .matches(it -> it.worker().getNode().equals(host));
    sim.mesh()
        .cutBetween(
            List.of(host),
            Simulation.names(count).stream().filter(it -> !it.equals(host)).toList());
    if (sim.chance().nextBoolean()) {
      team.get(0).kill(); // so it never tells its daemon that its lease has ended
    }
    awaitLeader(sim, MINUTE, team.get(1));
    assertThat(seenBy(sim, host).grantsOf(team.get(0).id)).isNotEmpty();
    assertThat(election.localLeaders())
        .singleElement()
        .matches(it -> it.worker().getId().equals(team.get(1).id));
  }

  /**
   * Without voters each side of a partition leads. The side with the older term changes the
   * election last, so its version wins, and the term must be granted anew. Then a host dies.
   */
  private static void twoHosts(Simulation sim, int count) {
    SimPool election = PoolStories.started(sim, count, false, PoolKind.ELECTION);
    election.exclusive = false;
    List<SimWorker> team = team(sim, election, count);
    String host = team.get(0).host;
    sim.mesh()
        .cutBetween(
            List.of(host),
            Simulation.names(count).stream().filter(it -> !it.equals(host)).toList());
    sim.runFor(MINUTE);
    assertThat(team.stream().filter(it -> !it.items().isEmpty())).hasSize(2);
    long highest = election.epoch(PoolKind.LEAD);
    assertThat(seenBy(sim, host).lastEpoch()).isLessThan(highest);
    SimWorker latecomer = election.hire("latecomer", host);
    sim.runFor(SECOND.multipliedBy(5));
    latecomer.leave();
    sim.runFor(SECOND.multipliedBy(5));

    sim.mesh().heal();
    sim.runFor(MINUTE.multipliedBy(2));
    List<SimWorker> leaders = team.stream().filter(it -> !it.items().isEmpty()).toList();
    assertThat(leaders).hasSize(1);
    assertThat(election.epoch(PoolKind.LEAD)).isGreaterThan(highest);

    team.remove(leaders.get(0));
    leaders.get(0).kill();
    sim.node(leaders.get(0).host).kill();
    awaitLeader(sim, MINUTE, team.get(0));
  }

  /** An election without candidates is removed. The next candidate creates it again. */
  private static void returnLater(Simulation sim, int count) {
    SimPool election = PoolStories.started(sim, count, true, PoolKind.ELECTION);
    List<SimWorker> team = team(sim, election, count);
    team.forEach(SimWorker::leave);
    sim.runFor(MINUTE.multipliedBy(9));
    String host = team.get(0).host;
    assertThat(seenBy(sim, host).isRemoved()).isFalse();
    sim.runFor(MINUTE.multipliedBy(2));
    assertThat(seenBy(sim, host).isRemoved()).isTrue();
    team(sim, election, count);
  }
}
