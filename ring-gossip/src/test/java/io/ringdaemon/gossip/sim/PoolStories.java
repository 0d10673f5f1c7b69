package io.ringdaemon.gossip.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.gossip.sim.SimPool.SimWorker;
import io.ringdaemon.pool.Pool;
import io.ringdaemon.pool.PoolKind;
import io.ringdaemon.pool.internal.Cause;
import io.ringdaemon.proto.PoolRequest;
import io.ringdaemon.proto.PoolResult.Decision;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * The items of a {@link SimPool} never have two workers, end up evenly spread, and move no more
 * than needed.
 */
final class PoolStories {
  static final List<Scenario> ALL =
      List.of(
          new Scenario(
              "pool-storm-with-voters", 3, (sim, count) -> storm(sim, count, true, PoolKind.POOL)),
          new Scenario(
              "pool-storm-without-voters",
              3,
              (sim, count) -> storm(sim, count, false, PoolKind.POOL)),
          new Scenario("pool-moves-little", 3, PoolStories::movesLittle),
          new Scenario("pool-outlasts-its-daemons", 3, PoolStories::outlastsItsDaemons),
          new Scenario("pool-remembers-its-workers", 3, PoolStories::remembersItsWorkers),
          new Scenario("pool-fails-over-while-busy", 3, PoolStories::failsOverWhileBusy),
          new Scenario("pool-edit-outlasts-a-leader", 3, PoolStories::editOutlastsALeader),
          new Scenario("pool-loses-a-version", 3, PoolStories::losesAVersion),
          new Scenario("pool-with-a-stuck-item", 3, PoolStories::stuckItem),
          new Scenario("pool-with-bad-workers", 3, PoolStories::badWorkers));

  private static final Duration MINUTE = Duration.ofMinutes(1);

  private PoolStories() {}

  static SimPool started(Simulation sim, int count, boolean voters, PoolKind kind) {
    sim.voters = voters && sim.store == null ? Simulation.names(3) : List.of();
    sim.restartGrace = Duration.ofSeconds(30);
    SimPool pool = new SimPool(sim, kind);
    Simulation.names(count).forEach(pool::startDaemon);
    sim.runUntil(MINUTE, "somebody leads", () -> !sim.leading().isEmpty());
    sim.runFor(Duration.ofSeconds(5));
    return pool;
  }

  static SimPool created(Simulation sim, int count, boolean voters, int items) {
    SimPool pool = started(sim, count, voters, PoolKind.POOL);
    list(sim, pool, items);
    return pool;
  }

  static void list(Simulation sim, SimPool pool, int items) {
    var answer = pool.list(Simulation.names(1).get(0), Pool.numbers(items));
    sim.runUntil(MINUTE, "the list is answered", answer::isDone);
    assertThat(answer.join().getDecision()).as(answer.join().getReason()).isEqualTo(Decision.DONE);
  }

  private static void editOutlastsALeader(Simulation sim, int count) {
    SimPool pool = created(sim, count, true, 2);
    sim.node(sim.leading().get(0)).kill();

    var answer = pool.list(sim.running().get(0).name(), Pool.numbers(3));
    sim.runUntil(MINUTE, "the list is answered", answer::isDone);
    assertThat(answer.join().getDecision()).as(answer.join().getReason()).isEqualTo(Decision.DONE);
  }

  /** Workers that start within two seconds, spread over the hosts. Returns once they work. */
  static List<SimWorker> team(Simulation sim, SimPool pool, int hosts, int size, int items) {
    List<SimWorker> team = new ArrayList<>();
    for (int i = 0; i < size; i++) {
      team.add(pool.hire("w" + i, Simulation.names(hosts).get(i % hosts)));
      sim.runFor(Duration.ofMillis(2_000 / size));
    }
    sim.runFor(Duration.ofSeconds(6));
    assertThat(pool.starts()).isEqualTo(items);
    return team;
  }

  static List<Integer> counts(List<SimWorker> team) {
    return team.stream().map(worker -> worker.items().size()).toList();
  }

  /**
   * All faults at once. Without voters each side of a partition takes all items, so there only the
   * end is checked: one worker for each item, evenly.
   */
  static void storm(Simulation sim, int count, boolean voters, PoolKind kind) {
    storm(sim, count, voters, kind, false);
  }

