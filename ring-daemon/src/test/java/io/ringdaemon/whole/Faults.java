package io.ringdaemon.whole;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/**
 * The events of {@link SimReferee}. They have the names and meanings of those in
 * docs/dev/referee.md. Each method returns when its fault should be repaired.
 */
final class Faults {
  /** {@code splits}: without voters, two daemons may lead meanwhile. */
  record Event(String name, boolean splits, Consumer<Faults> script) {}

  static final List<Event> ALL =
      List.of(
          new Event("kill", false, it -> it.during(it.victim::kill)),
          new Event("kill-in-start", false, Faults::killInStart),
          new Event("restart", false, Faults::restart),
          new Event("freeze", true, Faults::freeze),
          new Event("cut", true, Faults::cut),
          new Event(
              "lossy-link",
              true,
              it -> it.during(() -> it.cluster.network.losePackets(0.02, it.cluster.chance))),
          new Event("block-calls", true, Faults::blockCalls),
          new Event("lose-host", false, Faults::loseHost),
          new Event("blackout", true, Faults::blackout),
          new Event("wipe", false, Faults::wipe),
          new Event("hang-disk", false, Faults::hangDisk),
          new Event("full-disk", false, Faults::fullDisk),
          new Event("clock-ahead", true, it -> it.jumpClock(1)),
          new Event("clock-behind", true, it -> it.jumpClock(-1)),
          new Event("stall-leader", true, it -> it.stall(List.of(it.cluster.leader()))),
          new Event("stall-all", true, it -> it.stall(it.cluster.hosts)),
          new Event("keep-stalling", true, Faults::keepStalling),
          new Event(
              "kill-holders",
              false,
              it -> it.during(() -> List.copyOf(it.victim.programs).forEach(Program::kill))),
          new Event("deploy", false, it -> Day.deploy(it.work)),
          new Event("drain", false, Faults::drain),
          new Event("maintenance", false, Faults::maintenance),
          new Event("overdue", false, Faults::overdue),
          new Event("lose-only-host", false, Faults::loseOnlyHost),
          new Event(
              "resign",
              false,
              it -> it.other.change("POST", "/api/v1/rings/default/leader/resign", "")));

  private final SimReferee referee;
  private final Workload work;
  private final WholeCluster cluster;
  private final SimHost victim;
  private final SimHost other;
  private final Duration length;

  Faults(SimReferee referee, Workload work) {
    this.referee = referee;
    this.work = work;
    this.cluster = work.cluster;
    this.victim = cluster.chance.nextBoolean() ? cluster.leader() : cluster.any(cluster.hosts);
    this.other = cluster.any(cluster.others(victim));
    this.length = cluster.between(1_000, 26_000);
  }

  /** Another host makes an edit while the fault lasts. */
  private void during(Runnable fault) {
    fault.run();
    referee.edit(other);
    cluster.runFor(length);
  }

  private void killInStart() {
    victim.kill();
    cluster.runFor(ofSeconds(1));
    victim.start();
    cluster.runFor(cluster.between(0, 100));
    during(victim::kill);
  }

  private void restart() {
    Day.restartEach(work);
  }

  private void freeze() {
    if (cluster.chance.nextBoolean()) {
      victim.freeze(length);
    } else {
      victim.freezeDaemon(length);
    }
    cluster.runFor(length);
  }

  private void cut() {
    if (cluster.chance.nextBoolean()) {
      cluster.network.cutOff(Set.of(victim.address()));
    } else {
      cluster.cut(victim, other);
    }
    cluster.runFor(length);
  }

  /** On two hosts, calls that don't reach one are calls that the other can't make. */
  private void blockCalls() {
    boolean isOutgoing = cluster.chance.nextBoolean() || cluster.hosts.size() == 2;
    cluster.network.blockCalls(
        (caller, called) -> victim.address().equals(isOutgoing ? caller : called));
    cluster.runFor(ofSeconds(10));
    assertThat(cluster.leaders())
        .as("the leaders after 10 s")
        .containsAnyElementsOf(cluster.others(victim));
    referee.edit(other);
    cluster.until("the work goes on", () -> work.ledger.resting(Duration.ZERO).isEmpty());
    cluster.runFor(length);
  }

  /** The power fails in the middle of a write. */
  private void loseHost() {
    victim.disk.afterSteps(cluster.chance.nextInt(8), victim::powerOff);
    referee.edit(other);
    cluster.until("the power fails", () -> !victim.runs());
    cluster.until("the work has moved", () -> work.ledger.resting(Duration.ZERO).isEmpty());
    referee.awaitMessage("host_down", victim.name);
  }

