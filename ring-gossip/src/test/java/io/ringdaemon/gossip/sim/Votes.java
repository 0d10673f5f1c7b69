package io.ringdaemon.gossip.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.election.Majority;
import io.ringdaemon.member.AutoForget;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** Elections by vote. {@link Invariants} checks after each event that no two nodes lead. */
final class Votes {
  private static final Duration SOON = Duration.ofSeconds(10);
  private static final Duration MINUTE = Duration.ofMinutes(1);

  static final List<Scenario> ALL =
      List.of(
          new Scenario("vote-storm", 5, Votes::storm),
          new Scenario("votes-alone", 3, (sim, count) -> VotesAlone.run(sim, count, 1)),
          new Scenario(
              "votes-alone-with-patience", 3, (sim, count) -> VotesAlone.run(sim, count, 5)),
          new Scenario("vote-on-slow-disks", 3, Votes::slowDisks),
          new Scenario("voters-disk-full", 3, Votes::diskFull),
          new Scenario("voters-drained", 5, Votes::drained),
          new Scenario("vote-with-a-witness", 3, Votes::witness),
          new Scenario("vote-after-a-cut", 5, Votes::cut),
          new Scenario("vote-switched-on", 3, Votes::switchedOn),
          new Scenario("voters-exchanged", 4, Votes::exchanged));

  private Votes() {}

  private static SimNode leader(Simulation sim, Duration limit) {
    sim.runUntil(limit, "somebody leads", () -> !sim.leading().isEmpty());
    return sim.node(sim.leading().get(0));
  }

  private static SimNode steadyLeader(Simulation sim) {
    sim.runFor(Duration.ofSeconds(20));
    return leader(sim, Duration.ZERO);
  }

  private static void restart(Simulation sim, String name) {
    if (sim.node(name).running()) {
      sim.node(name).kill();
    }
    sim.runFor(Duration.ofMillis(50));
    sim.start(name);
  }

  /** Ten minutes of all faults at once, while voters are added and removed one at a time. */
  private static void storm(Simulation sim, int count) {
    List<String> names = Simulation.names(count);
    sim.configured(SimConfig.DEFAULTS.autoForget(new AutoForget(false, MINUTE, false, false)));
    sim.voters = names.subList(0, sim.chance().nextBoolean() ? 3 : Math.min(count, 5));
    int maxPatience = sim.chance().nextBoolean() ? 1 : 5;
    sim.startAll(count);
    Set<String> oldList = new TreeSet<>();
    Set<Long> epochs = new HashSet<>();
    sim.always(
        () -> sim.leading().forEach(name -> epochs.add(sim.node(name).leadership().epoch())));
    while (sim.time().nanoTime() < MINUTE.toNanos() * 10) {
      sim.runFor(Duration.ofMillis(sim.chance().nextInt(6_000)));
      List<String> mixed = Scenarios.shuffled(sim, names);
      SimNode node =
          sim.node(
              sim.chance().nextBoolean()
                  ? mixed.get(0)
                  : sim.leading().stream().findFirst().orElse(mixed.get(0)));
      int fault = sim.chance().nextInt(15);
      sim.tell("fault " + fault + " at " + node);
      switch (fault) {
        case 0 ->
            sim.mesh().split(List.of(mixed.subList(0, count / 2), mixed.subList(count / 2, count)));
        case 1 ->
            mixed.stream()
                .skip(1)
                .filter(other -> !other.equals(node.name()))
                .forEach(other -> sim.mesh().cut(node.name(), other));
        case 2 -> sim.mesh().conditions(Conditions.CALM.loss(0.1).doubling(0.1).straying(0.1));
        case 3 -> node.freeze(Duration.ofMillis(sim.chance().nextInt(5_000)));
        case 4 -> node.skew(node.loop().skew().plusSeconds(sim.chance().nextInt(30)));
        case 5 -> node.disk().breakDown();
        case 11 -> node.disk().slow(Duration.ofMillis(sim.chance().nextInt(1_500)));
        case 6 -> node.loop().execute(() -> node.member().election().orElseThrow().resign());
        case 7, 8, 9 -> {
          String name = oldList.stream().findFirst().orElse(node.name());
          oldList.remove(name);
          sim.node(name).kill();
          if (fault == 7) {
            sim.disk(name).lose();
          } else if (fault == 8 && oldList.isEmpty()) {
            sim.disk(mixed.get(1)).copyTo(sim.disk(name));
          }
          sim.disk(name).mend();
          sim.patience = sim.chance().nextInt(1, maxPatience + 1);
          restart(sim, name);
          sim.runFor(Duration.ofMillis(50));
        }
        case 10 -> {
          if (oldList.isEmpty() && count >= 5 && allUseTheList(sim)) {
            sim.voters =
                names.subList(0, sim.voters.size() == 4 ? 3 + 2 * sim.chance().nextInt(2) : 4);
            oldList.addAll(names);
          }
        }
        default -> calm(sim);
      }
    }
    calm(sim);
    oldList.forEach(name -> restart(sim, name));
    sim.runUntil(
        MINUTE.multipliedBy(3), "one leader at the end", () -> sim.agreedLeader().isPresent());
    assertThat(epochs).as("leaderships").hasSizeGreaterThan(5);
  }