  static void storm(Simulation sim, int count, boolean voters, PoolKind kind, boolean fallsBack) {
    boolean election = kind == PoolKind.ELECTION;
    SimPool pool = election ? started(sim, count, voters, kind) : created(sim, count, voters, 8);
    pool.exclusive = voters;
    pool.fallbacks = fallsBack ? Simulation.names(count) : List.of();
    pool.proves = sim.chance().nextBoolean();
    boolean withData = sim.chance().nextBoolean();
    pool.hangs = item -> sim.chance().nextInt(10) == 0 ? sim.chance().nextInt(40_000) : 0;
    List<String> names = Simulation.names(count);
    double lateness = List.of(0.0, 0.05, 0.2).get(sim.chance().nextInt(3));
    IntFunction<SimWorker> hire =
        i -> {
          SimWorker worker =
              pool.hire(
                  "w" + i,
                  names.get(i % count),
                  sim.chance().nextInt(3) * 2_500L,
                  List.of(1, 3, 99, 99).get(sim.chance().nextInt(4)));
          worker.lateness = lateness;
          return worker;
        };
    List<SimWorker> team = new ArrayList<>(IntStream.range(0, 4).mapToObj(hire).toList());
    Set<String> down = new HashSet<>();
    boolean diskLost = false;
    long end = sim.time().nanoTime() + MINUTE.multipliedBy(3).toNanos();
    while (sim.time().nanoTime() < end) {
      sim.runFor(Duration.ofMillis(sim.chance().nextInt(5_000)));
      int i = sim.chance().nextInt(team.size());
      String host = names.get(sim.chance().nextInt(count));
      Duration lasts =
          Duration.ofMillis(
              sim.chance().nextInt(2_000, sim.chance().nextBoolean() ? 9_000 : 30_000));
      int fault = sim.chance().nextInt(16);
      if (down.contains(host)
          || sim.node(host).loop().frozen()
          || (fault <= 2 && !down.isEmpty())) {
        continue;
      }
      SimNode daemon = sim.node(host);
      sim.tell("fault %d at %s or w%d for %s".formatted(fault, host, i, lasts));
      switch (election && fault >= 12 && fault != 14 ? -1 : fault) {
        case -1 -> { // an election has no list
          long epoch = daemon.pools(kind).table().pool(SimPool.POOL).lastEpoch();
          var _ = pool.submit(host, PoolRequest.newBuilder().setResign(epoch));
        }
        case 0 -> daemon.announceRestart();
        case 1, 2 -> daemon.kill();
        case 3 -> daemon.freeze(lasts);
        case 4 -> resign(sim);
        case 5 -> {
          sim.mesh()
              .cutBetween(List.of(host), names.stream().filter(it -> !it.equals(host)).toList());
          sim.at(lasts, sim.mesh()::heal);
        }
        case 6 -> {
          sim.mesh().conditions(Conditions.CALM.loss(0.1).doubling(0.1).straying(0.1));
          sim.at(lasts, () -> sim.mesh().conditions(Conditions.CALM));
        }
        case 7 -> {
          sim.disk(host).slow(Duration.ofMillis(sim.chance().nextInt(1_500)));
          sim.at(lasts, () -> sim.disk(host).slow(Duration.ZERO));
        }
        case 8, 9 -> team.get(i).freeze(lasts);
        case 10 -> team.get(i).deafen(lasts);
        case 11 -> {
          if (sim.chance().nextBoolean()) {
            team.get(i).kill();
          } else {
            team.get(i).leave();
          }
          team.set(i, hire.apply(i));
        }
        case 12, 13 -> {
          String data =
              withData && sim.chance().nextBoolean()
                  ? "v" + sim.chance().nextInt(2)
                  : ""; // makes it a large pool
          pool.data = item -> data;
          pool.tryList(host, Scenarios.shuffled(sim, Pool.numbers(10)).subList(0, 7));
        }
        case 14 ->
            team.forEach(worker -> {
              var _ = worker.evict();
            });
        default -> {
          var _ = pool.submit(host, PoolRequest.newBuilder().setRemove(true));
          sim.at(
              Duration.ofMillis(sim.chance().nextInt(3_000)),
              () -> pool.tryList(host, Pool.numbers(8)));
        }
      }
      if (fault <= 2) {
        boolean loses = fault == 2 && !diskLost; // voters survive the loss of one disk
        diskLost |= loses;
        down.add(host);
        sim.at(lasts, daemon::kill);
        sim.at(
            lasts.plusMillis(50),
            () -> {
              if (loses) {
                sim.disk(host).lose();
              }
              sim.disk(host).peers().addAll(names);
              pool.startDaemon(host);
              down.remove(host);
            });
      }
      team.get(sim.chance().nextInt(team.size())).finishAnItem();
      replaceDead(team, hire);
    }
    pool.hangs = item -> 0;
    sim.runFor(MINUTE.plusSeconds(30));
    if (!election) {
      pool.data = item -> withData ? "last" : "";
      list(sim, pool, 8);
    }
    for (int round = 0; round < 2; round++) {
      replaceDead(team, hire);
      team.forEach(worker -> worker.lateness = 0);
      sim.runFor(Duration.ofSeconds(40));
    }
    awaitHeldBackWorkers(sim, pool);
    int starts = pool.starts();
    sim.runFor(Duration.ofSeconds(10));
    assertThat(pool.starts()).as("starts at rest").isEqualTo(starts);
    assertAtRest(pool, team, election ? 1 : 8);
    assertThat(pool.working())
        .allMatch(item -> pool.startedWith.get(item).equals(election ? "" : pool.data.apply(item)));
  }

