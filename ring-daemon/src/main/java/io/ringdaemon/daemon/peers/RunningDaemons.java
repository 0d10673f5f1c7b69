package io.ringdaemon.daemon.peers;

import io.ringdaemon.daemon.peers.RunningDaemon.Fitness;
import io.ringdaemon.internal.MeshState;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.node.Liveness;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.ring.Instance;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Compares the daemons that a ring in the store shows with those that gossip reaches. A daemon that
 * gossip doesn't reach has either crashed or is out of reach. Only in the second case does it go on
 * writing its entry.
 *
 * <p>Pure: time is passed in. <b>Bounds:</b> one entry for each instance of the ring.
 */
final class RunningDaemons {
  /** The last write of a daemon that has crashed can arrive this long after gossip has lost it. */
  static final Duration LATE_WRITE = Duration.ofSeconds(3);

  /** How long gossip gets to find a daemon that has shown that it runs. */
  static final Duration PATIENCE = Duration.ofSeconds(20);

  /**
   * @param lostAt since when gossip doesn't reach it
   * @param provenAt when it first wrote its entry after that
   */
  private record Seen(
      RunningDaemon daemon, InstanceDesc entry, OptionalLong lostAt, OptionalLong provenAt) {}

  private final String self;
  private final Function<NodeLife, Liveness.State> mesh;
  private Map<String, Seen> byInstance = Map.of();

  /** {@code self}: the name of this node. */
  RunningDaemons(String self, Function<NodeLife, Liveness.State> mesh) {
    this.self = self;
    this.mesh = mesh;
  }

  /**
   * Returns the daemons that run now.
   *
   * @param nodeOf finds the daemon of an instance whose entry doesn't name it
   */
  List<RunningDaemon> update(
      Collection<Instance> instances, Function<String, Optional<NodeLife>> nodeOf, long now) {
    Map<String, Seen> next = new LinkedHashMap<>();
    for (Instance instance : instances) {
      Seen before = byInstance.get(instance.id());
      Optional.of(instance)
          .filter(RunningDaemons::runs)
          .flatMap(it -> daemon(it, before, nodeOf, now))
          .filter(it -> !it.node().name().equals(self) && it.inMesh() != Liveness.State.LEFT)
          .ifPresent(it -> next.put(instance.id(), seen(it, instance.desc(), before, now)));
    }
    byInstance = next;
    return next.values().stream().map(Seen::daemon).toList();
  }

  private static boolean runs(Instance instance) {
    return !instance.health().down()
        && instance.state() != InstanceState.LEAVING
        && instance.desc().origin().restart().isEmpty();
  }

  /**
   * Mimir, Loki and Tempo drop the node from each entry when they write the ring, and their older
   * releases the versions too. What was known before then counts until the daemon's next heartbeat.
   */
  private Optional<RunningDaemon> daemon(
      Instance instance,
      @Nullable Seen before,
      Function<String, Optional<NodeLife>> nodeOf,
      long now) {
    InstanceDesc entry = instance.desc();
    if (entry.ofRingDaemon() && !MeshState.gossips(entry.versions())) {
      return Optional.empty();
    }
    Optional<RunningDaemon> known = Optional.ofNullable(before).map(Seen::daemon);
    long state =
        entry.ofRingDaemon()
            ? MeshState.of(entry.versions())
            : known.map(RunningDaemon::state).orElse(MeshState.CONNECTED);
    Fitness fitness =
        entry.ofRingDaemon()
            ? Fitness.of(instance)
            : known.map(RunningDaemon::fitness).orElse(Fitness.NONE);
    OptionalLong wroteAt =
        before == null
            ? OptionalLong.empty()
            : entry.isOwnWriteAfter(before.entry) ? OptionalLong.of(now) : before.daemon.wroteAt();
    return Optional.of(entry.origin().node())
        .filter(NodeLife::known)
        .or(() -> known.map(RunningDaemon::node).filter(node -> node.life() > 0))
        .or(() -> nodeOf.apply(instance.id()))
        .map(node -> new RunningDaemon(node, state, fitness, mesh.apply(node), wroteAt));
  }

  private static Seen seen(
      RunningDaemon daemon, InstanceDesc entry, @Nullable Seen before, long now) {
    OptionalLong none = OptionalLong.empty();
    if (daemon.reached()) {
      return new Seen(daemon, entry, none, none);
    }
    if (before == null || before.lostAt.isEmpty() || !before.daemon.node().equals(daemon.node())) {
      return new Seen(daemon, entry, OptionalLong.of(now), none);
    }
    boolean proves =
        before.provenAt.isEmpty()
            && daemon.wroteSince(before.lostAt.getAsLong() + LATE_WRITE.toNanos());
    return new Seen(daemon, entry, before.lostAt, proves ? daemon.wroteAt() : before.provenAt);
  }

  /** The names of those that certainly run, although gossip hasn't reached them for a while. */
  List<String> outOfReach(long now) {
    return byInstance.values().stream()
        .filter(it -> it.provenAt.isPresent())
        .filter(it -> now - it.provenAt.getAsLong() >= PATIENCE.toNanos())
        .map(it -> it.daemon.node().name())
        .toList();
  }
}
