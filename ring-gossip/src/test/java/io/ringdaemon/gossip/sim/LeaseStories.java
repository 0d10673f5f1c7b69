package io.ringdaemon.gossip.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.job.JobStatus;
import io.ringdaemon.time.LeaseTimes;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** A {@link Service} never runs twice, stays through short faults, and moves after long ones. */
final class LeaseStories {
  static final List<Scenario> ALL =
      List.of(
          new Scenario("lease-storm-with-voters", 3, (sim, count) -> storm(sim, count, true)),
          new Scenario("lease-storm-without-voters", 3, (sim, count) -> storm(sim, count, false)),
          new Scenario("service-outlasts-its-daemon", 3, LeaseStories::outlastsItsDaemon),
          new Scenario("service-moves-while-leaders-change", 4, LeaseStories::leadersChange),
          new Scenario("service-outlasts-failing-checks", 3, LeaseStories::allChecksFail),
          new Scenario("service-moves-from-a-deaf-host", 3, LeaseStories::deafHost),
          new Scenario("service-without-a-leader", 3, LeaseStories::withoutALeader),
          new Scenario("lone-starter-waits", 2, LeaseStories::loneStarter));

  private static final Duration MINUTE = Duration.ofMinutes(1);
  private static final Duration FOR_EVER = Duration.ofDays(1);

  private LeaseStories() {}

  static String running(Simulation sim, Service service, int count) {
    Simulation.names(count).forEach(service::start);
    sim.runUntil(MINUTE, "the service runs", () -> service.host().isPresent());
    sim.runFor(Duration.ofSeconds(5));
    return service.host().orElseThrow();
  }

  /**
   * All faults at once. Without voters each side of a partition runs the service, so nobody is cut
   * off, no two daemons stall together, and a daemon that starts knows of all others.
   */
  static void storm(Simulation sim, int count, boolean voters) {
    List<String> names = Simulation.names(count);
    sim.voters = voters ? names.subList(0, 3) : List.of();
    sim.restartGrace = Duration.ofSeconds(30);
    Duration lease = Duration.ofSeconds(List.of(5, 15, 15, 30).get(sim.chance().nextInt(4)));
    var service = new Service(sim, lease, Duration.ofSeconds(sim.chance().nextInt(2) * 5L));
    service.graceful = Duration.ofSeconds(sim.chance().nextInt(2) * 20L);
    running(sim, service, count);
    Set<String> down = new HashSet<>();
    while (sim.time().nanoTime() < MINUTE.multipliedBy(5).toNanos()) {
      sim.runFor(Duration.ofMillis(sim.chance().nextInt(8_000)));
      String host =
          service
              .host()
              .filter(any -> sim.chance().nextBoolean())
              .orElse(names.get(sim.chance().nextInt(count)));
      if (down.contains(host) || sim.node(host).loop().frozen()) {
        continue;
      }
      SimNode daemon = sim.node(host);
      Duration lasts =
          Duration.ofMillis(
              sim.chance().nextInt(2_000, sim.chance().nextBoolean() ? 10_000 : 40_000));
      int fault = sim.chance().nextInt(voters ? 14 : 9);
      sim.tell("fault %d at %s for %s".formatted(fault, host, lasts));
      switch (fault) {
        case 0 -> daemon.announceRestart();
        case 1 -> daemon.announceRestartAndHang();
        case 2 -> daemon.leave();
        case 3 -> daemon.kill();
        case 4 -> service.powerOff(host, lasts);
        case 5 -> service.freezeHolder(host, lasts);
        case 6 -> service.killHolder(host, lasts);
        case 7 -> resign(sim);
        case 8 -> {
          if (voters || down.isEmpty()) {
            daemon.freeze(lasts);
            sim.runFor(voters ? Duration.ZERO : lasts.plusSeconds(6));
          }
        }
        case 9 -> {
          sim.mesh()
              .cutBetween(List.of(host), names.stream().filter(it -> !it.equals(host)).toList());
          sim.at(lasts, sim.mesh()::heal);
        }
        case 10 -> {
          String other = names.get(sim.chance().nextInt(count));
          boolean deaf = sim.chance().nextBoolean();
          sim.mesh().cut(deaf ? other : host, deaf ? host : other);
          sim.at(lasts, sim.mesh()::heal);
        }
        case 11 -> {
          daemon.loop().execute(() -> daemon.member().drain(true));
          sim.at(lasts, () -> daemon.loop().execute(() -> daemon.member().drain(false)));
        }
        case 12 -> {
          setChecks(sim, "no database");
          sim.at(lasts, () -> setChecks(sim, ""));
        }
        default -> {
          sim.mesh().conditions(Conditions.CALM.loss(0.1).doubling(0.1).straying(0.1));
          sim.at(lasts, () -> sim.mesh().conditions(Conditions.CALM));
        }
      }
      if (fault <= 4) {
        down.add(host);
        sim.at(lasts, daemon::kill);
        sim.at(
            lasts.plusMillis(50),
            () -> {
              sim.disk(host).peers().addAll(names);
              service.start(host);
              down.remove(host);
            });
      }
    }
    sim.runFor(MINUTE);
    sim.runUntil(
        MINUTE.multipliedBy(3), "the service runs in the end", () -> service.host().isPresent());
  }

  private static void setChecks(Simulation sim, String failure) {
    sim.running().forEach(node -> node.loop().execute(() -> node.member().failingCheck(failure)));
  }