  /**
   * A supervisor starts workers again that have exited, for example because the pool was removed.
   */
  static void replaceDead(List<SimWorker> team, IntFunction<SimWorker> hire) {
    IntStream.range(0, team.size())
        .filter(i -> team.get(i).isDead())
        .forEach(i -> team.set(i, hire.apply(i)));
  }

  /**
   * After repeated crashes on one host, its new workers wait for 2 minutes, or for 8 after more.
   */
  static void awaitHeldBackWorkers(Simulation sim, SimPool pool) {
    BooleanSupplier isOver =
        () -> pool.copies().stream().allMatch(it -> it.crashingHosts().isEmpty());
    if (!isOver.getAsBoolean()) {
      sim.runUntil(Duration.ofMinutes(20), "no host counts as crashing", isOver);
      sim.runFor(Duration.ofSeconds(20));
    }
  }

  static void assertAtRest(SimPool pool, List<SimWorker> team, int items) {
    int held = Math.min(items, team.stream().mapToInt(worker -> worker.max).sum());
    assertThat(pool.working()).hasSize(held);
    assertThat(team.stream().flatMap(worker -> worker.items().stream())).hasSize(held);
    int most = Collections.max(counts(team));
    assertThat(team)
        .allMatch(
            it -> it.items().size() == it.max || it.items().size() >= most - 1,
            "even: " + counts(team));
  }

  static void resign(Simulation sim) {
    sim.leading().stream()
        .map(sim::node)
        .forEach(
            node -> node.loop().execute(() -> node.member().election().orElseThrow().resign()));
  }

  /** A join, a rolling deploy, a drain and a kill. */
  private static void movesLittle(Simulation sim, int count) {
    SimPool pool = created(sim, count, sim.chance().nextBoolean(), 60);
    List<SimWorker> team = team(sim, pool, count, 5, 60);
    assertThat(counts(team)).containsOnly(12);

    team.add(pool.hire("w5", team.get(0).host));
    sim.runFor(Duration.ofSeconds(6));
    assertThat(counts(team)).containsOnly(10);
    assertThat(pool.starts()).isEqualTo(70);

    pool.fastStops = true;
    pool.longestRest = 0;
    pool.startsOf.clear();
    for (int i = 0; i < 3; i++) {
      team.get(i).leave();
      sim.runFor(Duration.ofSeconds(2));
      team.set(i, pool.hire("w" + i, team.get(i).host));
      sim.runFor(Duration.ofSeconds(3));
    }
    assertThat(pool.starts()).isEqualTo(70 + 3 * 20);
    assertThat(pool.longestRest).isLessThan(1_000);
    assertThat(Collections.max(pool.startsOf.values())).as("moves of one item").isEqualTo(2);

    SimNode drained = sim.node(team.get(1).host);
    drained.loop().execute(() -> drained.member().drain(true));
    sim.runFor(Duration.ofSeconds(6));
    assertThat(team).allMatch(it -> it.items().isEmpty() == it.host.equals(drained.name()));
    assertThat(pool.working()).hasSize(60);

    team.remove(0).kill();
    sim.runUntil(Duration.ofSeconds(19), "the items are taken", () -> pool.working().size() == 60);
  }

