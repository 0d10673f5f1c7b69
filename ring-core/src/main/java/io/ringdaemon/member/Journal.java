package io.ringdaemon.member;

import io.ringdaemon.collect.BoundedMap;
import io.ringdaemon.election.Leadership.Leader;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.ring.Health;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.InstanceChange;
import io.ringdaemon.ring.Operation;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.ring.ServedShares;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Derives the events of a ring from the differences between two views, and adds them to its {@link
 * History}. What this node only <i>finds</i>, because it happened before the node looked, is no
 * event. It leaves a gap in the history instead, which peers can fill.
 *
 * <p><b>Threading:</b> confined to the loop; {@link #events} may be read from anywhere.
 */
final class Journal {
  private static final int MAX_LEADERS = 50;

  /** Entries are dated in whole seconds, and the first one of a ring takes a moment to arrive. */
  private static final Duration JUST_BEFORE = Duration.ofSeconds(2);

  /** The leader of instances that were found is known within this time. */
  private static final Duration LEADER_FOUND = Duration.ofSeconds(10);

  /** The kinds of events that say whether an instance is in the ring, and whether it is up. */
  private static final Set<String> OF_PRESENCE = Set.of("joined", "health", "left", "forgotten");

  private final Instant start;
  private final Consumer<Event> log;
  private final History history = new History();
  private final Map<Long, String> leaders = BoundedMap.lru(MAX_LEADERS); // by epoch
  private boolean watches; // the view is complete, so its changes are real
  private long foundEpoch; // leaders up to this epoch were elected before this node watched
  private Instant foundAt = Instant.MIN; // when this node last found something while it watched

  /** {@code log} receives once each event that this node sees itself. */
  Journal(Instant start, Consumer<Event> log) {
    this.start = start;
    this.log = log;
  }

  History history() {
    return history;
  }

  List<Event> events() {
    return history.events();
  }

  /** Must be called once this node knows the ring, with the highest epoch that it knows. */
  void watch(Instant now, long epoch) {
    watches = true;
    foundEpoch = epoch;
    history.watch(start, now);
  }

  /** Whether an entry with this date, in Unix seconds, was written before this node looked. */
  boolean isOld(long seconds) {
    return seconds < start.minus(JUST_BEFORE).getEpochSecond();
  }

  /** Notes that something happened unseen. */
  void found(Instant now) {
    if (watches) {
      foundAt = now;
      history.watch(start, now);
    }
  }

  void add(Event event) {
    history.add(event);
    log.accept(event);
  }

  /** While the ring is still arriving, a change of the view may be no change of the ring. */
  private void addIfWatching(Event event) {
    if (watches) {
      add(event);
    } else {
      log.accept(event);
    }
  }

  /** Adds the events of the changes between two views. Returns whether any health changed. */
  boolean add(List<InstanceChange> changes, Ring before, Ring after) {
    Instant now = after.asOf();
    boolean healthChanged = false;
    boolean hasFound = false;
    for (InstanceChange change : changes) {
      Instance old = change.before().orElse(null);
      Instance instance = change.after().orElse(null);
      if (old != null && instance != null) {
        healthChanged |= healthDiffers(old, instance);
        if (!(hasTimedOut(instance) && healthDiffers(old, instance) && isKnownAsDown(old))) {
          compare(old, instance, moved(change, before, after), now).forEach(this::addIfWatching);
        }
      } else if (instance != null && isFound(instance)) {
        hasFound = true;
      } else if (instance != null) {
        add(
            new Event(now, "joined", instance.id(), "joined")
                .withCause(Event.Cause.NEW_INSTANCE)
                .withMoved(moved(change, before, after)));
      } else if (old != null) {
        boolean wasUp = old.health().healthy() && !isKnownAsDown(old);
        addIfWatching(removal(old, wasUp, now).withMoved(wasUp ? moved(change, before, after) : 0));
      }
    }
    if (hasFound) {
      found(now);
    }
    return healthChanged;
  }

  /** An instance that returns after it was removed can keep the date of its registration. */
  private boolean isFound(Instance instance) {
    long registered = instance.desc().registered();
    return isOld(registered == 0 ? instance.desc().timestamp() : registered)
        && !(watches
            && lastPresence(instance)
                .filter(it -> !it.at().isBefore(start))
                .filter(it -> it.kind().equals("left") || it.kind().equals("forgotten"))
                .isPresent());
  }

  private static boolean hasTimedOut(Instance instance) {
    return instance.health().reason().equals(Optional.of(Health.Reason.HEARTBEAT));
  }

  /**
   * Whether the instance went down before this node's start, and has written nothing since. A node
   * that has never met its host takes it for healthy at first.
   */
  private boolean isKnownAsDown(Instance instance) {
    return lastPresence(instance)
        .filter(it -> it.mark() == Event.Mark.DOWN)
        .filter(it -> instance.desc().timestamp() <= it.at().getEpochSecond())
        .isPresent();
  }

  /** The last change of the instance that a view has shown. */
  private Optional<Event> lastPresence(Instance instance) {
    return events().stream()
        .filter(it -> it.mark() != Event.Mark.REQUESTED)
        .filter(it -> it.instance().equals(instance.id()) && OF_PRESENCE.contains(it.kind()))
        .findFirst();
  }

  /** The share of all keys that the instance has gained or lost. */
  private double moved(InstanceChange change, Ring before, Ring after) {
    Optional<Instance> old = change.before().filter(it -> it.serves(Operation.LIVE));
    Optional<Instance> next = change.after().filter(it -> it.serves(Operation.LIVE));
    if (!watches || old.map(Instance::owned).equals(next.map(Instance::owned))) {
      return 0;
    }
    return Math.abs(
        next.map(it -> ServedShares.of(after, it)).orElse(0.0)
            - old.map(it -> ServedShares.of(before, it)).orElse(0.0));
  }

  /**
   * The ring doesn't say who has removed an instance. One that was up has most often done so
   * itself: it withdraws to register again, or its LEAVING never arrived here.
   */
  private static Event removal(Instance old, boolean wasUp, Instant now) {
    if (old.state() == InstanceState.LEAVING) {
      return new Event(now, "left", old.id(), "left the ring");
    }
    return wasUp
        ? new Event(now, "left", old.id(), "is no longer in the ring")
        : new Event(now, "forgotten", old.id(), "was removed");
  }

  /** Of several events, the last has the keys that moved. */
  private static List<Event> compare(Instance before, Instance after, double moved, Instant now) {
    List<Event> events = new ArrayList<>(0);
    if (!before.incarnation().equals(after.incarnation())) {
      events.add(new Event(now, "joined", after.id(), "is a new process on " + after.host()));
    }
    if (before.state() != after.state()) {
      String state = after.desc().stateName().toLowerCase(Locale.ROOT);
      events.add(new Event(now, "state", after.id(), "is now " + state));
    }
    if (healthDiffers(before, after)) {
      Event.Mark mark = after.health().down() ? Event.Mark.DOWN : Event.Mark.NONE;
      events.add(new Event(now, "health", after.id(), describe(after.health()), 0, mark));
    }
    if (moved > 0) {
      Event last =
          events.isEmpty()
              ? new Event(now, "state", after.id(), "has other tokens")
              : events.removeLast();
      events.add(last.withMoved(moved));
    }
    return events;
  }

  private static boolean healthDiffers(Instance before, Instance after) {
    return before.health().healthy() != after.health().healthy()
        || !before.health().reason().equals(after.health().reason());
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
      addIfWatching(new Event(now, "leader", "", "There is no leader"));
      return;
    }
    Leader leader = after.get();
    boolean known = leader.instanceId().equals(leaders.put(leader.epoch(), leader.instanceId()));
    String what = known ? "is still the leader" : "became the leader";
    var event =
        new Event(now, "leader", leader.instanceId(), what + " (epoch " + leader.epoch() + ")")
            .withCause(known ? Event.Cause.OTHER : Event.Cause.NEW_LEADER);
    if (watches
        && !known
        && (leader.epoch() <= foundEpoch || now.isBefore(foundAt.plus(LEADER_FOUND)))) {
      log.accept(event);
      history.watch(start, now);
    } else {
      addIfWatching(event);
    }
  }
}
