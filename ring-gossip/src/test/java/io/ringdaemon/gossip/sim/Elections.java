package io.ringdaemon.gossip.sim;

import static io.ringdaemon.gossip.sim.Scenarios.settledCluster;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.election.Policy;
import io.ringdaemon.member.RingMember.ElectionRules;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/** Stories of the election: who leads after a fault, how soon, and after how many changes. */
final class Elections {
  private static final Duration SOON = Duration.ofSeconds(15);
  private static final Duration MINUTE = Duration.ofMinutes(1);
  private static final Duration LATER = Duration.ofSeconds(30);

  static final List<Scenario> ALL =
      List.of(
          new Scenario("one-change-after-a-split", 4, Elections::oneChangeAfterASplit),
          new Scenario("fenced-resource", 4, Elections::fencedResource),
          new Scenario("fenced-from-the-start", 2, Elections::fencedFromTheStart),
          new Scenario("busy-node", 3, Elections::busyNode),
          new Scenario("busy-survivor", 2, Elections::busySurvivor),
          new Scenario("hosts-stall-again-and-again", 3, Elections::hostsStallAgainAndAgain),
          new Scenario("all-frozen", 5, Elections::allFrozen),
          new Scenario("most-checks-fail", 5, Elections::mostChecksFail),
          new Scenario("suspended-leader", 3, Elections::suspendedLeader),
          new Scenario("leaders-disk-full", 3, Elections::leadersDiskFull),
          new Scenario("policy-rollout", 3, Elections::policyRollout));

  private static final List<Policy> POLICIES =
      List.of(Policy.LOWEST_TOKEN, Policy.STICKY_LOWEST_TOKEN, Policy.OLDEST);

  private Elections() {}

  /** How many leaderships began while {@code piece} of the story ran. */
  private static long claims(Simulation sim, Runnable piece) {
    Instant began = sim.time().now();
    piece.run();
    return sim.running().stream()
        .flatMap(node -> node.member().events().stream())
        .filter(event -> event.kind().equals("claim") && event.at().isAfter(began))
        .count();
  }

  /**
   * Each stall puts a node on a longer probation. The others must know of it, or they leave the
   * lead to a node that doesn't take it.
   */
  private static void hostsStallAgainAndAgain(Simulation sim, int count) {
    sim.voters = sim.chance().nextBoolean() ? Simulation.names(3) : List.of();
    List<String> names = settledCluster(sim, count);
    long end = sim.time().nanoTime() + MINUTE.multipliedBy(5).toNanos();
    names.forEach(name -> stallUntil(sim, sim.node(name), end));
    while (sim.time().nanoTime() < end) {
      sim.runUntil(SOON, "somebody leads", () -> !sim.leading().isEmpty());
      sim.runFor(Duration.ofMillis(100));
    }
  }

  private static void stallUntil(Simulation sim, SimNode node, long end) {
    sim.at(
        Duration.ofMillis(sim.chance().nextInt(5_000, 25_000)),
        () -> {
          if (sim.time().nanoTime() < end) {
            sim.tell("stalls " + node);
            node.freeze(Duration.ofMillis(sim.chance().nextInt(1_100, 3_000)));
            stallUntil(sim, node, end);
          }
        });
  }

  /**
   * Nodes lead unheard by others, restart, lose their disks, stay away: some or all of it. In the
   * end a {@link GuardedResource} accepts the only leader.
   */
  private static void fencedResource(Simulation sim, int count) {
    List<String> names = settledCluster(sim, count);
    for (int round = 0; round < 2; round++) {
      List<String> order = Scenarios.shuffled(sim, names);
      String away = sim.agreedLeader().orElseThrow();
      sim.tell("kills " + away + ", splits " + order);
      sim.node(away).kill();
      int side = 1 + sim.chance().nextInt(count - 1);
      sim.mesh().split(List.of(order.subList(0, side), order.subList(side, count)));
      sim.runFor(Duration.ofSeconds(10 + sim.chance().nextInt(30)));
      for (String name : order.subList(0, 1 + sim.chance().nextInt(count))) {
        int fate = sim.chance().nextInt(4);
        if (fate < 2 && sim.node(name).running()) {
          sim.tell("restarts " + name + (fate == 0 ? " with another disk" : ""));
          sim.node(name).kill();
          if (fate == 0) {
            sim.disk(name).lose();
          }
          sim.runFor(Duration.ofSeconds(2));
          sim.start(name);
        }
      }
      sim.runFor(Duration.ofSeconds(sim.chance().nextInt(20)));
      sim.tell("heals");
      sim.mesh().heal();
      sim.runFor(Duration.ofSeconds(sim.chance().nextInt(20)));
      sim.tell(away + " is back");
      sim.start(away);
      sim.endsWell();
    }
  }

