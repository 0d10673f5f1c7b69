package io.ringdaemon.member;

import io.ringdaemon.internal.MeshState;
import io.ringdaemon.lifecycle.internal.SharedHeartbeats;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.RingDesc;
import io.ringdaemon.node.Liveness;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;

/**
 * Decides who writes heartbeats in a ring with {@code health_from_mesh}. Each write has the whole
 * ring, so there must be few.
 *
 * <ul>
 *   <li>The leader writes in each period, and renews the timestamps of all daemons that gossip sees
 *       alive.
 *   <li>A daemon whose timestamp is overdue does the same. So if nobody leads, the first such write
 *       spares all others theirs.
 *   <li>A daemon writes only its own heartbeat while it misses the leader or most others, after a
 *       failed write, and beside a daemon without the option. That shows the others that it reaches
 *       the store. In a large ring only a sample does so.
 *   <li>Beside an instance of another program, each daemon writes its own in each period.
 * </ul>
 *
 * <p><b>Threading:</b> confined to the loop.
 */
final class Renewals implements SharedHeartbeats, Liveness {
  /** Heartbeats in a period, on average, if all daemons of a larger ring have a reason for one. */
  private static final int SAMPLE = 10;

  private final World world;
  private final RingMember member;
  private final MeshHealth health;
  private final long overdueAfter;
  private long ownTimestamp;
  private long renewedAt; // when that timestamp arrived

  Renewals(World world, RingMember member, MeshHealth health, Duration period) {
    this.world = world;
    this.member = member;
    this.health = health;
    // The daemon's next turn is up to a period away, and must come well before the timeout.
    long slack = period.toNanos() * 3 / 2;
    this.overdueAfter =
        Math.min(slack, member.config().options().heartbeatTimeout().toNanos() - slack);
    this.renewedAt = world.nanoTime();
  }

  /** As in any ring in a store: who may register doesn't depend on gossip. */
  @Override
  public Report of(NodeLife node) {
    return Report.UNKNOWN;
  }

  void onRing(Ring stored) {
    long timestamp =
        stored.instance(member.config().selfId()).map(own -> own.desc().timestamp()).orElse(0L);
    if (timestamp > ownTimestamp) {
      renewedAt = world.nanoTime();
    }
    ownTimestamp = timestamp;
  }

  @Override
  public Plan plan(boolean lastWriteFailed) {
    boolean inSample =
        world.chance().nextDouble() * member.storedRing().instances().size() < SAMPLE;
    return ring -> {
      if (running().anyMatch(entry -> !entry.ofRingDaemon())) {
        return Optional.of(ring);
      }
      if ((health.isInUse() && member.decides()) || world.nanoTime() - renewedAt > overdueAfter) {
        return Optional.of(withOthersRenewed(ring));
      }
      boolean hasReason =
          lastWriteFailed || !health.isInUse() || !reachesLeader() || !reachesMost(ring);
      return Optional.of(ring).filter(any -> hasReason && inSample);
    };
  }

  private Stream<InstanceDesc> running() {
    return member.storedRing().instances().stream()
        .filter(one -> !one.health().down())
        .map(Instance::desc);
  }

  private boolean reachesLeader() {
    return member
        .decider()
        .flatMap(it -> it.leaderAt(world.nanoTime()))
        .flatMap(leader -> member.storedRing().instance(leader.instanceId()))
        .filter(leader -> isAlive(leader.desc()))
        .isPresent();
  }

  private boolean reachesMost(RingDesc ring) {
    return ring.instance(member.config().selfId())
        .filter(own -> MeshState.of(own.versions()) == MeshState.CONNECTED)
        .isPresent();
  }

  private boolean isAlive(InstanceDesc entry) {
    return health.mesh().of(entry.origin().node()).state() == Liveness.State.ALIVE;
  }

  /**
   * Each timestamp is by the clock of its own node, so that a wrong clock here doesn't make all
   * others look wrong.
   */
  private RingDesc withOthersRenewed(RingDesc ring) {
    List<InstanceDesc> entries =
        running().flatMap(it -> ring.instance(it.id()).stream()).filter(this::mayRenew).toList();
    long[] known =
        entries.stream().flatMapToLong(entry -> secondsAhead(entry).stream()).sorted().toArray();
    long usual = known.length == 0 ? 0 : known[known.length / 2];
    RingDesc renewed = ring;
    for (InstanceDesc entry : entries) {
      Instant itsTime = world.now().plusSeconds(secondsAhead(entry).orElse(usual));
      renewed =
          renewed.with(
              entry.withTimestamp(ring.timestampFor(entry.id(), itsTime), entry.sequence()));
    }
    return renewed;
  }

  private OptionalLong secondsAhead(InstanceDesc entry) {
    return health.mesh().timeAhead(entry.origin().node().name());
  }

  /**
   * The timestamp of an announced restart says when its grace began. A daemon that has failed to
   * take the store's lock may reach only the mesh, so it must write for itself.
   */
  private boolean mayRenew(InstanceDesc entry) {
    return !entry.id().equals(member.config().selfId())
        && MeshHealth.hasOption(entry)
        && isAlive(entry)
        && entry.origin().restart().isEmpty()
        && member.election().filter(it -> it.skips(entry.id())).isEmpty();
  }
}
