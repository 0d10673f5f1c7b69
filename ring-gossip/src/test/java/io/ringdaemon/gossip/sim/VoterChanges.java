package io.ringdaemon.gossip.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.time.LeaseTimes;
import io.ringdaemon.vote.Vote;
import io.ringdaemon.vote.VoterList;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The list of voters is changed by reloads and restarts. {@link Invariants} checks after each event
 * that no two nodes lead, and {@link Service} that it never runs twice.
 */
final class VoterChanges {
  private static final Duration MINUTE = Duration.ofMinutes(1);

  static final List<Scenario> ALL =
      List.of(
          new Scenario("voter-replaced-under-a-service", 5, VoterChanges::replaced),
          new Scenario("voters-changed-in-a-storm", 5, VoterChanges::storm),
          new Scenario("second-step-waits-for-an-election", 4, VoterChanges::secondStep),
          new Scenario("node-misses-a-change-of-voters", 5, VoterChanges::missed),
          new Scenario("one-voter-survives", 3, VoterChanges::survivor));

  private VoterChanges() {}

  static Vote vote(SimNode node) {
    return (Vote) node.member().majority().orElseThrow();
  }

  private static void reload(SimNode node, List<String> voters) {
    node.loop().execute(() -> vote(node).configure(new VoterList(voters)));
  }

  private static boolean hasFinished(SimNode node, List<String> voters) {
    return vote(node).inUse().equals(new VoterList(voters)) && vote(node).hasElected();
  }

  private static void awaitFinish(Simulation sim, List<String> voters) {
    sim.runUntil(
        MINUTE,
        "all use " + voters,
        () -> sim.running().stream().allMatch(node -> hasFinished(node, voters)));
  }

  private static Service service(Simulation sim, List<String> hosts) {
    var service = new Service(sim, LeaseTimes.DEFAULT, Duration.ZERO);
    hosts.forEach(service::start);
    sim.runUntil(MINUTE, "the service runs", () -> service.host().isPresent());
    sim.runFor(Duration.ofSeconds(15));
    return service;
  }

  /** The operator takes up to a minute for each host, in any order. The old voter may be dead. */
  private static void replaced(Simulation sim, int count) {
    List<String> names = Simulation.names(count);
    sim.voters = names.subList(0, 3);
    sim.patience = sim.chance().nextInt(1, 5);
    sim.restartGrace = Duration.ofSeconds(30);
    Service service = service(sim, names.subList(0, count - 1));
    String host = service.host().orElseThrow();
    sim.always(() -> assertThat(service.host()).contains(host));
    List<String> voters = new ArrayList<>(Scenarios.shuffled(sim, sim.voters));
    String old = voters.get(voters.get(0).equals(host) ? 1 : 0);
    if (sim.chance().nextBoolean()) {
      service.powerOff(old, Duration.ofDays(1));
      sim.runFor(Duration.ofSeconds(20));
    }
    voters.remove(old);
    step(sim, service, voters);
    voters.add(names.get(count - 1));
    step(sim, service, voters);
    service.start(names.get(count - 1));
    sim.runFor(MINUTE);
    assertThat(service.starts()).isOne();
    assertThat(sim.running())
        .allMatch(node -> vote(node).problems().isEmpty())
        .allMatch(node -> vote(node).changeObstacle().isEmpty());
  }

  private static void step(Simulation sim, Service service, List<String> voters) {
    sim.voters = List.copyOf(voters);
    for (String name :
        Scenarios.shuffled(sim, sim.running().stream().map(SimNode::name).toList())) {
      if (sim.chance().nextInt(3) == 0) {
        sim.node(name).announceRestart();
        sim.runFor(Duration.ofSeconds(2));
        service.start(name);
        sim.runFor(Duration.ofSeconds(15));
      } else {
        reload(sim.node(name), sim.voters);
      }
      sim.runFor(Duration.ofMillis(sim.chance().nextInt(60_000)));
    }
    awaitFinish(sim, voters);
  }