  /** Started at once, not yet seeing each other: both lead with the same epoch. */
  private static void fencedFromTheStart(Simulation sim, int count) {
    List<String> names = Simulation.names(count);
    sim.mesh().split(names.stream().map(List::of).toList());
    names.forEach(sim::start);
    sim.runFor(SOON);
    assertThat(sim.leading()).hasSize(count);
    sim.mesh().heal();
    sim.endsWell();
  }

  /** Each side has a leader; afterwards one of them leads on, or the one that should takes over. */
  private static void oneChangeAfterASplit(Simulation sim, int count) {
    List<String> names = Scenarios.shuffled(sim, settledCluster(sim, count));
    sim.mesh().split(List.of(names.subList(0, count / 2), names.subList(count / 2, count)));
    sim.runFor(Duration.ofMinutes(1));
    sim.mesh().heal();
    assertThat(claims(sim, () -> sim.runFor(SOON))).as("new leaderships").isLessThanOrEqualTo(1L);
    sim.endsWell();
  }

  /** The longest time without a leader while {@code piece} of the story runs. */
  private static Duration longestGap(Simulation sim, Runnable piece) {
    long[] longest = {0};
    long[] since = {sim.time().nanoTime()};
    sim.always(() -> {
      if (!sim.leading().isEmpty()) {
        since[0] = sim.time().nanoTime();
      }
      longest[0] = Math.max(longest[0], sim.time().nanoTime() - since[0]);
    });
    piece.run();
    return Duration.ofNanos(longest[0]);
  }

  /** Its loop is held up for a little more than a second, now and then. */
  private static void holdUp(Simulation sim, SimNode node, Duration every, Instant end) {
    if (sim.time().now().isBefore(end)) {
      node.loop().slow(Duration.ofMillis(1_100));
      sim.at(Duration.ofMillis(260), () -> node.loop().slow(Duration.ZERO));
      sim.at(every, () -> holdUp(sim, node, every, end));
    }
  }

  private static void busyNode(Simulation sim, int count) {
    settledCluster(sim, count);
    SimNode busy = sim.node(sim.choice().orElseThrow());
    Duration every = Duration.ofMillis(1_300 + sim.chance().nextInt(8_000));
    sim.tell(busy + " stands still each " + every);
    holdUp(sim, busy, every, sim.time().now().plus(Duration.ofMinutes(4)));
    sim.runFor(MINUTE);
    Duration gap =
        longestGap(
            sim, () -> assertThat(claims(sim, () -> sim.runFor(MINUTE))).isLessThanOrEqualTo(2));
    assertThat(gap).isLessThan(Duration.ofSeconds(3));
    sim.runFor(MINUTE.multipliedBy(2));
    sim.endsWell();
  }

  /** The only one left leads, however busy it is. */
  private static void busySurvivor(Simulation sim, int count) {
    settledCluster(sim, count);
    sim.node("n-0").kill();
    SimNode busy = sim.node("n-1");
    Duration every = Duration.ofMillis(5_000 + sim.chance().nextInt(10_000));
    holdUp(sim, busy, every, sim.time().now().plus(Duration.ofMinutes(4)));
    sim.runFor(MINUTE);
    assertThat(longestGap(sim, () -> sim.runFor(MINUTE.multipliedBy(3))))
        .isLessThan(Duration.ofSeconds(4));
  }

