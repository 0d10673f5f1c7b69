package io.ringdaemon.gossip.sim;

import io.ringdaemon.model.InstanceDesc;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Who was away when, and who was removed when and on purpose: what the checker needs to tell a
 * removal or return that must be from one that must not.
 */
final class Absences {
  private final Simulation sim;
  private final Map<String, Long> since = new HashMap<>();
  private final Set<String> longAway = new HashSet<>();
  private final Set<String> removed = new HashSet<>();
  private final Map<InstanceDesc, Long> madeAt = new HashMap<>(); // by tombstone

  Absences(Simulation sim) {
    this.sim = sim;
  }

  /** Killed, frozen, or out of the ring by its own will. */
  void away(String name) {
    note(name);
    since.putIfAbsent(name, sim.time().nanoTime());
  }

  void back(String name) {
    note(name);
    since.remove(name);
  }

  private void note(String name) {
    if (awayForLong(name)) {
      longAway.add(name);
    }
  }

  private boolean awayForLong(String name) {
    Long began = since.get(name);
    return began != null && sim.time().nanoTime() - began >= patience().toNanos();
  }

  /** After this the leader may take an instance out. */
  private Duration patience() {
    return sim.config().autoForget().after().minusSeconds(10);
  }

  /** Somebody asked for it to be forgotten, or it was told to leave. */
  void removedOnPurpose(String id) {
    removed.add(id);
  }

  /** Whether a tombstone for it has an explanation. */
  boolean mayBeRemoved(String id) {
    return removed.contains(id)
        || longAway.contains(id)
        || awayForLong(id)
        || sim.network.longestCut().compareTo(patience()) >= 0;
  }

  /** A node holds this tombstone; the first to do so made it. */
  void holds(InstanceDesc tombstone) {
    madeAt.putIfAbsent(tombstone, sim.time().nanoTime());
  }

  /**
   * Whether the instance lived after that removal. Only then may it be back: its clock and the
   * dates of its entries are no excuse.
   */
  boolean livedAfter(InstanceDesc tombstone) {
    Long away = since.get(tombstone.id());
    return away == null ? sim.knows(tombstone.id()) : away > madeAt.get(tombstone);
  }
}
