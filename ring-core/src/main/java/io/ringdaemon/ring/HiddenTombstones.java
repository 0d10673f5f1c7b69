package io.ringdaemon.ring;

import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.model.RingDesc;
import io.ringdaemon.node.Liveness;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Keeps running instances in the view when the other side of a split has forgotten them.
 *
 * <p>A tombstone names a node if its writer took that node for dead. If the instance's process is
 * alive here, the writer was cut off from it. That process will rewrite its entry as soon as it
 * gets the tombstone, so the view keeps the last entry meanwhile. Other tombstones count at once.
 *
 * <p>Pure: time is passed in. <b>Bounds:</b> one entry for each instance, for {@link #MAX_TIME}.
 */
final class HiddenTombstones {
  static final Duration MAX_TIME = Duration.ofSeconds(5);

  private record Kept(InstanceDesc entry, long until) {}

  private final Liveness liveness;
  private final Map<String, Kept> kept = new HashMap<>(); // by instance ID

  HiddenTombstones(Liveness liveness) {
    this.liveness = liveness;
  }

  /** The ring's value has changed. Returns whether it has new tombstones to hide. */
  boolean onChange(RingDesc before, RingDesc value, long nanoTime) {
    List<InstanceDesc> changed =
        value
            .replacedSince(before)
            .map(places -> Arrays.stream(places).mapToObj(value.entries()::get).toList())
            .orElseGet(value::entries);
    List<InstanceDesc> running =
        changed.stream()
            .filter(entry -> entry.isTombstone() && entry.origin().known())
            .flatMap(tombstone -> before.instance(tombstone.id()).stream())
            .filter(this::isRunning)
            .toList();
    running.forEach(entry -> kept.put(entry.id(), new Kept(entry, nanoTime + MAX_TIME.toNanos())));
    return !running.isEmpty();
  }

  private boolean isRunning(InstanceDesc entry) {
    return liveness.replacesHeartbeats()
        && entry.state() != InstanceState.LEAVING
        && liveness.of(entry.origin().node()).state() == Liveness.State.ALIVE;
  }

  /** {@code value} with the last entries in place of the tombstones that are still hidden. */
  RingDesc shown(RingDesc value, long nanoTime) {
    kept.values()
        .removeIf(it ->
            nanoTime - it.until >= 0
                || value.entry(it.entry.id()).filter(InstanceDesc::isTombstone).isEmpty());
    RingDesc shown = value;
    for (Kept it : kept.values()) {
      shown = shown.with(it.entry);
    }
    return shown;
  }
}
