package io.ringdaemon.gossip.sim;

import static io.ringdaemon.gossip.sim.Scenarios.settledCluster;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.change.Change;
import io.ringdaemon.change.Effect;
import io.ringdaemon.command.Result;
import io.ringdaemon.gossip.store.GossipConfig;
import io.ringdaemon.member.AutoForget;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.model.RingDesc;
import io.ringdaemon.time.PeerClocks;
import io.ringdaemon.time.internal.Lane;
import io.ringdaemon.time.internal.Ticket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;

/** Faults, and sequences of them, that {@link Chaos} produces too seldom to rely on. */
final class RareFaults {
  static final List<Scenario> ALL =
      List.of(
          new Scenario("restart-with-clock-set-back", 3, RareFaults::restartWithClockSetBack),
          new Scenario("large-ring-gossip-lost", 2, RareFaults::largeRingGossipLost),
          new Scenario("chaos-and-retention", 4, RareFaults::chaosAndRetention),
          new Scenario("auto-forget-bounded", 2, RareFaults::autoForgetBounded),
          new Scenario("returns-after-forgetting-all", 4, RareFaults::returnsAfterForgettingAll),
          new Scenario("flood-of-changes", 3, RareFaults::floodOfChanges),
          new Scenario("foreign-instances-time-out", 3, RareFaults::foreignInstancesTimeOut));

  private static final int FOREIGN = 2_000;
  private static final int REMOVED = 300;
  private static final int FLOOD = 1_500;

  private RareFaults() {}

  /** The later life has the smaller number, and the mesh hides it while the earlier one counts. */
  private static void restartWithClockSetBack(Simulation sim, int count) {
    List<String> names = settledCluster(sim, count);
    String restarted = names.get(sim.chance().nextInt(count));
    sim.node(restarted).kill();
    sim.node(restarted).skew(Duration.ofSeconds(-10 - sim.chance().nextInt(300)));
    sim.runFor(Duration.ofMillis(sim.chance().nextInt(6_000)));
    sim.start(restarted);
    sim.endsWell();
  }

  /**
   * Instances of other programs are removed while all messages are lost. They send no heartbeats,
   * so only comparing the ring, by buckets because it is large, makes that known afterwards.
   */
  private static void largeRingGossipLost(Simulation sim, int count) {
    List<String> names = settledCluster(sim, count);
    SimNode writer = sim.node(names.get(0));
    List<String> foreign = addForeign(sim, writer, FOREIGN, Duration.ofHours(1));
    sim.runUntil(
        Duration.ofSeconds(30), "all see the foreign instances", () -> sameSize(sim, FOREIGN));
    sim.mesh().conditions(Conditions.CALM.loss(1));
    Set<String> removed = Set.copyOf(Scenarios.shuffled(sim, foreign).subList(0, REMOVED));
    removed.forEach(sim.absences()::removedOnPurpose);
    writer.write(ring ->
        RingDesc.of(
            ring.entries().stream().filter(entry -> !removed.contains(entry.id())).toList()));
    sim.runFor(Duration.ofSeconds(30)); // told often enough, and no longer among the latest changes
    sim.mesh().conditions(Conditions.CALM);
    sim.runUntil(
        Duration.ofSeconds(45), "all know of the removals", () -> sameSize(sim, FOREIGN - REMOVED));
  }

  /** Chaos, and then quiet for so long that every removal must be forgotten. */
  private static void chaosAndRetention(Simulation sim, int count) {
    GossipConfig usual = sim.config().gossip();
    Duration retention = Duration.ofMinutes(5);
    Duration mostSkew = Duration.ofMinutes(5);
    sim.configured(
        sim.config()
            .gossip(
                new GossipConfig(
                    usual.gossipInterval(),
                    usual.gossipNodes(),
                    usual.pullPushInterval(),
                    retention,
                    usual.leftIngestersTimeout(),
                    usual.zoneRouting())));
    Chaos.run(sim, count, mostSkew);
    sim.tell("sets all clocks right");
    sim.running().forEach(node -> node.skew(Duration.ZERO));
    sim.runFor(retention.plus(mostSkew).plusMinutes(2));
    for (SimNode node : sim.running()) {
      assertThat(node.desc().tombstones()).as("tombstones at %s", node).isZero();
    }
    long before = sim.time().now().toEpochMilli();
    sim.tell("a day passes, and abstentions are forgotten too");
    sim.running().forEach(node -> node.skew(PeerClocks.FAR));
    sim.runFor(Duration.ofSeconds(90)); // it is looked at each minute
    for (SimNode node : sim.running()) {
      assertThat(node.store().get(SimNode.LEADER).abstentions().values())
          .as("abstentions at %s", node)
          .allMatch(abstention -> abstention.since() > before);
    }
    sim.endsWell();
  }

