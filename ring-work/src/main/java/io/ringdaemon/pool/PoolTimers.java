package io.ringdaemon.pool;

import io.ringdaemon.collect.BoundedMap;
import io.ringdaemon.lease.Lease;
import io.ringdaemon.lease.LeaseTimers;
import io.ringdaemon.lease.internal.InheritedLeases;
import io.ringdaemon.pool.internal.WorkerState;
import io.ringdaemon.proto.PoolHost;
import io.ringdaemon.proto.PoolWorker;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.function.LongUnaryOperator;
import java.util.stream.Stream;

/**
 * Measures on one node how long the workers of a pool have been silent, marked or paused, and how
 * long they have kept recalled items. Each worker has timers of its own, so that other changes of
 * the pool don't delay a failover.
 *
 * <p>Pure; times are elapsed milliseconds. <b>Bounds:</b> a few timers for each worker and item.
 */
final class PoolTimers {
  /** The first assignment waits this long for more workers, so that items don't move right away. */
  private static final long GATHERING = 3_000;

  /**
   * A worker that hasn't been blamed for this long after its pause begins with a short one again.
   */
  private static final long FORGIVEN = 600_000;

  /**
   * Longer than a daemon delays a renewal, so that one of a dead process isn't taken for a sign of
   * life.
   */
  private static final long PROOF_OF_LIFE = 3_000;

  /** The time beyond the stop time for a recall to reach a worker, and its release to come back. */
  private static final long STUCK_MARGIN = 2_000;

  private static final int MAX_TIMERS = 4 * PoolLimits.MAX_WORKERS;

  private record Incarnation(String id, String name) {
    static Incarnation of(PoolWorker worker) {
      return new Incarnation(worker.getId(), worker.getIncarnation());
    }
  }

  /**
   * Identifies a mark by the version that stored it. A node that has missed the removal of one mark
   * must not count the next from when it saw the first.
   */
  private record Mark(long term, long version) {
    static final Mark NONE = new Mark(0, 0);
  }

  private final LeaseTimers<Incarnation, Mark> leases = new LeaseTimers<>(MAX_TIMERS);
  private final InheritedLeases<Incarnation> inherited = new InheritedLeases<>();
  private final LeaseTimers<String, Long> pauses = new LeaseTimers<>(MAX_TIMERS);
  private final LeaseTimers<String, String> joins = new LeaseTimers<>(MAX_TIMERS);

  /** Since when each version has been known that has granted or paused an item with a setback. */
  private final LeaseTimers<Long, Long> versions = new LeaseTimers<>(PoolLimits.MAX_ITEMS);

  private final LeaseTimers<String, Long> recalls = new LeaseTimers<>(2 * PoolLimits.MAX_ITEMS);

  /** When each process first asked for an ID that was taken. */
  private final Map<Incarnation, Long> rivals = BoundedMap.lru(MAX_TIMERS);

  private final LeaseTimers<String, Long> vacancies = new LeaseTimers<>(1);
  private final Policy policy;
  private final LongUnaryOperator millisAlone; // see PoolStore
  private final LongUnaryOperator silenceClock; // see RingMember; for renewals and rivals
  private OptionalLong gatheringSince = OptionalLong.empty();

  PoolTimers(Policy policy, LongUnaryOperator millisAlone, LongUnaryOperator silenceClock) {
    this.silenceClock = silenceClock;
    this.policy = policy;
    this.millisAlone = millisAlone;
  }

  /** The leases of these workers are at least this old. That ends them sooner, but marks none. */
  void onTakeover(Pool pool, Duration age, long now) {
    inherited.onTakeover(pool.workers().stream().map(Incarnation::of).toList(), age, now);
  }

  /** Another node has led at the same time. */
  void onOtherLeader() {
    inherited.clear();
  }

  /** This node's timers say nothing about what another leader has renewed. */
  void countAnew() {
    leases.countAnew();
    rivals.clear();
  }

  /** Only for a worker of the pool. Timers of others would push out theirs. */
  void renewed(PoolWorker worker, long now) {
    leases.renewed(Incarnation.of(worker), Mark.NONE, silenceClock.applyAsLong(now));
    inherited.onRenewed(Incarnation.of(worker));
  }

  /** Every node must call this regularly, because any of them may lead later. */
  void see(Pool pool, long now) {
    pool.workers().forEach(worker -> sinceMark(worker, now));
  }

  /** Whether {@link #expire} or {@link #mayAssign} has something new to do. */
  boolean isDue(Pool pool, long now) {
    boolean due = gatheringSince.isPresent() && now - gatheringSince.getAsLong() >= GATHERING;
    for (PoolWorker worker : pool.workers()) { // ask about all, because that starts their timers
      due |= isOver(worker, now) || needsMark(worker, now);
      due |= hasSatOutPause(worker, now) || isForgiven(worker, now);
      due |= hasSatOutJoinDelay(pool, worker, now);
    }
    due |= !newlyStuck(pool, now).isEmpty() || isAbandoned(pool, now);
    due |= !resumed(pool, now).isEmpty() || !clearedHosts(pool, now).isEmpty();
    return !recovered(pool, now).isEmpty() || due;
  }

  /** Applies the timers that have run out to a draft of {@code pool}. */
  void expire(Pool pool, PoolDraft draft, long now) {
    for (PoolWorker worker : draft.workers()) {
      if (isOver(worker, now)) {
        draft.expire(worker);
      } else if (needsMark(worker, now)) {
        draft.mark(worker.getId());
      } else if (hasSatOutPause(worker, now)) {
        draft.endPause(worker.getId());
      } else if (isForgiven(worker, now)) {
        draft.forgive(worker.getId());
      }
      if (hasSatOutJoinDelay(pool, worker, now)) {
        draft.endJoinDelay(worker.getId());
      }
    }
    clearedHosts(pool, now).forEach(draft::forgetHost);
    draft.recover(recovered(pool, now));
    resumed(pool, now).forEach(draft::resume);
    newlyStuck(pool, now).forEach(draft::markStuck);
    if (isAbandoned(pool, now) && draft.workers().isEmpty()) {
      draft.remove();
    }
  }