  /** The leader's host dies with its workers. Then each daemon restarts. */
  private static void remembersItsWorkers(Simulation sim, int count) {
    SimPool pool = created(sim, count, sim.chance().nextBoolean(), 60);
    List<SimWorker> team = team(sim, pool, count, 2 * count, 60);
    String host = sim.leading().iterator().next();
    Map<String, String> lost = new TreeMap<>();
    for (SimWorker worker : team.stream().filter(it -> it.host.equals(host)).toList()) {
      worker.items().forEach(item -> lost.put(item, worker.id));
      worker.kill();
    }
    sim.node(host).kill();
    sim.runUntil(MINUTE, "the items are taken", () -> pool.working().size() == 60);
    pool.startDaemon(host);
    for (String name : Simulation.names(count)) {
      sim.runFor(Duration.ofSeconds(15));
      sim.node(name).announceRestart();
      sim.runFor(Duration.ofSeconds(5));
      pool.startDaemon(name);
    }
    sim.runFor(Duration.ofSeconds(15));
    assertThat(pool.copies()).hasSize(count);
    for (Pool copy : pool.copies()) {
      lost.forEach((item, worker) ->
          assertThat(RealTerms.terms(copy, item))
              .last()
              .matches(it -> it.worker().equals(worker) && it.cause() == Cause.LEASE_ENDED));
      assertThat(copy.timeline().events())
          .filteredOn(event -> event.cause().isPresent())
          .singleElement()
          .matches(event -> event.count() == lost.size() && event.host().equals(host));
    }
  }

  /** A stall, a crash or a restart of any daemon stops nothing, and neither do slow disks. */
  private static void outlastsItsDaemons(Simulation sim, int count) {
    SimPool pool = created(sim, count, sim.chance().nextBoolean(), 12);
    List<SimWorker> team = team(sim, pool, count, 4, 12);
    for (int fault = 0; fault < 3; fault++) {
      for (String name : Simulation.names(count)) {
        sim.tell("fault " + fault + " at " + name);
        switch (fault) {
          case 0 -> sim.node(name).freeze(Duration.ofSeconds(5));
          case 1 -> sim.node(name).kill();
          default -> sim.node(name).announceRestart();
        }
        sim.runFor(Duration.ofSeconds(5));
        if (fault > 0) {
          pool.startDaemon(name);
        }
        sim.runFor(Duration.ofSeconds(15));
      }
    }
    Simulation.names(count).forEach(name -> sim.disk(name).slow(Duration.ofSeconds(20)));
    pool.tryList(team.get(0).host, Pool.numbers(13));
    sim.runFor(Duration.ofSeconds(30));
    assertThat(pool.working()).containsAll(Pool.numbers(12));
    assertThat(pool.starts()).isLessThanOrEqualTo(13);
  }

  /** Neither changes of the pool nor elections postpone the end of a dead worker's lease. */
  private static void failsOverWhileBusy(Simulation sim, int count) {
    SimPool pool = created(sim, count, sim.chance().nextBoolean(), 12);
    List<SimWorker> team = team(sim, pool, count, 4, 12);
    team.get(0).kill();
    for (int seconds = 3; seconds < 60; seconds += 3) {
      List<String> items = Pool.numbers(12 + seconds % 2);
      sim.at(Duration.ofSeconds(seconds), () -> pool.tryList(team.get(1).host, items));
      if (seconds % 9 == 0) {
        sim.at(Duration.ofSeconds(seconds), () -> resign(sim));
      }
    }
    sim.runUntil(
        Duration.ofSeconds(28),
        "the items are taken",
        () -> pool.working().containsAll(Pool.numbers(12)));
  }