  /** Instances of other programs stay unless configured; else a tenth goes at a time. */
  private static void autoForgetBounded(Simulation sim, int count) {
    boolean foreign = sim.chance().nextBoolean();
    sim.configured(
        sim.config().autoForget(new AutoForget(true, Duration.ofMinutes(1), foreign, false)));
    SimNode writer = sim.node(settledCluster(sim, count).get(0));
    List<String> ids = addForeign(sim, writer, 28, Duration.ofHours(1));
    sim.runUntil(Duration.ofSeconds(10), "all see them", () -> sameSize(sim, ids.size()));
    String living = ids.get(0);
    if (foreign) {
      ids.forEach(sim.absences()::removedOnPurpose);
    }
    int before = writer.ring().instances().size();
    for (int i = 0; i < 40; i++) {
      long heartbeat = sim.time().now().getEpochSecond();
      writer.write(ring -> ring.with(ring.entry(living).orElseThrow().withTimestamp(heartbeat, 0)));
      sim.runFor(Duration.ofSeconds(3)); // it is looked at each 5 s
      int now = writer.ring().instances().size();
      assertThat(before - now).isLessThanOrEqualTo(before / 10);
      before = now;
    }
    assertThat(before < count + ids.size()).isEqualTo(foreign);
    assertThat(writer.sees(living)).isTrue();
  }

  /** A host forgets all others while it is cut off. When it returns, they lose nothing. */
  private static void returnsAfterForgettingAll(Simulation sim, int count) {
    List<String> names = Scenarios.shuffled(sim, settledCluster(sim, count));
    SimNode cutOff = sim.node(names.get(0));
    List<String> others = names.subList(1, count);
    sim.mesh().cutBetween(List.of(cutOff.name()), others);
    sim.runFor(Duration.ofSeconds(30));
    cutOff.forget(others.toArray(String[]::new));
    sim.runFor(Duration.ofMillis(sim.chance().nextInt(100, 30_000)));
    assertThat(others).noneMatch(cutOff::sees);

    sim.afterEachEvent(node -> {
      if (!node.equals(cutOff) && !others.stream().allMatch(node::sees)) {
        throw new AssertionError(node + " has lost a running instance");
      }
    });
    sim.endsWell();
  }

  /**
   * Tasks are as slow as in a process that has just started. Together the leader's requests take
   * longer than it may stand still, so it must serve its timers between them.
   */
  private static void floodOfChanges(Simulation sim, int count) {
    List<String> names = settledCluster(sim, count);
    addForeign(sim, sim.node(names.get(0)), 100, Duration.ZERO);
    sim.runFor(Duration.ofSeconds(15));
    SimNode leader = sim.node(sim.agreedLeader().orElseThrow());
    leader.loop().slow(Duration.ofNanos(333_000));
    sim.always(() -> assertThat(sim.leading()).containsExactly(leader.name()));

    List<Result<Effect>> results = new ArrayList<>();
    for (int i = 0; i < FLOOD; i++) {
      SimNode asked = sim.node(names.get(i % count));
      Change change = new Change.SetReadOnly(names.get(i / count % count), i % 2 == 0);
      var _ =
          asked
              .loop()
              .workQueue()
              .submit(
                  Ticket.of(Lane.RING_CHANGES),
                  () -> false,
                  () -> {
                    asked.loop().work(Duration.ofMillis(3));
                    return asked.member().change(change, "", List.of(), "test");
                  })
              .thenAccept(results::add);
    }
    sim.runUntil(Duration.ofSeconds(4), "all are answered", () -> results.size() == FLOOD);
    assertThat(results).allMatch(result -> result.outcome() == Result.Outcome.DONE);
  }

  /** That the heartbeats of another program end says nothing about the daemons. */
  private static void foreignInstancesTimeOut(Simulation sim, int count) {
    List<String> names = settledCluster(sim, count);
    sim.runFor(Duration.ofSeconds(60));
    addForeign(sim, sim.node(names.get(sim.chance().nextInt(count))), 20, Duration.ZERO);
    sim.runUntil(Duration.ofSeconds(10), "all see the foreign instances", () -> sameSize(sim, 20));
    String leader = sim.agreedLeader().orElseThrow();
    sim.always(() -> assertThat(sim.leading()).containsExactly(leader));
    sim.runFor(Duration.ofSeconds(90));
  }

  /** Instances of other programs, with their last heartbeat so long ago. */
  private static List<String> addForeign(Simulation sim, SimNode writer, int count, Duration ago) {
    long heartbeat = sim.time().now().minus(ago).getEpochSecond();
    List<String> ids = IntStream.range(0, count).mapToObj("foreign-%04d"::formatted).toList();
    writer.write(ring -> {
      List<InstanceDesc> all = new ArrayList<>(ring.entries());
      for (String id : ids) {
        all.add(
            InstanceDesc.of(id, "10.0.0.1:80", "")
                .withState(InstanceState.ACTIVE)
                .withTimestamp(heartbeat, 0));
      }
      return RingDesc.of(all);
    });
    return ids;
  }

  private static boolean sameSize(Simulation sim, int foreign) {
    return sim.running().stream()
        .allMatch(node -> node.ring().instances().size() == foreign + sim.running().size());
  }
}
