package io.ringdaemon.member;

import io.ringdaemon.node.Liveness;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Ring;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Measures how long each instance has been unhealthy, as seen by this node. Uses elapsed time,
 * because a wall clock may jump. For instances of other programs, whose heartbeats have to reach
 * this node, the time starts again whenever the view may be out of date. Pure, confined to the
 * loop. <b>Bounds:</b> an entry per instance of the ring.
 */
final class UnhealthyTimes {
  /** Calls are never this far apart, unless the process was stopped. */
  private static final long MAX_PAUSE = Duration.ofSeconds(30).toNanos();

  /** An instance that recovered and failed again has another {@code since}. */
  private record Seen(Instant since, long nanos) {}

  private final Map<String, Seen> seen = new HashMap<>();
  private long updated;
  private @Nullable Ring seenRing;
  private boolean othersUnhealthy; // instances of other programs

  /** Must be called every few seconds. */
  @SuppressWarnings("ReferenceEquality") // another ring whenever it changed
  void update(Ring ring, Liveness liveness, long nanos) {
    boolean paused = nanos - updated >= MAX_PAUSE;
    updated = nanos;
    if (ring == seenRing && !othersUnhealthy) {
      return;
    }
    seenRing = ring;
    List<Instance> unhealthy =
        ring.instances().stream().filter(instance -> !instance.health().healthy()).toList();
    othersUnhealthy = !unhealthy.stream().allMatch(instance -> instance.desc().ofRingDaemon());
    boolean othersAreHeard =
        !othersUnhealthy || (!paused && liveness.reachesMost() && ring.hearsOtherPrograms());
    Map<String, Seen> previous = Map.copyOf(seen);
    seen.clear();
    for (Instance instance : unhealthy) {
      Instant since = instance.health().since();
      Seen known = previous.get(instance.id());
      seen.put(
          instance.id(),
          known != null
                  && known.since.equals(since)
                  && (othersAreHeard || instance.desc().ofRingDaemon())
              ? known
              : new Seen(since, nanos - missedByPeers(instance, liveness, ring).toNanos()));
    }
  }

  /**
   * For how long its node had been gone when this node first saw that. Only running daemons pass
   * that time on, so it survives their restarts in turn, but not a restart of all.
   */
  private static Duration missedByPeers(Instance instance, Liveness liveness, Ring ring) {
    Liveness.Report node = liveness.of(instance.desc().origin().node());
    if (node.state() != Liveness.State.DEAD && node.state() != Liveness.State.LEFT) {
      return Duration.ZERO;
    }
    Instant since = Collections.max(List.of(node.since(), instance.health().since()));
    return since.isBefore(ring.asOf()) ? Duration.between(since, ring.asOf()) : Duration.ZERO;
  }

  /** Zero for an instance that is healthy. */
  Duration of(String id, long nanos) {
    Seen known = seen.get(id);
    return known == null ? Duration.ZERO : Duration.ofNanos(nanos - known.nanos);
  }
}