  /**
   * Partitions, stalls, crashes and slow disks, while voters are added and removed one at a time.
   */
  private static void storm(Simulation sim, int count) {
    List<String> names = Simulation.names(count);
    List<List<String>> lists = new ArrayList<>(List.of(names.subList(0, 3)));
    Map<String, Integer> steps = new HashMap<>(); // the list in each host's file
    sim.voters = lists.get(0);
    Service service = service(sim, names);
    while (sim.time().nanoTime() < MINUTE.toNanos() * 5) {
      sim.runFor(Duration.ofMillis(sim.chance().nextInt(2_000)));
      List<String> mixed = Scenarios.shuffled(sim, names);
      SimNode node = sim.node(mixed.get(0));
      int step = steps.getOrDefault(node.name(), 0);
      int event = sim.chance().nextInt(24);
      sim.tell("event " + event + " at " + node);
      switch (event) {
        case 0 -> sim.mesh().split(List.of(mixed.subList(0, 2), mixed.subList(2, count)));
        case 1 -> sim.mesh().conditions(Conditions.CALM.loss(0.1).doubling(0.1).straying(0.1));
        case 2 -> node.freeze(Duration.ofMillis(sim.chance().nextInt(5_000)));
        case 3 -> node.disk().slow(Duration.ofMillis(sim.chance().nextInt(1_500)));
        case 4 -> {
          node.kill();
          sim.runFor(Duration.ofMillis(50));
          sim.voters = lists.get(step);
          service.start(node.name());
        }
        case 5, 6, 7 -> calm(sim);
        default -> {
          if (step < lists.size() - 1) {
            reload(node, lists.get(step + 1));
            steps.put(node.name(), step + 1);
          } else if (sim.running().stream().allMatch(it -> hasFinished(it, lists.get(step)))) {
            List<String> next = new ArrayList<>(lists.get(step));
            if (next.size() == 2 || !next.remove(mixed.get(1))) {
              mixed.stream().filter(it -> !next.contains(it)).findFirst().ifPresent(next::add);
            }
            lists.add(next);
          }
        }
      }
    }
    calm(sim);
    List<String> last = lists.get(lists.size() - 1);
    sim.runFor(MINUTE);
    sim.running().forEach(node -> reload(node, last));
    awaitFinish(sim, last);
    sim.runUntil(MINUTE.multipliedBy(2), "the service runs", () -> service.host().isPresent());
    assertThat(lists).hasSizeGreaterThan(2);
  }

  private static void calm(Simulation sim) {
    sim.mesh().heal();
    sim.mesh().conditions(Conditions.CALM);
    sim.running().forEach(node -> node.disk().slow(Duration.ZERO));
  }

  /**
   * Only b takes the step to [a, b] before a partition. If it went on to [a, b, d], then b and d
   * would elect one leader, and a and c another.
   */
  private static void secondStep(Simulation sim, int count) {
    List<String> names = Simulation.names(count);
    sim.voters = names.subList(0, 3);
    service(sim, names.subList(0, 3));
    SimNode a = sim.node(names.get(0));
    SimNode b = sim.node(names.get(1));
    List<String> two = names.subList(0, 2);
    reload(b, two);
    sim.runFor(Duration.ofSeconds(5));
    assertThat(vote(b).changeObstacle())
        .contains("the same change is still missing on " + a.name());
    sim.mesh().cutBetween(List.of(b.name()), List.of(a.name(), names.get(2)));
    sim.runFor(Duration.ofSeconds(30));
    b.loop().enter(() -> assertThat(vote(b).forceChange()).isTrue());

    sim.voters = List.of(a.name(), b.name(), names.get(3));
    sim.mesh().cutBetween(List.of(names.get(3)), List.of(a.name(), names.get(2)));
    sim.start(names.get(3));
    reload(b, sim.voters);
    sim.runFor(MINUTE);
    assertThat(vote(b).changeObstacle())
        .contains("no leader has been elected with the list in use");

    reload(a, sim.voters);
    sim.runFor(MINUTE);
    assertThat(a.member().alerts().toString()).contains("differs in more than one address");
    a.loop().enter(() -> assertThat(vote(a).forceChange()).as("it has a majority").isFalse());
  }

  private static void missed(Simulation sim, int count) {
    List<String> names = Simulation.names(count);
    sim.voters = names.subList(0, 3);
    Service service = service(sim, names);
    String late = names.get(count - 1);
    service.powerOff(late, Duration.ofDays(1));
    step(sim, service, names.subList(0, 2));
    List<String> last = List.of(names.get(0), names.get(1), names.get(3));
    step(sim, service, last);
    sim.voters = names.subList(0, 3);
    sim.start(late);
    sim.runFor(Duration.ofSeconds(20));
    reload(sim.node(late), last);
    awaitFinish(sim, last);
  }

  /** The survivor goes on alone, and then gets two new voters. */
  private static void survivor(Simulation sim, int count) {
    List<String> names = Simulation.names(count + 2);
    sim.voters = names.subList(0, 3);
    Service service = service(sim, sim.voters);
    String name = names.get(0);
    names.subList(1, 3).forEach(lost -> service.powerOff(lost, Duration.ofDays(1)));
    List<String> voters = new ArrayList<>(List.of(name));
    sim.voters = List.copyOf(voters);
    if (sim.chance().nextBoolean()) {
      reload(sim.node(name), sim.voters);
    } else {
      sim.node(name).kill();
      sim.runFor(Duration.ofSeconds(1));
      service.start(name);
    }
    SimNode survivor = sim.node(name);
    sim.runFor(Duration.ofSeconds(25));
    assertThat(service.host()).isEmpty();
    survivor.loop().enter(() -> assertThat(vote(survivor).forceChange()).isTrue());
    sim.runUntil(MINUTE, "the service runs", () -> service.host().isPresent());
    sim.always(() -> assertThat(service.host()).contains(survivor.name()));
    for (String added : names.subList(count, count + 2)) {
      voters.add(added);
      sim.voters = List.copyOf(voters);
      sim.running().forEach(node -> reload(node, sim.voters));
      sim.runFor(MINUTE);
      service.start(added);
      awaitFinish(sim, voters);
    }
    sim.runFor(MINUTE);
  }
}