  private static boolean allUseTheList(Simulation sim) {
    return sim.running().stream()
        .map(VotedCluster::vote)
        .allMatch(vote -> vote.hasElected() && vote.changeObstacle().isEmpty());
  }

  private static void calm(Simulation sim) {
    sim.mesh().heal();
    sim.mesh().conditions(Conditions.CALM);
    sim.running().forEach(node -> node.disk().mend());
    sim.running().forEach(node -> node.disk().slow(Duration.ZERO));
  }

  /** Three voters, of which the last may be a witness. Returns the leader. */
  private static SimNode threeVoters(Simulation sim, int count) {
    sim.voters = Simulation.names(count).subList(0, 3);
    sim.witnesses = sim.chance().nextBoolean() ? Set.of(sim.voters.get(2)) : Set.of();
    sim.startAll(count);
    return steadyLeader(sim);
  }

  private static void slowDisks(Simulation sim, int count) {
    SimNode first = threeVoters(sim, count);
    List<String> slow = Scenarios.shuffled(sim, sim.voters).subList(0, sim.chance().nextInt(2, 4));
    slow.forEach(name -> sim.disk(name).slow(Duration.ofSeconds(1)));
    sim.runFor(Duration.ofMillis(sim.chance().nextInt(60_000)));
    assertThat(first.leads()).isTrue();
    first.kill();
    long epoch = leader(sim, Duration.ofSeconds(15)).leadership().epoch();
    sim.runFor(MINUTE);
    assertThat(steadyLeader(sim).leadership().epoch()).isEqualTo(epoch);
  }

  /** All nodes report a voter whose disk is full or hangs, while the leader keeps its vote. */
  private static void diskFull(Simulation sim, int count) {
    SimNode leader = threeVoters(sim, count);
    long epoch = leader.leadership().epoch();
    List<String> others = new ArrayList<>(sim.voters);
    others.remove(leader.name());
    Disk disk = sim.disk(others.get(1));
    if (sim.chance().nextBoolean()) {
      disk.breakDown();
    } else {
      disk.slow(MINUTE);
    }
    String alert = "Voter " + others.get(1) + " can't save its vote";
    sim.runUntil(
        MINUTE,
        "all report it",
        () ->
            sim.running().stream().allMatch(it -> it.member().alerts().toString().contains(alert)));
    sim.node(others.get(0)).kill();
    assertThat(steadyLeader(sim).leadership().epoch()).isEqualTo(epoch);
    calm(sim);
    sim.start(others.get(0));
    sim.runUntil(
        MINUTE.multipliedBy(2),
        "the report ends",
        () -> sim.running().stream().allMatch(it -> it.member().alerts().isEmpty()));
  }

  /**
   * Voters are drained, often at the same moment, and perhaps one has failed. Those that may be
   * turned off leave a majority, and one after the other all that can be spared may.
   */
  private static void drained(Simulation sim, int count) {
    sim.voters = Simulation.names(count).subList(0, sim.chance().nextBoolean() ? 3 : 5);
    sim.witnesses = Set.of(sim.voters.get(1), sim.voters.get(2));
    sim.startAll(count);
    steadyLeader(sim);
    List<String> order = new ArrayList<>(Scenarios.shuffled(sim, sim.voters));
    Set<String> gone = new TreeSet<>();
    int fault = sim.chance().nextInt(6);
    if (fault < 3) {
      SimNode failed = sim.node(order.remove(0));
      gone.add(failed.name());
      if (fault == 0) {
        failed.disk().breakDown();
        sim.runFor(MINUTE);
      } else {
        failed.kill();
      }
      if (fault == 2) { // it votes again only after 10 s
        failed.disk().lose();
        restart(sim, failed.name());
      }
    }
    boolean race = sim.chance().nextBoolean();
    for (String name : order) {
      SimNode node = sim.node(name);
      node.loop().enter(() -> node.member().drain(true));
      sim.always(() -> {
        var departure = node.member().majority().orElseThrow().departure(Set.of());
        if (!departure.undecided() && departure.warnings().isEmpty()) {
          gone.add(name);
        }
      });
      sim.runFor(Duration.ofMillis(race ? sim.chance().nextInt(3) : 1_000));
      if (!race) {
        Set<String> restarting = Set.copyOf(sim.voters);
        assertThat(node.member().majority().orElseThrow().departure(restarting).warnings())
            .as("the ring shows it too")
            .anyMatch(it -> it.contains("Leave it on"));
      }
    }
    sim.runFor(Duration.ofSeconds(4));
    assertThat(gone).hasSizeLessThanOrEqualTo(sim.voters.size() / 2);
    if (!race && gone.size() < sim.voters.size() / 2) {
      assertThat(fault).as("a voter is missing, or %s would be more", gone).isLessThan(2);
    }
  }