  /**
   * A leader that is cut off writes a version with new items. It restarts after an election, and
   * all hosts lose power before that version is on another disk. Then the other two add the same
   * items, and give them to other workers.
   */
  private static void losesAVersion(Simulation sim, int count) {
    SimPool pool = created(sim, count, true, 6);
    String first = sim.leading().iterator().next();
    List<String> others = Simulation.names(count).stream().filter(it -> !it.equals(first)).toList();
    // Without a worker on the first leader's host, the next leader has nothing to change.
    List<String> hosts = sim.chance().nextBoolean() ? others : Simulation.names(count);
    List<SimWorker> team = hosts.stream().map(host -> pool.hire("at-" + host, host)).toList();
    sim.runFor(Duration.ofSeconds(8));

    sim.mesh().cutBetween(List.of(first), others);
    pool.tryList(first, Pool.numbers(12));
    sim.runFor(Duration.ofSeconds(5));
    others.forEach(name -> sim.disk(name).slow(MINUTE));
    sim.node(first).kill();
    sim.mesh().heal();
    pool.startDaemon(first);
    sim.runFor(Duration.ofMillis(sim.chance().nextInt(6_000)));

    Simulation.names(count).forEach(name -> sim.node(name).kill());
    others.forEach(name -> sim.disk(name).slow(Duration.ZERO));
    others.forEach(pool::startDaemon);
    // With another list, the items go to other workers than in the lost version.
    List<String> items = Pool.numbers(13 + sim.chance().nextInt(8));
    for (int second = 0; second < 20; second++) {
      pool.tryList(others.get(0), items);
      sim.runFor(Duration.ofSeconds(1));
    }
    pool.startDaemon(first);
    sim.runFor(Duration.ofSeconds(30));
    assertAtRest(pool, team, items.size());
  }

  /**
   * Work that never ends keeps its item through a removal from the list, an election and a restart,
   * until an operator evicts its worker. That worker then goes on with other items.
   */
  private static void stuckItem(Simulation sim, int count) {
    SimPool pool = created(sim, count, true, 4);
    List<SimWorker> team = team(sim, pool, count, 2, 4);
    SimWorker holder = team.stream().filter(it -> it.items().contains("3")).findAny().orElseThrow();
    Supplier<List<String>> stuck =
        () -> sim.node(holder.host).pools().table().pool(SimPool.POOL).stuckOf(holder.id);
    assertThat(evict(sim, holder)).isEqualTo(Decision.REFUSED);

    pool.hangs = item -> item.equals("3") ? Duration.ofDays(1).toMillis() : 0;
    list(sim, pool, 3);
    sim.runFor(Duration.ofSeconds(2));
    assertThat(stuck.get()).as("within the stop time").isEmpty();
    sim.runUntil(Duration.ofSeconds(5), "it is stuck", () -> stuck.get().equals(List.of("3")));
    pool.hangs = item -> 0;

    list(sim, pool, 4);
    resign(sim);
    sim.runFor(Duration.ofSeconds(20));
    sim.node(holder.host).kill();
    sim.runFor(Duration.ofSeconds(2));
    pool.startDaemon(holder.host);
    sim.runFor(MINUTE);
    assertThat(stuck.get()).containsExactly("3");
    assertThat(pool.working()).containsExactlyInAnyOrder("0", "1", "2");

    assertThat(evict(sim, holder)).isEqualTo(Decision.DONE);
    resign(sim);
    sim.runUntil(MINUTE, "all items have a worker", () -> pool.working().size() == 4);
    sim.runFor(MINUTE.multipliedBy(3));
    assertThat(stuck.get()).isEmpty();
    assertThat(holder.refusal).isEmpty();
    assertThat(holder.items()).isNotEmpty().doesNotContain("3");
  }

  private static Decision evict(Simulation sim, SimWorker worker) {
    var answer = worker.evict();
    sim.runUntil(MINUTE, "the eviction is answered", answer::isDone);
    return answer.join().getDecision();
  }

  /**
   * A second process with one ID, a worker that hears no answers, and one on which everything
   * fails.
   */
  private static void badWorkers(Simulation sim, int count) {
    SimPool pool = created(sim, count, true, 12);
    List<SimWorker> team = team(sim, pool, count, 4, 12);
    SimWorker twin = pool.hire("w0", team.get(1).host);
    sim.runFor(Duration.ofSeconds(10));
    assertThat(twin.refusal).contains(Decision.ID_TAKEN);
    assertThat(pool.starts()).isEqualTo(12);

    team.remove(3).deafen(Duration.ofDays(1));
    sim.runFor(Duration.ofSeconds(30));
    assertAtRest(pool, team, 12);
    int starts = pool.starts();
    sim.runFor(MINUTE);
    assertThat(pool.starts()).isEqualTo(starts);

    pool.fails = (worker, item) -> worker.equals("broken");
    pool.hire("broken", team.get(0).host);
    // It takes three items at once, and again after a minute.
    sim.runFor(MINUTE.multipliedBy(3));
    assertThat(pool.starts()).isEqualTo(starts + 6);
    assertAtRest(pool, team, 12);
  }
}
