package io.ringdaemon.gossip.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.lifecycle.Phase;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Operation;
import io.ringdaemon.time.LeaseTimes;
import java.time.Duration;
import java.util.List;

/** Announced restarts: keys and services stay for the grace, and not for longer. */
final class RestartStories {
  static final List<Scenario> ALL =
      List.of(
          new Scenario("announced-restarts", 3, RestartStories::rolling),
          new Scenario("announced-restarts-in-pairs", 7, RestartStories::inPairs),
          new Scenario("announced-restart-of-all", 3, RestartStories::ofAll),
          new Scenario("restart-never-returns", 4, RestartStories::neverReturns),
          new Scenario("restarted-leader-finds-the-lead-vacant", 3, RestartStories::leadIsVacant),
          new Scenario("stopped-before-it-registers", 3, RestartStories::stoppedEarly));

  private static final Duration GRACE = Duration.ofSeconds(30);
  private static final Duration SOON = Duration.ofSeconds(15);

  private RestartStories() {}

  private static List<String> serving(SimNode node) {
    return node.ring().instances().stream()
        .filter(one -> one.serves(Operation.LIVE))
        .map(Instance::id)
        .toList();
  }

  /** Fails as soon as a view from which this node answers lookups lacks one of the instances. */
  private static void alwaysServes(SimNode node, List<String> names) {
    Runnable check =
        () -> {
          if (node.member().loaded()) {
            assertThat(serving(node)).as("instances with keys at %s", node).isEqualTo(names);
          }
        };
    node.member().listen(check);
    node.member().whenLoaded().thenRun(check);
  }

  static void stop(Simulation sim, List<String> names) {
    sim.tell("restarts " + names);
    names.forEach(name -> sim.node(name).announceRestart());
    sim.runUntil(
        Duration.ofSeconds(2),
        "they end",
        () -> names.stream().noneMatch(name -> sim.node(name).running()));
  }

  static boolean ready(SimNode node) {
    return node.member().loaded() && node.phase() instanceof Phase.Active;
  }

  /** One by one, each as soon as the last is ready. */
  private static void rolling(Simulation sim, int count) {
    List<String> names = Simulation.names(count);
    sim.voters = sim.chance().nextBoolean() ? names.subList(0, 3) : List.of();
    sim.restartGrace = GRACE;
    var service = new Service(sim, LeaseTimes.DEFAULT, Duration.ZERO);
    for (String name : names) {
      sim.skew(name, Duration.ofSeconds(sim.chance().nextInt(-60, 60)));
      service.start(name);
    }
    sim.runUntil(GRACE, "the service runs", () -> sim.settled() && service.host().isPresent());
    String host = service.host().orElseThrow();
    sim.always(() -> assertThat(service.host()).contains(host));
    names.forEach(name -> alwaysServes(sim.node(name), names));
    for (int round = 0; round < 2; round++) {
      for (String name : Scenarios.shuffled(sim, names)) {
        stop(sim, List.of(name));
        sim.runFor(Duration.ofMillis(sim.chance().nextInt(1_000, 5_000)));
        assertThat(sim.leading()).doesNotContain(name);
        SimNode returned = service.start(name);
        alwaysServes(returned, names);
        sim.runUntil(SOON, name + " is ready", () -> ready(returned));
      }
    }
    sim.runFor(GRACE);
    assertThat(sim.settled()).isTrue();
  }

  /** The first peer that a daemon hears of may know as little as itself. */
  private static void inPairs(Simulation sim, int count) {
    sim.restartGrace = GRACE;
    List<String> names = Scenarios.settledCluster(sim, count);
    sim.runFor(SOON);
    names.forEach(name -> alwaysServes(sim.node(name), names));
    for (int i = 0; i + 2 <= count; i += 2) {
      List<String> pair = names.subList(i, i + 2);
      stop(sim, pair);
      sim.runFor(Duration.ofSeconds(2));
      pair.forEach(name -> alwaysServes(sim.start(name), names));
      sim.runUntil(
          SOON,
          pair + " are ready",
          () -> pair.stream().map(sim::node).allMatch(RestartStories::ready));
    }
    sim.endsWell();
  }

  /** Nobody has the ring any more, and nobody answers from a part of it. */
  private static void ofAll(Simulation sim, int count) {
    sim.restartGrace = sim.chance().nextBoolean() ? GRACE : Duration.ZERO;
    List<String> names = Scenarios.settledCluster(sim, count);
    names.forEach(name -> sim.node(name).kill());
    sim.runFor(Duration.ofSeconds(1));
    for (String name : names) {
      alwaysServes(sim.start(name), names);
      sim.runFor(Duration.ofMillis(sim.chance().nextInt(6_000 / count)));
    }
    sim.runUntil(
        Duration.ofSeconds(8),
        "all are ready",
        () -> sim.running().stream().allMatch(RestartStories::ready));
    sim.endsWell();
  }

  /** The keys move when the grace ends, also on nodes that learn of the restart late. */
  private static void neverReturns(Simulation sim, int count) {
    sim.restartGrace = GRACE;
    List<String> names = Scenarios.shuffled(sim, Scenarios.settledCluster(sim, count));
    String gone = names.get(0);
    if (sim.chance().nextBoolean()) {
      sim.node(gone).announceRestart();
    } else {
      sim.node(gone).announceRestartAndHang();
    }
    sim.runFor(GRACE.minusSeconds(10));
    sim.start("during");
    sim.runFor(Duration.ofSeconds(9));
    List<SimNode> others = sim.running().stream().filter(SimNode::staying).toList();
    assertThat(others).allMatch(node -> node.view(gone).health().restarting());
    assertThat(sim.leading()).hasSize(1).doesNotContain(gone);
    sim.runFor(Duration.ofSeconds(2));
    assertThat(others).allMatch(node -> node.view(gone).health().down());
    SimNode after = sim.start("after");
    after.member().listen(() -> assertThat(serving(after)).doesNotContain(gone));
    sim.runUntil(SOON, "a later node knows it", () -> after.sees(gone));
  }

  /**
   * The leader crashes and returns. Its successor restarts while the others still keep the first on
   * probation. The new process knows nothing of that and claims the lead, so nobody else may.
   */
  private static void leadIsVacant(Simulation sim, int count) {
    sim.restartGrace = GRACE;
    Scenarios.settledCluster(sim, count);
    sim.runUntil(GRACE, "the lowest token leads", sim::converged);
    sim.runFor(SOON);
    String first = sim.agreedLeader().orElseThrow();
    sim.node(first).kill();
    sim.runUntil(SOON, "another leads", () -> !sim.leading().isEmpty());
    String second = sim.leading().get(0);
    sim.start(first);
    sim.runUntil(SOON, "all know that it is back", sim::settled);
    assertThat(sim.leading()).as("leaders during the probation").containsExactly(second);

    sim.disk(first).slow(Duration.ofMillis(300)); // so a rival's claim would come first
    sim.afterEachEvent(node -> assertThat(sim.leading()).isSubsetOf(first, second));
    stop(sim, List.of(second));
    sim.runUntil(SOON, first + " leads", () -> sim.leading().contains(first));
  }

  /** A daemon that is stopped right after its start doesn't leave the grace running. */
  private static void stoppedEarly(Simulation sim, int count) {
    sim.restartGrace = GRACE;
    String name = Scenarios.settledCluster(sim, count).get(0);
    stop(sim, List.of(name));
    sim.runFor(Duration.ofSeconds(1));
    sim.start(name).leave();
    sim.runFor(Duration.ofSeconds(4));
    assertThat(sim.running()).hasSize(count - 1).noneMatch(node -> node.sees(name));
  }
}
