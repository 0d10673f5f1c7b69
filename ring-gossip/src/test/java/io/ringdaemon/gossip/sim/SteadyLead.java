package io.ringdaemon.gossip.sim;

import java.time.Duration;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Once nothing has been wrong for a while, each connected part of the cluster has one leader all
 * the time, no epoch begins, and a {@link GuardedResource} accepts what the leader writes.
 */
final class SteadyLead {
  /** Longer than anybody abstains. */
  private static final long SETTLING = Duration.ofSeconds(100).toNanos();

  private record Component(List<SimNode> nodes, long epoch) {}

  private final Simulation sim;
  private final GuardedResource resource;
  private final Map<String, Duration> skews = new HashMap<>();
  private List<Component> components = List.of();
  private long undisturbedSince;
  private long meshChanged;

  SteadyLead(Simulation sim) {
    this.sim = sim;
    resource = new GuardedResource(sim.seed());
  }

  /** Something happened that may well cost the leader its lead. */
  void disturbed() {
    undisturbedSince = sim.time().nanoTime();
    components = List.of();
  }

  /** The cluster converged a while ago: from now on nothing may change. */
  void begin() {
    components = List.of(component(sim.running()));
  }

  /** Each 100 ms; {@code leading}: those who say that they lead. */
  void check(List<SimNode> leading) {
    resource.write(leading);
    if (disturbs()) {
      disturbed();
    } else if (components.isEmpty()
        && sim.config().election().minVisible() == 0
        && sim.voters.isEmpty()
        && sim.store == null
        && sim.time().nanoTime() - undisturbedSince >= SETTLING) {
      components = connected();
    }
    components.forEach(component -> check(component, leading));
  }

  private boolean disturbs() {
    long changed = sim.time().nanoTime() - sim.network.calmFor().toNanos();
    boolean any = sim.network.conditions().loss() > 0 || changed != meshChanged;
    meshChanged = changed;
    for (SimNode node : sim.nodes()) {
      if (node.running()) {
        Duration skew = node.loop().skew();
        Duration before = skews.put(node.name(), skew);
        any |=
            !skew.equals(before)
                || node.loop().frozen()
                || node.loop().slowed()
                || node.disk().broken()
                || node.holdsBack()
                || !node.staying();
      }
    }
    return any;
  }

  private void check(Component component, List<SimNode> leading) {
    List<SimNode> leaders = component.nodes.stream().filter(leading::contains).toList();
    if (leaders.size() != 1 || leaders.get(0).leadership().epoch() != component.epoch) {
      throw new AssertionError(
          "promise 4: nothing was wrong, yet of %s lead %s, after epoch %d"
              .formatted(component.nodes, leaders, component.epoch));
    }
    if (!resource.accepts(leaders.get(0))
        && components.size() == 1
        && !resource.unknownIn(component.nodes, leaders.get(0))) {
      throw new AssertionError(
          "promise 4: a fenced resource refuses %s, the only leader, with epoch %d after %s"
              .formatted(leaders.get(0), component.epoch, resource));
    }
  }

  /** Who reaches whom; empty if that isn't the same seen from everywhere. */
  private List<Component> connected() {
    List<SimNode> running = sim.running();
    Set<BitSet> parts =
        new LinkedHashSet<>(sim.network.reached(running.stream().map(SimNode::name).toList()));
    return parts.stream().mapToInt(BitSet::cardinality).sum() == running.size()
        ? parts.stream()
            .map(part -> component(part.stream().mapToObj(running::get).toList()))
            .toList()
        : List.of();
  }

  private static Component component(List<SimNode> nodes) {
    return new Component(
        nodes, nodes.stream().mapToLong(node -> node.leadership().epoch()).max().orElse(0));
  }
}