  /**
   * Who stood still waits to hear from the others first; not if they all did. One usually leads
   * within two seconds.
   */
  private static void allFrozen(Simulation sim, int count) {
    settledCluster(sim, count);
    Duration pause = Duration.ofSeconds(1 + sim.chance().nextInt(30));
    sim.tell("freezes all for " + pause);
    sim.running().forEach(node -> node.freeze(pause));
    sim.runFor(pause);
    boolean stillKnown = pause.compareTo(Duration.ofSeconds(3)) < 0; // else found again within 5 s
    sim.runUntil(
        Duration.ofSeconds(stillKnown ? 3 : 6), "one leads", () -> sim.leading().size() == 1);
    sim.endsWell();
  }

  /** A database that all but the leader's application need is gone: no reason to step down. */
  private static void mostChecksFail(Simulation sim, int count) {
    settledCluster(sim, count);
    String leader = sim.agreedLeader().orElseThrow();
    sim.running().stream()
        .filter(node -> !node.name().equals(leader))
        .forEach(node -> node.loop().execute(() -> node.member().failingCheck("no database")));
    assertThat(claims(sim, () -> sim.runFor(LATER))).isZero();
    assertThat(sim.leading()).containsExactly(leader);
  }

  private static void suspendedLeader(Simulation sim, int count) {
    settledCluster(sim, count);
    SimNode old = sim.node(sim.agreedLeader().orElseThrow());
    sim.runFor(Duration.ofMillis(sim.chance().nextInt(250)));
    Duration pause = Duration.ofMillis(1_000 + sim.chance().nextInt(60_000));
    sim.tell("suspends " + old + " for " + pause);
    long epoch = old.leadership().epoch();
    old.suspend(pause);
    sim.runFor(pause);
    for (int i = 0; i < 300; i++) {
      assertThat(old.leads() && old.leadership().epoch() == epoch).as("leads as before").isFalse();
      sim.runFor(Duration.ofMillis(1));
    }
    sim.endsWell();
  }

  /** It needs its disk only to begin to lead. */
  private static void leadersDiskFull(Simulation sim, int count) {
    settledCluster(sim, count);
    SimNode leader = sim.node(sim.agreedLeader().orElseThrow());
    leader.disk().breakDown();
    assertThat(claims(sim, () -> sim.runFor(MINUTE.multipliedBy(2)))).isZero();
    assertThat(sim.leading()).containsExactly(leader.name());
    assertThat(leader.member().alerts()).anyMatch(alert -> alert.contains("leads on"));
    long epoch = leader.leadership().epoch();
    leader
        .loop()
        .execute(() -> leader.member().election().orElseThrow().resign(leader.name(), epoch));
    sim.runFor(MINUTE.multipliedBy(2));
    assertThat(sim.leading()).hasSize(1).doesNotContain(leader.name());
    leader.disk().mend();
    sim.endsWell();
  }

  /** Nodes with the old policy and those with the new one choose crosswise. */
  private static void policyRollout(Simulation sim, int count) {
    SimConfig before = sim.config();
    List<String> names = Simulation.names(count);
    for (String name : names) {
      Policy policy =
          name.equals(names.get(0))
              ? Policy.LOWEST_TOKEN
              : POLICIES.get(sim.chance().nextInt(POLICIES.size()));
      sim.tell(name + " elects by " + policy);
      sim.configured(before.election(new ElectionRules(policy, Duration.ZERO, 0)));
      sim.start(name);
      sim.runFor(Duration.ofSeconds(2));
    }
    sim.runUntil(LATER, "settled", sim::settled);
    sim.runFor(SOON);
    assertThat(claims(sim, () -> sim.runFor(MINUTE))).isZero();
    long policies = Policy.used(sim.node("n-0").ring()).size();
    assertThat(sim.running())
        .allMatch(node ->
            node.member().alerts().stream().anyMatch(alert -> alert.contains("policies differ"))
                == policies > 1);
    sim.endsWell();
  }
}
