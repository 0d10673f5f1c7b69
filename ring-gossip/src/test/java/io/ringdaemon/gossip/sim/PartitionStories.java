package io.ringdaemon.gossip.sim;

import static io.ringdaemon.gossip.sim.Scenarios.settledCluster;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.change.PartitionChange;
import io.ringdaemon.member.PartitionMember;
import io.ringdaemon.partition.PartitionDesc;
import io.ringdaemon.partition.PartitionRing;
import io.ringdaemon.partition.PartitionState;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Partition rings under faults. Node {@code n-3} owns partition 3. At all times, on each node: a
 * partition changes only between states that may follow each other, and none that was deleted comes
 * back unless its owner has.
 */
final class PartitionStories {
  private static final Duration SOON = Duration.ofSeconds(10);
  private static final Duration LATER = Duration.ofSeconds(60);
  private static final Duration DELETE_AFTER = Duration.ofMinutes(2);

  static final List<Scenario> ALL =
      List.of(
          new Scenario("partitions-up-and-down", 5, PartitionStories::upAndDown),
          new Scenario("partitions-split", 5, PartitionStories::split));

  private final Simulation sim;
  private final Map<String, PartitionMember> members = new TreeMap<>();
  private final Map<String, Map<Integer, PartitionState>> before = new HashMap<>();

  private PartitionStories(Simulation sim) {
    this.sim = sim;
    sim.always(() -> members.forEach(this::checkStates));
  }

  private void own(String name) {
    int number = Integer.parseInt(name.substring(2));
    before.remove(name);
    sim.node(name)
        .loop()
        .enter(() ->
            members.put(
                name,
                sim.node(name)
                    .partitions(
                        new PartitionMember.Ownership(
                            name, List.of(number), 1, Duration.ofSeconds(2), DELETE_AFTER, true))));
  }

  private void checkStates(String node, PartitionMember member) {
    Map<Integer, PartitionState> now = new HashMap<>();
    for (PartitionDesc partition : member.ring().partitions()) {
      now.put(partition.number(), partition.state());
    }
    Map<Integer, PartitionState> old = before.getOrDefault(node, Map.of());
    now.forEach((number, state) -> {
      @Nullable PartitionState was = old.get(number);
      assertThat(was == null || was == state || mayFollow(was, state))
          .as("%s saw partition %d change from %s to %s", node, number, was, state)
          .isTrue();
    });
    old.forEach((number, was) ->
        assertThat(now.containsKey(number) || was != PartitionState.ACTIVE)
            .as("%s lost partition %d, which was %s", node, number, was)
            .isTrue());
    before.put(node, now);
  }

  /** Two changes may be seen as one. */
  private static boolean mayFollow(PartitionState was, PartitionState state) {
    return state != PartitionState.PENDING && was.mayBecome(state);
  }

  private void until(Duration limit, String what, String states) {
    sim.runUntil(
        limit,
        what + ": " + states,
        () ->
            members.entrySet().stream()
                .filter(member -> sim.node(member.getKey()).staying())
                .allMatch(member -> states(member.getValue().ring()).equals(states)));
  }

  /** {@code 0A 1I}: number and first letter of the state, with a star if somebody owns it. */
  private static String states(PartitionRing ring) {
    StringBuilder states = new StringBuilder();
    for (PartitionDesc partition : ring.partitions()) {
      states
          .append(states.isEmpty() ? "" : " ")
          .append(partition.number())
          .append(partition.state().name().charAt(0))
          .append(ring.owners(partition.number()).isEmpty() ? "" : "*");
    }
    return states.toString();
  }

  private void change(String node, PartitionChange change) {
    sim.tell(node + ": " + change);
    sim.node(node).loop().execute(() -> members.get(node).change(change, "", List.of(), "test"));
  }

  private static PartitionChange.Edit edit(int partition, PartitionState state) {
    return new PartitionChange.Edit(partition, Optional.of(state), Optional.empty());
  }

  /** Two partitions come and go again; a dead owner is forgotten; a locked one doesn't change. */
  private static void upAndDown(Simulation sim, int count) {
    List<String> names = settledCluster(sim, count);
    PartitionStories story = new PartitionStories(sim);
    names.subList(0, 3).forEach(story::own);
    story.until(SOON, "active", "0A* 1A* 2A*");
    names.subList(3, count).forEach(story::own);
    story.until(SOON, "more", "0A* 1A* 2A* 3A* 4A*");

    story.change("n-1", edit(3, PartitionState.INACTIVE));
    story.change("n-2", edit(4, PartitionState.INACTIVE));
    story.until(SOON, "inactive", "0A* 1A* 2A* 3I* 4I*");
    sim.node("n-3").leave();
    story.until(SOON, "its owner has left", "0A* 1A* 2A* 3I 4I*");
    sim.node("n-4").kill();
    sim.runFor(SOON);
    sim.node("n-0").forget("n-4");
    story.until(LATER, "the dead owner is gone, too", "0A* 1A* 2A* 3I 4I");
    story.until(DELETE_AFTER.plus(LATER), "deleted", "0A* 1A* 2A*");

    sim.start("n-3");
    story.own("n-3");
    story.until(LATER, "back with its owner", "0A* 1A* 2A* 3A*");
    story.change("n-0", new PartitionChange.Edit(1, Optional.empty(), Optional.of(true)));
    sim.runFor(SOON);
    story.change("n-2", edit(1, PartitionState.INACTIVE));
    sim.runFor(SOON);
    story.until(SOON, "locked", "0A* 1A* 2A* 3A*");
    sim.endsWell();
  }

  /** Both sides change partitions; afterwards all agree, and the later change of each counts. */
  private static void split(Simulation sim, int count) {
    sim.mesh().conditions(Conditions.CALM.loss(0.05).doubling(0.05));
    List<String> names = settledCluster(sim, count);
    PartitionStories story = new PartitionStories(sim);
    names.forEach(story::own);
    story.until(LATER, "active", "0A* 1A* 2A* 3A* 4A*");
    sim.mesh().split(List.of(names.subList(0, 2), names.subList(2, count)));
    sim.runFor(Duration.ofSeconds(20));
    story.change("n-0", edit(0, PartitionState.INACTIVE));
    story.change("n-4", edit(4, PartitionState.INACTIVE));
    sim.runFor(SOON);
    story.change("n-1", edit(4, PartitionState.INACTIVE));
    sim.runFor(SOON);
    story.change("n-3", edit(4, PartitionState.ACTIVE));
    sim.runFor(SOON);
    sim.mesh().heal();
    story.until(LATER, "one view again", "0I* 1A* 2A* 3A* 4A*");
    sim.endsWell();
  }
}
