package io.ringdaemon.gossip.sim;

import io.ringdaemon.change.Change;
import io.ringdaemon.change.Effect;
import io.ringdaemon.command.Result;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.InstanceState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * Changes of every kind, made through any node while links are cut, nodes are frozen, killed and
 * started again. What was answered DONE must hold in the end, unless a later change replaced it.
 */
final class AcknowledgedChanges {
  private static final int STEPS = 60;
  private static final int GHOSTS = 12;

  /** A read-only flag somebody asked for; times in elapsed nanoseconds. */
  private static final class Flag {
    private final String instance;
    private final boolean on;
    private final long asked;
    private long ended = Long.MAX_VALUE; // unknown: it may still be made
    private boolean done;
    private boolean refused;

    private Flag(String instance, boolean on, long asked) {
      this.instance = instance;
      this.on = on;
      this.asked = asked;
    }

    @Override
    public String toString() {
      return "%s=%s asked at %.3f s, %s at %.3f s"
          .formatted(
              instance, on, asked / 1e9, done ? "done" : refused ? "refused" : "open", ended / 1e9);
    }
  }

  private record Resigned(String leader, long epoch) {}

  private final Simulation sim;
  private final List<String> names;
  private final List<Flag> flags = new ArrayList<>();
  private final Set<String> forgotten = new HashSet<>();
  private final List<Resigned> resigned = new ArrayList<>();

  private AcknowledgedChanges(Simulation sim, int count) {
    this.sim = sim;
    this.names = Scenarios.settledCluster(sim, count);
  }

  static void run(Simulation sim, int count) {
    AcknowledgedChanges story = new AcknowledgedChanges(sim, count);
    story.addGhosts();
    for (int i = 0; i < STEPS; i++) {
      if (sim.chance().nextInt(4) == 0) {
        story.fault();
      } else {
        story.change();
      }
      sim.runFor(Duration.ofMillis(sim.chance().nextInt(2_500)));
    }
    story.end();
  }

  /** Instances of a program that has ended, to be forgotten. */
  private void addGhosts() {
    long now = sim.time().now().getEpochSecond();
    List<String> ghosts = IntStream.range(0, GHOSTS).mapToObj(i -> "ghost-" + i).toList();
    ghosts.forEach(sim.absences()::removedOnPurpose);
    sim.node(names.get(0))
        .write(ring -> {
          for (String ghost : ghosts) {
            ring =
                ring.with(
                    InstanceDesc.of(ghost, "10.0.0.1:80", "")
                        .withState(InstanceState.ACTIVE)
                        .withTimestamp(now, 0));
          }
          return ring;
        });
    sim.runUntil(
        Duration.ofSeconds(20),
        "all see the ghosts",
        () -> sim.running().stream().allMatch(node -> node.sees("ghost-" + (GHOSTS - 1))));
  }

  private String somebody() {
    return names.get(sim.chance().nextInt(names.size()));
  }

  private void fault() {
    SimNode node = sim.node(somebody());
    String other = somebody();
    switch (sim.chance().nextInt(8)) {
      case 0, 1 -> {
        List<String> order = Scenarios.shuffled(sim, names);
        int at = 1 + sim.chance().nextInt(names.size() - 1);
        sim.tell("splits " + order.subList(0, at) + " from " + order.subList(at, order.size()));
        sim.mesh().split(List.of(order.subList(0, at), order.subList(at, order.size())));
      }
      case 2, 3 -> {
        if (!node.name().equals(other)) {
          sim.tell("nothing from " + node + " reaches " + other);
          sim.mesh().cut(node.name(), other);
        }
      }
      case 4 -> {
        sim.tell("links mended");
        sim.mesh().heal();
      }
      case 5 -> {
        if (node.staying() && !node.loop().frozen()) {
          sim.tell("freezes " + node);
          node.freeze(Duration.ofMillis(1 + sim.chance().nextInt(6_000)));
        }
      }
      default -> restart(node);
    }
  }

  private void restart(SimNode node) {
    if (!node.staying() || node.loop().frozen()) {
      return;
    }
    boolean kill = sim.chance().nextBoolean();
    sim.tell((kill ? "kills " : "stops ") + node + " and starts it again");
    if (kill) {
      node.kill();
    } else {
      node.leave();
    }
    sim.runUntil(Duration.ofSeconds(10), node + " ends", () -> !node.running());
    // what only a node that was alone knew ends with it
    forgotten.removeIf(id -> sim.running().stream().allMatch(other -> other.sees(id)));
    sim.runFor(Duration.ofMillis(sim.chance().nextInt(3_000)));
    sim.start(node.name());
  }

