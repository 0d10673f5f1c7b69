package io.ringdaemon.pool;

import io.ringdaemon.pool.internal.placement.Moves;
import io.ringdaemon.proto.PoolEventRecord.Kind;
import io.ringdaemon.proto.PoolRequest;
import io.ringdaemon.proto.PoolResult;
import io.ringdaemon.proto.PoolSettings;
import io.ringdaemon.proto.PoolWorker;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * All that differs between a pool ({@link PoolPolicy}) and an election ({@link ElectionPolicy}).
 * Leases, epochs and storage are the same for both. Pure.
 */
interface Policy {
  /**
   * A draft, at the moment when its items are assigned.
   *
   * @param changed whether the list or the settings have changed since the last complete plan
   */
  record Standing(
      Room room,
      ItemList listed,
      PoolSettings settings,
      boolean changed,
      Collection<PoolWorker> workers,
      Map<String, Grant> grants,
      Map<String, String> nextWorkers,
      Setbacks setbacks) {}

  /** Whether this request creates its entry, if that doesn't exist. */
  boolean creates(PoolRequest request);

  /** What a worker is told while the entry is missing or closing; empty if it may join anyway. */
  Optional<PoolResult> refusalWhileMissing(String name);

  /** The items of an entry that a worker has created by joining. */
  Items firstItems();

  /** Why there is no room for another worker; empty if there is. */
  Optional<PoolResult> admit(
      Room room, Items items, Collection<PoolWorker> workers, PoolWorker asking);

  /** A worker has released an item without being told to. Returns the worker as it is then. */
  PoolWorker onReleasedByItself(PoolWorker worker, long version);

  /** An item that had failed on this idle worker runs well on another. Returns the same. */
  PoolWorker onRecoveredElsewhere(PoolWorker worker, long version);

  /** A worker has died at the date {@code died}, while it held these items. */
  void onCrash(
      Setbacks setbacks, String worker, Map<String, Grant> held, long died, boolean hostMayBeCause);

  /** Whether it notices {@link HostCrashes}. */
  boolean watchesHosts();

  Moves plan(Standing standing);

  /**
   * Whether an entry that has had no worker for so many milliseconds is removed, unless it is down.
   */
  boolean isAbandoned(long millis);

  /**
   * Whether the crash of a worker leaves an entry with these workers {@linkplain Pool#isDown down}.
   */
  boolean isDownAfterCrash(Collection<PoolWorker> workers);

  /** Why an entry with these workers can't be removed; empty if it can. */
  Optional<PoolResult> refusalOfRemoval(String name, Collection<PoolWorker> workers);

  /** Whether an answer may leave out the items if the worker has them already. */
  boolean omitsKnownItems();

  /** The kinds of events that its timeline keeps. */
  Set<Kind> eventKinds();

  /** What a daemon remembers of the leases that it passes on; empty if it needs nothing. */
  Optional<LocalLeads> newLocalLeads();
}
