package io.ringdaemon.gossip.sim;

import static io.ringdaemon.gossip.sim.VotedCluster.MINUTE;
import static io.ringdaemon.gossip.sim.VotedCluster.vote;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.gossip.sim.VotedCluster.Command;
import io.ringdaemon.vote.Stamp;
import io.ringdaemon.vote.StampedList;
import io.ringdaemon.vote.VoterChange;
import io.ringdaemon.vote.VoterList;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Two operators change the voters at once, by commands and by edits, on either side of partitions.
 * Meanwhile hosts stall and restart, disks are slow, and items are added. A leader is often cut off
 * or killed just as it switches to a new list.
 */
final class VoterStorm {
  private final Simulation sim;
  private final VotedCluster cluster;
  private final Deque<Command> commands = new ArrayDeque<>();
  private final Set<Stamp> steps = new HashSet<>();

  private VoterStorm(Simulation sim, int count) {
    this.sim = sim;
    this.cluster = new VotedCluster(sim, count, 3);
  }

  static void run(Simulation sim, int count) {
    new VoterStorm(sim, count).play();
  }

  private void play() {
    Runnable endCuts = sim.afterEachEvent(this::cutAtStep);
    while (sim.time().nanoTime() < MINUTE.toNanos() * 3) {
      sim.runFor(Duration.ofMillis(sim.chance().nextInt(3_000)));
      disturb(Scenarios.shuffled(sim, cluster.names));
    }
    endCuts.run();
    commands.forEach(command -> command.interrupted = true);
    calm();
    sim.runFor(Duration.ofSeconds(40)); // edits still take effect
    cluster.change(cluster.names.get(0), List.of(), List.of()).awaitDone();
    cluster.awaitAllUse(vote(cluster.node(0)).inUse().addresses());
    cluster.assertNothingIsLost();
    assertThat(steps).isNotEmpty();
  }

  private void cutAtStep(SimNode node) {
    StampedList list = vote(node).stamped();
    if (list.stamp().step() > 0 && steps.add(list.stamp()) && sim.chance().nextBoolean()) {
      sim.tell("cuts off " + node + " with " + list);
      List<String> mixed = Scenarios.shuffled(sim, cluster.names);
      List<String> side = List.of(node.name(), mixed.get(0)).subList(0, sim.chance().nextInt(1, 3));
      sim.mesh().split(List.of(side, mixed.stream().filter(it -> !side.contains(it)).toList()));
    }
  }

  private void disturb(List<String> mixed) {
    SimNode node = sim.node(mixed.get(0));
    var _ = cluster.addItem(mixed.get(1));
    int event = sim.chance().nextInt(20);
    sim.tell("event " + event + " at " + node);
    int half = mixed.size() / 2;
    switch (event) {
      case 0 ->
          sim.mesh().split(List.of(mixed.subList(0, half), mixed.subList(half, mixed.size())));
      case 1 -> sim.mesh().conditions(Conditions.CALM.loss(0.1).doubling(0.1).straying(0.1));
      case 2 -> node.freeze(Duration.ofMillis(sim.chance().nextInt(5_000)));
      case 3, 4 -> node.disk().slow(Duration.ofMillis(sim.chance().nextInt(1_000)));
      case 5, 6 -> cluster.restart(node.name());
      case 7, 8, 9 -> calm();
      case 10 -> edit(node, mixed);
      case 11, 12, 13, 14, 15 -> {
        if (commands.size() == 2) {
          commands.remove().interrupted = true;
        }
        VoterChange change = randomChange(vote(node).inUse().addresses(), mixed);
        commands.add(
            cluster.change(node.name(), change.remove().addresses(), change.add().addresses()));
      }
      default -> {}
    }
  }

  private void edit(SimNode node, List<String> mixed) {
    List<String> file = cluster.file(node.name());
    cluster.edit(node.name(), randomChange(file, mixed).applyTo(new VoterList(file)).addresses());
  }

  /** Adds, removes or replaces a voter, with three to five as the aim. */
  private VoterChange randomChange(List<String> voters, List<String> mixed) {
    int kind = sim.chance().nextInt(3);
    boolean adds = voters.size() <= 3 || (kind != 0 && voters.size() <= 5);
    boolean removes = voters.size() >= 5 || (kind != 1 && voters.size() >= 3);
    return new VoterChange(
        new VoterList(mixed.stream().filter(it -> adds && !voters.contains(it)).limit(1).toList()),
        new VoterList(
            mixed.stream().filter(it -> removes && voters.contains(it)).limit(1).toList()));
  }

  private void calm() {
    sim.mesh().heal();
    sim.mesh().conditions(Conditions.CALM);
    sim.running().forEach(node -> node.disk().slow(Duration.ZERO));
  }
}