  private void change() {
    SimNode node = sim.node(somebody());
    if (!node.staying() || node.loop().frozen()) {
      return;
    }
    switch (sim.chance().nextInt(8)) {
      case 0 -> forget(node, "ghost-" + sim.chance().nextInt(GHOSTS));
      case 1 -> forget(node, somebody());
      case 2 -> resign(node);
      case 3 -> {
        names.forEach(sim.absences()::removedOnPurpose);
        ask(node, new Change.ForgetUnhealthy(false), "forgets all unhealthy", this::forgotten);
      }
      default -> readOnly(node, somebody(), sim.chance().nextBoolean());
    }
  }

  private void ask(SimNode node, Change change, String what, Consumer<Result<Effect>> answered) {
    sim.tell(node + " " + what);
    node.loop()
        .execute(() ->
            node.member()
                .change(change, "", List.of(), "test")
                .thenAccept(result -> {
                  sim.tell(node + " " + what + ": " + result.outcome());
                  answered.accept(result);
                }));
  }

  private void forget(SimNode node, String id) {
    sim.absences().removedOnPurpose(id);
    ask(node, new Change.Forget(List.of(id), false), "forgets " + id, this::forgotten);
  }

  private void forgotten(Result<Effect> result) {
    result
        .effect()
        .ifPresent(effect -> {
          forgotten.addAll(effect.forgotten());
          forgotten.addAll(effect.absent());
        });
  }

  private void resign(SimNode node) {
    node.leadership()
        .leaderAt(sim.time().nanoTime())
        .ifPresent(leader ->
            ask(
                node,
                new Change.Resign(leader.instanceId(), leader.epoch()),
                "has " + leader + " resign",
                result -> {
                  if (result.outcome() == Result.Outcome.DONE) {
                    resigned.add(new Resigned(leader.instanceId(), leader.epoch()));
                  }
                }));
  }

  private void readOnly(SimNode node, String instance, boolean on) {
    Flag flag = new Flag(instance, on, sim.time().nanoTime());
    flags.add(flag);
    ask(
        node,
        new Change.SetReadOnly(instance, on),
        "sets " + instance + " read-only " + on,
        result -> {
          flag.done = result.outcome() == Result.Outcome.DONE;
          flag.refused = result.outcome() == Result.Outcome.REFUSED;
          flag.ended = sim.time().nanoTime(); // unanswered ones are not made later either
        });
  }

  private void end() {
    sim.tell("all faults end");
    sim.mesh().heal();
    sim.runUntil(
        Duration.ofMinutes(2),
        "all see all nodes",
        () ->
            sim.running().stream()
                .allMatch(node -> !node.loop().frozen() && names.stream().allMatch(node::sees)));
    sim.runFor(Duration.ofSeconds(40)); // states are compared meanwhile
    for (SimNode node : sim.running()) {
      names.forEach(instance -> checkFlag(node, instance));
      for (String id : forgotten) {
        if (!names.contains(id) && node.sees(id)) {
          throw new AssertionError(id + " was forgotten, and " + node + " shows it");
        }
      }
      node.leadership()
          .leaderAt(sim.time().nanoTime())
          .map(leader -> new Resigned(leader.instanceId(), leader.epoch()))
          .filter(resigned::contains)
          .ifPresent(leader -> {
            throw new AssertionError(leader + ", and " + node + " sees it lead");
          });
    }
    SimNode first = sim.running().get(0);
    IntStream.range(0, GHOSTS)
        .mapToObj(i -> "ghost-" + i)
        .filter(first::sees)
        .forEach(first::forget);
    sim.endsWell();
  }

  /** The flag must be that of a change after which no other was answered DONE. */
  private void checkFlag(SimNode node, String instance) {
    boolean on = node.view(instance).desc().readOnly().on();
    Flag never = new Flag(instance, false, 0);
    never.done = true;
    never.ended = 0;
    List<Flag> all = new ArrayList<>(List.of(never));
    flags.stream().filter(flag -> flag.instance.equals(instance)).forEach(all::add);
    boolean explained =
        all.stream()
            .filter(flag -> flag.on == on && !flag.refused)
            .anyMatch(flag ->
                all.stream()
                    .noneMatch(later -> later.done && later.on != on && later.asked > flag.ended));
    if (!explained) {
      throw new AssertionError(
          "%s shows %s read-only %s, but%n%s".formatted(node, instance, on, all));
    }
  }
}