  private boolean isAbandoned(Pool pool, long now) {
    return pool.workers().isEmpty()
        && !pool.isDown()
        && policy.isAbandoned(vacancies.sinceMark(pool.name(), pool.version(), now));
  }

  boolean mayAssign(PoolDraft draft, long now) {
    long since = gatheringSince.orElse(now);
    boolean gathering = draft.isBeforeFirstAssignment() && now - since < GATHERING;
    gatheringSince = gathering ? OptionalLong.of(since) : OptionalLong.empty();
    return !gathering;
  }

  /**
   * Whether the holder of an ID has renewed its lease well after {@code rival} first asked for it.
   */
  boolean outlives(PoolWorker holder, PoolWorker rival, long now) {
    long time = silenceClock.applyAsLong(now);
    long firstAsked = rivals.computeIfAbsent(Incarnation.of(rival), any -> time);
    return time - sinceOwnRenewal(holder, now) > firstAsked + PROOF_OF_LIFE;
  }

  private boolean isOver(PoolWorker worker, long now) {
    long age = Math.max(sinceRenewal(worker, now), inherited.age(Incarnation.of(worker), now));
    return new Lease(worker.getLease(), worker.getStopTime()).isOver(age, sinceMark(worker, now));
  }

  private boolean needsMark(PoolWorker worker, long now) {
    return !WorkerState.isMarked(worker) && Lease.needsMark(sinceRenewal(worker, now));
  }

  /** The least time since any leader may have confirmed a renewal. */
  private long sinceRenewal(PoolWorker worker, long now) {
    return Math.min(sinceOwnRenewal(worker, now), millisAlone.applyAsLong(now));
  }

  private long sinceOwnRenewal(PoolWorker worker, long now) {
    return leases.sinceRenewal(Incarnation.of(worker), Mark.NONE, silenceClock.applyAsLong(now));
  }

  private OptionalLong sinceMark(PoolWorker worker, long now) {
    return !WorkerState.isMarked(worker)
        ? OptionalLong.empty()
        : OptionalLong.of(
            leases.sinceMark(
                Incarnation.of(worker), new Mark(worker.getMarkTerm(), worker.getMark()), now));
  }

  private boolean hasSatOutPause(PoolWorker worker, long now) {
    return worker.getPaused() != 0
        && pauses.sinceMark(worker.getId(), worker.getPaused(), now) > worker.getPause();
  }

  private boolean hasSatOutJoinDelay(Pool pool, PoolWorker worker, long now) {
    return worker.getWaiting()
        && joins.sinceMark(worker.getId(), worker.getIncarnation(), now)
            > pool.settings().getJoinDelay();
  }

  private boolean isForgiven(PoolWorker worker, long now) {
    return worker.getPaused() == 0
        && worker.getPause() > 0
        && pauses.sinceMark(worker.getId(), 0L, now) > FORGIVEN;
  }

  private Map<String, Grant> newlyStuck(Pool pool, long now) {
    Map<String, Grant> stuck = new HashMap<>();
    for (String item : pool.recalled()) {
      Grant grant = Objects.requireNonNull(pool.grants().get(item));
      if (!pool.stuck().contains(item)
          && recalls.sinceMark(item, grant.epoch(), now)
              > pool.worker(grant.worker()).orElseThrow().getStopTime() + STUCK_MARGIN) {
        stuck.put(item, grant);
      }
    }
    return stuck;
  }

  private Map<String, Grant> recovered(Pool pool, long now) {
    Map<String, Grant> recovered = new HashMap<>();
    // Early releases have stored failing items without a history.
    Stream.concat(
            pool.failing().stream(),
            pool.histories().keySet().stream().filter(item -> pool.history(item).isOnProbation()))
        .forEach(item -> {
          Grant grant = pool.grants().get(item);
          if (grant != null
              && age(grant.epoch(), now) > pool.history(item).probation().toMillis()
              && pool.holder(item).isPresent()) {
            recovered.put(item, grant);
          }
        });
    return recovered;
  }

  /** The hosts on which a worker has proved itself, or whose last crash was long ago. */
  private List<PoolHost> clearedHosts(Pool pool, long now) {
    return pool.record().getHostsList().stream()
        .filter(host -> isCleared(host, pool, now))
        .toList();
  }

  private boolean isCleared(PoolHost host, Pool pool, long now) {
    List<PoolWorker> successors =
        pool.workers().stream().filter(it -> HostCrashes.isSuccessor(host, it)).toList();
    return age(host.getLastCrash(), now) > FORGIVEN + (successors.isEmpty() ? 0 : host.getPause())
        || successors.stream()
            .filter(Pool::isResponsive)
            .flatMapToLong(it ->
                pool.grantsOf(it.getId()).values().stream().mapToLong(Grant::epoch).min().stream())
            .anyMatch(epoch -> age(epoch, now) > HostCrashes.probation(host).toMillis());
  }

  /** The items whose pause is over, each with the version that paused it. */
  private Map<String, Long> resumed(Pool pool, long now) {
    Map<String, Long> resumed = new HashMap<>();
    for (String item : pool.failing()) {
      History history = pool.history(item);
      if (history.pausedAt() != 0 && age(history.pausedAt(), now) >= history.pause() * 1_000L) {
        resumed.put(item, history.pausedAt());
      }
    }
    return resumed;
  }

  private long age(long version, long now) {
    return versions.sinceMark(version, version, now);
  }
}