  private static void witness(Simulation sim, int count) {
    sim.voters = Simulation.names(count).subList(0, 3);
    String witness = sim.voters.get(2);
    sim.witnesses = Set.of(witness);
    sim.startAll(count);
    SimNode first = steadyLeader(sim);
    assertThat(sim.running())
        .allMatch(node ->
            node.leadership().strength().equals("strong") && node.member().alerts().isEmpty());
    first.kill();
    SimNode second = leader(sim, Duration.ofSeconds(3));
    long epoch = second.leadership().epoch();
    sim.start(first.name());
    sim.runFor(SOON);
    sim.node(witness).kill();
    assertThat(steadyLeader(sim).leadership().epoch())
        .as("neither the return nor the witness moves the lead")
        .isEqualTo(epoch);
    assertThat(second.member().alerts())
        .singleElement()
        .asString()
        .startsWith("Voter " + witness + " doesn't answer");
    sim.start(witness);
    sim.runFor(SOON);
    second.leave();
    sim.runFor(Duration.ofMillis(1));
    SimNode third = leader(sim, Duration.ofMillis(500));
    Majority votes = third.member().majority().orElseThrow();
    assertThat(votes.follows(epoch)).isTrue();
    assertThat(votes.follows(epoch - 1)).isFalse();
  }

  private static void cut(Simulation sim, int count) {
    sim.voters = Simulation.names(count).subList(0, 3);
    List<String> others = new ArrayList<>(sim.startAll(count));
    SimNode first = steadyLeader(sim);
    others.remove(first.name());
    sim.mesh().cutBetween(List.of(first.name()), others);
    sim.runFor(Duration.ofMillis(1_500));
    assertThat(sim.leading()).isEmpty();
    long epoch = leader(sim, Duration.ofMillis(1_500)).leadership().epoch();
    sim.runFor(SOON);
    assertThat(first.leadership().obstacle().orElseThrow().text())
        .startsWith("needs 2 of 3 voters")
        .contains(others.get(0) + " doesn't answer");
    sim.mesh().heal();
    // A node that returns brings its suspicions of everybody.
    others.forEach(name -> sim.mesh().doubt(name, Duration.ofSeconds(1)));
    assertThat(steadyLeader(sim).leadership().epoch())
        .as("the node that returns deposes nobody")
        .isEqualTo(epoch);
  }

  private static void switchedOn(Simulation sim, int count) {
    List<String> names = Scenarios.shuffled(sim, Scenarios.settledCluster(sim, count));
    sim.voters = names.subList(0, 3);
    for (String name : names) {
      assertThat(sim.running()).allMatch(node -> node.leadership().strength().equals("advisory"));
      restart(sim, name);
      SimNode leader = steadyLeader(sim);
      assertThat(sim.leading()).hasSize(1);
      assertThat(leader.member().majority().isPresent())
          .as("leads by vote")
          .isEqualTo(!name.equals(names.get(0)));
      assertThat(
              sim.node(name)
                  .member()
                  .alerts()
                  .toString()
                  .contains("has other leader_election.voters"))
          .isEqualTo(!name.equals(names.get(count - 1)));
    }
    assertThat(sim.running()).allMatch(node -> node.leadership().strength().equals("strong"));
  }

  /**
   * With [a, b, c] on one side of a partition and [a, b, d] on the other, both would have a
   * majority.
   */
  private static void exchanged(Simulation sim, int count) {
    List<String> names = Simulation.names(count);
    sim.voters = names.subList(0, 3);
    sim.startAll(count);
    steadyLeader(sim);
    List<String> changed = List.of(names.get(1), names.get(3));
    sim.mesh().cutBetween(names.stream().filter(name -> !changed.contains(name)).toList(), changed);
    sim.voters = List.of(names.get(0), names.get(1), names.get(3));
    changed.forEach(name -> restart(sim, name));
    assertThat(steadyLeader(sim).name()).isNotIn(changed);
    assertThat(sim.node(names.get(1)).member().alerts().toString()).contains("isn't in use yet");
  }
}
