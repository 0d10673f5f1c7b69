package io.ringdaemon.pool;

import io.ringdaemon.kv.Hashes;
import io.ringdaemon.pool.internal.ItemColumns;
import io.ringdaemon.pool.internal.Settings;
import io.ringdaemon.pool.internal.WorkerState;
import io.ringdaemon.pool.internal.placement.Demand;
import io.ringdaemon.pool.internal.placement.Moves;
import io.ringdaemon.pool.internal.placement.Planner;
import io.ringdaemon.pool.internal.placement.Taker;
import io.ringdaemon.proto.PoolEventRecord.Kind;
import io.ringdaemon.proto.PoolRequest;
import io.ringdaemon.proto.PoolResult;
import io.ringdaemon.proto.PoolSettings;
import io.ringdaemon.proto.PoolWorker;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * A pool has a list that somebody has given, and spreads it with {@link Planner}. It looks for the
 * causes of failures and crashes among its items and its workers.
 */
final class PoolPolicy implements Policy {
  private static final long FIRST_PAUSE = Duration.ofMinutes(1).toMillis();
  private static final long MAX_PAUSE = Duration.ofHours(1).toMillis();

  @Override
  public boolean creates(PoolRequest request) {
    return request.hasEdit();
  }

  @Override
  public Optional<PoolResult> refusalWhileMissing(String name) {
    return Optional.of(Decisions.noPool(name));
  }

  @Override
  public Items firstItems() {
    throw new IllegalStateException("only a list creates a pool");
  }

  @Override
  public Optional<PoolResult> admit(
      Room room, Items items, Collection<PoolWorker> workers, PoolWorker asking) {
    return room.forWorker(items, workers, asking);
  }

  /** The item may be the cause, so the worker isn't blamed yet. */
  @Override
  public PoolWorker onReleasedByItself(PoolWorker worker, long version) {
    return worker;
  }

  /** So the worker was the cause. It is the last choice, for a time that doubles. */
  @Override
  public PoolWorker onRecoveredElsewhere(PoolWorker worker, long version) {
    long pause = Math.clamp(2 * worker.getPause(), FIRST_PAUSE, MAX_PAUSE);
    return worker.getPaused() != 0
        ? worker
        : worker.toBuilder().setPaused(version).setPause(pause).build();
  }

  @Override
  public void onCrash(
      Setbacks setbacks,
      String worker,
      Map<String, Grant> held,
      long died,
      boolean hostMayBeCause) {
    setbacks.onCrash(worker, held, died, hostMayBeCause);
  }

  /**
   * While items are failing, the others are only levelled when one recovers, or when the workers,
   * the list or the settings change.
   */
  @Override
  public Moves plan(Standing now) {
    if (now.settings().getPaused()) {
      return new Moves(Map.of(), List.copyOf(now.grants().keySet()));
    }
    boolean levels =
        now.setbacks().failing().isEmpty()
            || now.changed()
            || !now.setbacks().failing().containsAll(now.room().before().failing())
            || !takers(now.workers()).equals(takers(now.room().before().workers()));
    List<Taker> workers =
        inOrderOfChoice(now.room(), now.workers()).stream()
            .filter(Pool::isResponsive)
            .map(it -> taker(now.settings(), it))
            .toList();
    Moves moves =
        Planner.plan(
            new Planner.Input(
                demands(now), workers, levels, Settings.affectPlacement(now.settings())));
    now.grants().keySet().stream()
        .filter(item -> !now.listed().contains(item))
        .forEach(moves.recalls()::add);
    return moves;
  }

  private static Taker taker(PoolSettings settings, PoolWorker worker) {
    boolean lastChoice = WorkerState.of(worker) == WorkerState.PAUSED;
    return new Taker(
        worker.getId(),
        Pool.capacity(worker),
        Settings.size(settings, worker),
        worker.getZone(),
        worker.getWaiting(),
        lastChoice);
  }

  /** Without the items that sit out a pause. */
  private static List<Demand> demands(Standing now) {
    ItemColumns columns = now.listed().columns(now.settings());
    Set<String> failing = now.setbacks().failing();
    List<Demand> demands = new ArrayList<>();
    for (int i = 0; i < now.listed().names().size(); i++) {
      String item = now.listed().names().get(i);
      History history = now.setbacks().of(item);
      Optional<Grant> grant = Optional.ofNullable(now.grants().get(item));
      if (grant.isPresent() || history.pausedAt() == 0) {
        demands.add(
            new Demand(
                item,
                columns.weightAt(i),
                columns.zoneAt(i),
                history.suspicion(),
                grant.map(it -> new Demand.Held(it.worker(), it.epoch(), it.recalled())),
                now.nextWorkers().getOrDefault(item, ""),
                failing.contains(item)
                    ? Optional.of(
                        new Demand.Failure(
                            history.failedOn(), history.streak(), history.restarts()))
                    : Optional.empty()));
      }
    }
    return demands;
  }

  /** What decides about the share of each worker. */
  private static Map<String, List<Object>> takers(Collection<PoolWorker> all) {
    return all.stream()
        .filter(Pool::isResponsive)
        .collect(
            Collectors.toMap(
                PoolWorker::getId,
                it ->
                    List.of(
                        it.getIncarnation(),
                        Pool.capacity(it),
                        it.getPaused(),
                        it.getWaiting(),
                        it.getZone())));
  }

  /**
   * Pools with fewer items than workers leave some workers idle. So that they don't all choose the
   * same, those come first that have the fewest items of such pools, by their ID and then by their
   * host.
   */
  private static List<PoolWorker> inOrderOfChoice(Room room, Collection<PoolWorker> workers) {
    String name = room.before().name();
    Map<String, Integer> byId = new HashMap<>();
    Map<String, Integer> byHost = new HashMap<>();
    for (Pool other : room.others()) {
      if (other.record().getListed() < other.workers().size()) {
        for (PoolWorker worker : other.workers()) {
          byId.merge(worker.getId(), other.grantsOf(worker.getId()).size(), Integer::sum);
          byHost.merge(worker.getNode(), other.grantsOf(worker.getId()).size(), Integer::sum);
        }
      }
    }
    return workers.stream()
        .sorted(
            Comparator.comparingInt((PoolWorker it) -> byId.getOrDefault(it.getId(), 0))
                .thenComparingInt(it -> byHost.getOrDefault(it.getNode(), 0))
                .thenComparingInt(it -> Hashes.scattered(name + "/" + it.getId())))
        .toList();
  }

  @Override
  public boolean isAbandoned(long millis) {
    return false;
  }

  /** Its unassigned items show that already. */
  @Override
  public boolean isDownAfterCrash(Collection<PoolWorker> workers) {
    return false;
  }

  @Override
  public Optional<PoolResult> refusalOfRemoval(String name, Collection<PoolWorker> workers) {
    return Optional.empty();
  }

  @Override
  public boolean watchesHosts() {
    return true;
  }

  @Override
  public boolean omitsKnownItems() {
    return true;
  }

  @Override
  public Set<Kind> eventKinds() {
    return Set.of(Kind.LIST, Kind.JOINED, Kind.RELEASED);
  }

  @Override
  public Optional<LocalLeads> newLocalLeads() {
    return Optional.empty();
  }
}
