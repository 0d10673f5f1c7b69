package io.ringdaemon.member;

import io.ringdaemon.collect.BoundedMap;
import io.ringdaemon.election.Leadership.Leader;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.ring.Health;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.InstanceChange;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * The last 50 events of a ring, derived from the differences between two views. Confined to the
 * loop; {@link #events} may be read from anywhere.
 */
final class Journal {
  private static final int MAX_EVENTS = 50;

  private final Consumer<Event> log;
  private final Deque<Event> newestFirst = new ArrayDeque<>();
  private final Map<Long, String> leaders = BoundedMap.lru(MAX_EVENTS); // by epoch
  private volatile List<Event> events = List.of();

  /** {@code log} receives each event once. */
  Journal(Consumer<Event> log) {
    this.log = log;
  }

  List<Event> events() {
    return events;
  }

  void add(Event event) {
    newestFirst.addFirst(event);
    if (newestFirst.size() > MAX_EVENTS) {
      newestFirst.removeLast();
    }
    events = List.copyOf(newestFirst);
    log.accept(event);
  }

  /** Adds an event for each difference. Returns whether any instance's health changed. */
  boolean add(List<InstanceChange> changes, Instant now) {
    boolean changed = false;
    for (InstanceChange change : changes) {
      Instance old = change.before().orElse(null);
      Instance instance = change.after().orElse(null);
      if (old != null && instance != null) {
        changed |= compare(old, instance, now);
      } else if (instance != null) {
        add(new Event(now, "joined", instance.id(), "joined"));
      } else if (old != null) {
        add(removal(old, now));
      }
    }
    return changed;
  }

  /**
   * The ring doesn't say who has removed an instance. One that was up has most often done so
   * itself: it withdraws to register again, or its LEAVING never arrived here.
   */
  private static Event removal(Instance old, Instant now) {
    if (old.state() == InstanceState.LEAVING) {
      return new Event(now, "left", old.id(), "left the ring");
    }
    return old.health().healthy()
        ? new Event(now, "left", old.id(), "is no longer in the ring")
        : new Event(now, "forgotten", old.id(), "was removed");
  }

  private boolean compare(Instance before, Instance after, Instant now) {
    if (!before.incarnation().equals(after.incarnation())) {
      add(new Event(now, "joined", after.id(), "is a new process on " + after.host()));
    }
    if (before.state() != after.state()) {
      add(
          new Event(
              now,
              "state",
              after.id(),
              "is now " + after.desc().stateName().toLowerCase(Locale.ROOT)));
    }
    if (before.health().healthy() != after.health().healthy()
        || !before.health().reason().equals(after.health().reason())) {
      add(new Event(now, "health", after.id(), describe(after.health())));
      return true;
    }
    return false;
  }

  private static String describe(Health health) {
    if (health.restarting()) {
      return "keeps its keys while its daemon is restarting";
    }
    if (health.drained()) {
      return "is " + health.detail();
    }
    return health.well() ? "is healthy again" : "is " + health.status() + ": " + health.detail();
  }

  /** Under load a node can lose sight of the leader again and again. That is no new election. */
  void leader(Optional<Leader> before, Optional<Leader> after, Instant now) {
    if (before.equals(after)) {
      return;
    }
    if (after.isEmpty()) {
      add(new Event(now, "leader", "", "There is no leader"));
      return;
    }
    Leader leader = after.get();
    boolean known = leader.instanceId().equals(leaders.put(leader.epoch(), leader.instanceId()));
    String what = known ? "is still the leader" : "became the leader";
    add(new Event(now, "leader", leader.instanceId(), what + " (epoch " + leader.epoch() + ")"));
  }
}