  /**
   * The application fails everywhere. The caretaker's daemon crashes, and the application returns.
   */
  private static void allChecksFail(Simulation sim, int count) {
    sim.voters = sim.chance().nextBoolean() ? Simulation.names(3) : List.of();
    var service = new Service(sim, LeaseTimes.DEFAULT, Duration.ZERO);
    String host = running(sim, service, count);
    sim.always(() -> assertThat(service.host()).contains(host));

    setChecks(sim, "no database");
    sim.runFor(Duration.ofSeconds(30));
    assertThat(sim.leading()).isEmpty();
    List<SimNode> caretakers = sim.running().stream().filter(it -> it.member().decides()).toList();
    assertThat(caretakers).hasSize(1);

    caretakers.get(0).kill();
    sim.runFor(Duration.ofSeconds(caretakers.get(0).name().equals(host) ? 3 : 30));
    SimNode back = service.start(caretakers.get(0).name());
    back.loop().enter(() -> back.member().failingCheck("no database"));
    sim.runFor(Duration.ofSeconds(30));
    assertThat(sim.leading()).isEmpty();

    setChecks(sim, "");
    sim.endsWell();
  }

  /** The leader gets the requests of a host that doesn't get its answers. */
  private static void deafHost(Simulation sim, int count) {
    sim.voters = Simulation.names(3);
    var service = new Service(sim, LeaseTimes.DEFAULT, Duration.ZERO);
    String host = running(sim, service, count);
    while (sim.leading().contains(host) || sim.leading().isEmpty()) {
      resign(sim);
      sim.runFor(Duration.ofSeconds(10));
    }

    sim.mesh().cut(sim.leading().get(0), host);

    sim.runUntil(MINUTE, "the service moves", () -> service.starts() == 2);
    sim.runFor(MINUTE);
    assertThat(service.starts()).isEqualTo(2);
    assertThat(service.host()).isPresent().isNotEqualTo(Optional.of(host));
  }

  /** Most voters lose power. Nobody can record that the service has stopped. */
  private static void withoutALeader(Simulation sim, int count) {
    sim.voters = Simulation.names(3);
    var service = new Service(sim, LeaseTimes.DEFAULT, Duration.ZERO);
    running(sim, service, count);
    List<String> order = Scenarios.shuffled(sim, sim.voters);

    order.subList(1, 3).forEach(name -> service.powerOff(name, FOR_EVER));
    sim.runFor(MINUTE.multipliedBy(2));

    assertThat(service.host()).isEmpty();
    assertThat(service.status(sim.node(order.get(0)))).contains(JobStatus.UNKNOWN);
  }

  static void resign(Simulation sim) {
    sim.leading().stream()
        .map(sim::node)
        .forEach(
            node -> node.loop().execute(() -> node.member().election().orElseThrow().resign()));
  }

  /** A stall, a crash or a stop of any daemon stops nothing, if it is over within seconds. */
  private static void outlastsItsDaemon(Simulation sim, int count) {
    sim.voters = sim.chance().nextBoolean() ? Simulation.names(3) : List.of();
    var service = new Service(sim, LeaseTimes.DEFAULT, Duration.ZERO);
    String host = running(sim, service, count);
    sim.always(() -> assertThat(service.host()).contains(host));
    for (int fault = 0; fault < 3; fault++) {
      for (String name : Simulation.names(count)) {
        SimNode daemon = sim.node(name);
        sim.tell("fault " + fault + " at " + name);
        switch (fault) {
          case 0 -> daemon.freeze(Duration.ofSeconds(6));
          case 1 -> daemon.kill();
          default -> daemon.leave();
        }
        sim.runFor(Duration.ofSeconds(6));
        if (fault > 0) {
          service.start(name);
        }
        sim.runFor(Duration.ofSeconds(20));
      }
    }
  }

  /** No leader lasts as long as the lease. */
  private static void leadersChange(Simulation sim, int count) {
    sim.voters = sim.chance().nextBoolean() ? Simulation.names(3) : List.of();
    var service = new Service(sim, LeaseTimes.DEFAULT, Duration.ZERO);
    service.powerOff(running(sim, service, count), FOR_EVER);
    for (int seconds = 9; seconds < 60; seconds += 9) {
      sim.at(Duration.ofSeconds(seconds), () -> resign(sim));
    }
    sim.runUntil(Duration.ofSeconds(25), "the service moves", () -> service.starts() == 2);
  }

  /**
   * One of two hosts was off when the service began. It starts while the other's daemon is away.
   */
  private static void loneStarter(Simulation sim, int count) {
    var service =
        new Service(sim, LeaseTimes.DEFAULT, Duration.ofSeconds(sim.chance().nextInt(20)));
    List<String> names = Scenarios.settledCluster(sim, count);
    if (sim.chance().nextBoolean()) {
      sim.node(names.get(0)).leave(); // the other doesn't save a peer that has left
      sim.runFor(Duration.ofSeconds(2));
    }
    names.forEach(name -> sim.node(name).kill());
    sim.runFor(Duration.ofSeconds(1));
    service.start(names.get(0));
    sim.runUntil(MINUTE, "the service runs", () -> service.host().isPresent());
    sim.node(names.get(0)).kill();
    service.start(names.get(1));
    sim.runUntil(MINUTE, "the service moves", () -> service.starts() == 2);
  }
}
