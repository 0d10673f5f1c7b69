package io.ringdaemon.gossip.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.change.Change;
import io.ringdaemon.model.ApplicationRingCodec;
import io.ringdaemon.model.RingDesc;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Operation;
import io.ringdaemon.token.Tokens;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Processes that register, crash, move and claim one id. */
final class RegistrationStories {
  static final List<Scenario> ALL =
      List.of(
          new Scenario("process-crashes", 3, RegistrationStories::crashes),
          new Scenario("processes-race-for-an-id", 4, RegistrationStories::race),
          new Scenario("process-moves-during-split", 3, RegistrationStories::movesDuringSplit),
          new Scenario("processes-and-restarts", 3, RegistrationStories::restarts),
          new Scenario("processes-of-a-lost-host", 3, RegistrationStories::lostHost),
          new Scenario("process-chaos", 4, RegistrationStories::chaos));

  private static final Duration SOON = Duration.ofSeconds(15);

  private RegistrationStories() {}

  private static List<Instance> instances(SimNode node) {
    return node.applications(SimProcess.RING).map(it -> it.ring().instances()).orElse(List.of());
  }

  /** As {@code id/incarnation@host}. */
  private static List<String> serving(SimNode node) {
    return instances(node).stream()
        .filter(one -> one.serves(Operation.LIVE))
        .map(one -> one.id() + "/" + one.incarnation() + "@" + one.host())
        .sorted()
        .toList();
  }

  private static List<String> named(List<SimProcess> processes) {
    return processes.stream().map(one -> one + "@" + one.host()).sorted().toList();
  }

  /** Whether all nodes give keys to exactly these processes. */
  private static boolean allSee(Simulation sim, List<SimProcess> processes) {
    return sim.running().stream().allMatch(node -> serving(node).equals(named(processes)));
  }

  private static List<SimProcess> onEach(Simulation sim, List<String> hosts) {
    List<SimProcess> all = new ArrayList<>();
    hosts.forEach(host -> all.add(new SimProcess(sim, host, "w-" + host)));
    sim.runUntil(SOON, "all processes serve", () -> allSee(sim, all));
    return all;
  }

  private static List<SimProcess> registered(List<SimProcess> processes) {
    return processes.stream().filter(one -> one.claimsId() && one.registered()).toList();
  }

  /** A killed process loses its keys within 2 s, and its successor gets the same ones. */
  private static void crashes(Simulation sim, int count) {
    List<String> names = Scenarios.settledCluster(sim, count);
    List<SimProcess> all = onEach(sim, names);
    Tokens tokens = instances(sim.node(names.get(1))).get(0).owned();
    sim.runFor(Duration.ofMillis(sim.chance().nextInt(5_000)));

    SimProcess killed = all.remove(0);
    killed.kill();
    sim.runUntil(Duration.ofSeconds(2), "its keys move", () -> allSee(sim, all));

    all.add(new SimProcess(sim, names.get(sim.chance().nextInt(count)), killed.id));
    sim.runUntil(Duration.ofSeconds(2), "its successor serves", () -> allSee(sim, all));
    assertThat(instances(sim.node(names.get(1))).get(0).owned()).isEqualTo(tokens);

    SimNode operator = sim.node(names.get(2));
    var forget = new Change.Forget(all.stream().map(one -> one.id).toList(), true);
    operator
        .loop()
        .enter(() ->
            operator
                .applications(SimProcess.RING)
                .orElseThrow()
                .change(forget, "", List.of(), "test"));
    assertThat(serving(operator)).isEmpty();
    sim.runUntil(Duration.ofSeconds(3), "forgotten processes return", () -> allSee(sim, all));

    all.forEach(SimProcess::kill);
    sim.runFor(Duration.ofMinutes(15));
    assertThat(sim.running())
        .as("the ring keeps its alarm")
        .allMatch(node -> instances(node).size() == 1 && serving(node).isEmpty());
    var unhealthy = new Change.ForgetUnhealthy(false);
    operator
        .loop()
        .enter(() ->
            operator
                .applications(SimProcess.RING)
                .orElseThrow()
                .change(unhealthy, "", List.of(), "test"));
    sim.runUntil(
        SOON,
        "the ring is empty",
        () -> sim.running().stream().allMatch(node -> instances(node).isEmpty()));
    sim.runFor(Duration.ofMinutes(63)); // until the tombstones are dropped
    assertThat(sim.running()).allMatch(node -> node.applications(SimProcess.RING).isEmpty());
  }

  /** All hosts accept one id at the same moment, each by another clock. */
  private static void race(Simulation sim, int count) {
    Simulation.names(count)
        .forEach(name -> sim.skew(name, Duration.ofSeconds(sim.chance().nextInt(-60, 60))));
    List<SimProcess> all =
        Scenarios.settledCluster(sim, count).stream()
            .map(host -> new SimProcess(sim, host, "w"))
            .toList();
    sim.runUntil(
        SOON,
        "one keeps the id",
        () -> registered(all).size() == 1 && allSee(sim, registered(all)));

    List<SimProcess> winner = registered(all);
    SimProcess late = new SimProcess(sim, all.get(0).host(), "w");
    sim.runFor(Duration.ofSeconds(5));
    sim.always(() -> assertThat(allSee(sim, winner) && !late.registered()).isTrue());
    sim.runFor(Duration.ofMinutes(2));
  }