  /** Right after a confirmed edit. The hosts return in any order. */
  private void blackout() {
    referee.edit(other);
    Runnable powerOff = () -> cluster.hosts.forEach(SimHost::powerOff);
    if (cluster.chance.nextBoolean()) {
      powerOff.run();
    } else {
      victim.disk.afterSteps(cluster.chance.nextInt(8), powerOff);
      cluster.until("the power fails", () -> !victim.runs());
    }
    cluster.runFor(length);
  }

  private void wipe() {
    victim.powerOff();
    victim.disk.wipe();
    referee.forgetTokensOf(victim);
    during(() -> {});
  }

  private void hangDisk() {
    victim.hangDisk(length);
    during(() -> {});
  }

  /** The daemon is restarted afterwards, as its warning says. */
  private void fullDisk() {
    during(() -> victim.disk.setFull(true));
    victim.stopForRestart();
  }

  private void jumpClock(int direction) {
    victim.setClockError(
        cluster
            .any(List.of(Duration.ofMinutes(10), Duration.ofDays(2), Duration.ofDays(365)))
            .multipliedBy(direction));
    cluster.runFor(length.plusSeconds(10));
  }

  private void stall(List<SimHost> hosts) {
    for (int i = 0; i < 5; i++) {
      Duration stall = cluster.between(500, 4_000);
      hosts.forEach(it -> it.freezeDaemon(stall));
      cluster.runFor(stall.plus(cluster.between(1_000, 5_000)));
    }
  }

  private void keepStalling() {
    SimHost leader = cluster.leader();
    cluster.stallRepeatedly(leader::freezeDaemon, ofMillis(1_200), ofSeconds(2), ofSeconds(50));
    cluster.runFor(ofSeconds(49));
    assertThat(cluster.leader()).as("the leader after 49 s of stalls").isNotSameAs(leader);
    cluster.runFor(ofSeconds(1));
  }

  /** The host is rebooted, and must stay drained. */
  private void drain() {
    assertThat(victim.drain()).as("whether %s may be turned off", victim).isTrue();
    assertThat(workOn(victim)).as("work on the drained %s", victim).isEmpty();
    cluster.runFor(ofSeconds(3));
    victim.powerOff();
    victim.start();
    work.startPrograms(victim);
    cluster.runFor(length.plusSeconds(10));
    assertThat(workOn(victim))
        .as("work on %s, which was drained before its reboot", victim)
        .isEmpty();
    victim.undoDrain();
  }

  /**
   * All hosts ask at once, while the leader is killed or resigns. Then one reboots, and is waited
   * for.
   */
  private void maintenance() {
    SimHost leader = cluster.leader();
    List<SimHost> asking = cluster.others(leader);
    boolean dies = cluster.chance.nextBoolean();
    cluster.time.after(
        Duration.ofNanos(cluster.chance.nextLong(20_000_000)),
        () -> {
          if (dies) {
            leader.kill();
            cluster.time.after(ofSeconds(3), leader::start);
          } else {
            var _ = leader.send("POST", "/api/v1/rings/default/leader/resign", "", ofSeconds(5));
          }
        });
    SimHost first = Day.nextInTurn(cluster, asking);
    cluster.runFor(ofSeconds(15));
    first.awaitDrain();
    Day.turnOff(first);
    leader.stopForRestart();
    leader.start();
    cluster.runFor(length.plusSeconds(15));
    assertThat(Day.askTogether(cluster, cluster.others(first)))
        .as("hosts that go while %s is off", first)
        .isEmpty();
    first.start();
    first.undoDrain();
  }

  /** A host doesn't return. One message says so, and no other host goes. */
  private void overdue() {
    victim.drainSafely("1m");
    Day.turnOff(victim);
    referee.awaitMessage("maintenance_overdue", victim.name);
    assertThat(referee.startedProblems())
        .doesNotContain(
            "host_down", "host_drained", "voter_missing", "gossip_failing", "too_few_replicas");
    assertThat(other.askForMaintenance("1h").path("waiting").toString())
        .contains(victim + " isn't back");
    victim.start();
    victim.undoDrain();
  }

  /** The host dies that has the only programs. The messages must name the work that rests. */
  private void loseOnlyHost() {
    cluster.others(victim).forEach(SimHost::stopPrograms);
    cluster.until("all work is on " + victim, () -> work.ledger.resting(Duration.ZERO).isEmpty());
    cluster.runFor(ofSeconds(10));
    assertThat(victim.get("/api/v1/drain/check").path("stops").toString())
        .contains("the service", "the pool cameras", "The election billing");
    victim.powerOff();
    assertThat(referee.awaitMessage("host_down", victim.name))
        .contains("No other host can run the service", "the pool cameras");
    referee.awaitMessage("pool_unassigned", "cameras");
    referee.awaitMessage("election_vacant", "billing");
    referee.awaitMessage("job_overdue", ServiceModel.WORK);
  }

  private List<String> workOn(SimHost host) {
    return host.programs.stream().flatMap(it -> work.ledger.workOf(it).stream()).toList();
  }
}