  /** The old host removes the old process after the new one has registered, without knowing it. */
  private static void movesDuringSplit(Simulation sim, int count) {
    List<String> names = Scenarios.settledCluster(sim, count);
    SimProcess old = onEach(sim, names.subList(0, 1)).get(0);
    sim.mesh().split(List.of(names.subList(0, 1), names.subList(1, count)));
    SimProcess moved = new SimProcess(sim, names.get(1), old.id);
    sim.runUntil(Duration.ofMinutes(1), "the id is free once its host is down", moved::confirmed);
    if (sim.chance().nextBoolean()) {
      old.kill();
    }
    sim.runFor(Duration.ofSeconds(sim.chance().nextInt(120)));

    sim.mesh().heal();
    sim.runUntil(
        Duration.ofMinutes(1),
        "the later one has the id",
        () -> allSee(sim, List.of(moved)) && !old.claimsId());
    assertThat(moved.confirmed()).isTrue();
  }

  /** No key moves and no process pauses, whether daemons restart one by one or all at once. */
  private static void restarts(Simulation sim, int count) {
    sim.restartGrace = Duration.ofSeconds(30);
    List<String> names = Scenarios.settledCluster(sim, count);
    List<SimProcess> all = onEach(sim, names);
    sim.always(() -> {
      assertThat(all).allMatch(SimProcess::confirmed);
      for (SimNode node : sim.running()) {
        if (node.registrar().loaded()) {
          assertThat(serving(node)).as("at %s", node).isEqualTo(named(all));
        }
      }
    });
    List<List<String>> groups = new ArrayList<>(names.stream().map(List::of).toList());
    groups.add(names);
    for (List<String> group : groups) {
      group.forEach(name -> sim.node(name).announceRestart());
      sim.runFor(Duration.ofSeconds(sim.chance().nextInt(2, 15)));
      group.forEach(sim::start);
      sim.runUntil(
          SOON,
          group + " are ready",
          () -> sim.running().stream().allMatch(it -> it.member().loaded()));
    }
    sim.runFor(Duration.ofMinutes(2));
  }

  private static void lostHost(Simulation sim, int count) {
    List<String> names = Scenarios.settledCluster(sim, count);
    List<SimProcess> all = onEach(sim, names);
    SimProcess orphan = all.remove(0);
    sim.node(orphan.host()).kill();
    sim.runUntil(
        SOON, "it stops working, and its keys move", () -> !orphan.confirmed() && allSee(sim, all));

    sim.runFor(Duration.ofMinutes(9));
    assertThat(sim.running()).allMatch(node -> instances(node).size() == count);
    sim.runFor(Duration.ofSeconds(90));
    assertThat(sim.running()).allMatch(node -> instances(node).size() == count - 1);
  }

  /** Whatever happens, each id ends with one process, and then nobody writes any more. */
  private static void chaos(Simulation sim, int count) {
    sim.restartGrace = Duration.ofSeconds(30);
    List<String> names = Scenarios.settledCluster(sim, count);
    List<SimProcess> all = onEach(sim, names.subList(0, 1));
    for (int step = 0; step < 40; step++) {
      List<String> hosts = Scenarios.shuffled(sim, names);
      SimNode node = sim.node(hosts.get(0));
      SimProcess process = all.get(sim.chance().nextInt(all.size()));
      switch (node.running() ? sim.chance().nextInt(9) : -1) {
        case -1 -> sim.start(node.name());
        case 0 -> process.kill();
        case 1 -> process.moveTo(node.name());
        case 2 -> node.kill();
        case 3 -> node.announceRestart();
        case 4 -> sim.mesh().split(List.of(hosts.subList(0, 2), hosts.subList(2, count)));
        case 5 -> sim.mesh().heal();
        default -> all.add(new SimProcess(sim, node.name(), "w-" + sim.chance().nextInt(3)));
      }
      sim.runFor(Duration.ofMillis(sim.chance().nextInt(2_000, 8_000)));
    }
    names.stream().filter(name -> !sim.node(name).running()).forEach(sim::start);
    sim.mesh().heal();
    sim.runFor(Duration.ofMinutes(3));

    assertThat(allSee(sim, registered(all))).as("%s serve", registered(all)).isTrue();
    assertThat(registered(all)).allMatch(SimProcess::confirmed);
    assertThat(all)
        .filteredOn(SimProcess::claimsId)
        .allMatch(one -> registered(all).stream().anyMatch(holder -> holder.id.equals(one.id)));
    SimNode first = sim.running().get(0);
    assertThat(instances(first))
        .as("a ring without a process may keep one entry")
        .hasSizeBetween(registered(all).size(), Math.max(1, registered(all).size()));
    RingDesc settled = first.store().get(ApplicationRingCodec.key(SimProcess.RING));
    sim.runFor(Duration.ofMinutes(1));
    assertThat(first.store().get(ApplicationRingCodec.key(SimProcess.RING))).isEqualTo(settled);
  }
}
