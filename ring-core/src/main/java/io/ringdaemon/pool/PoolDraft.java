package io.ringdaemon.pool;

import io.ringdaemon.proto.PoolEdit;
import io.ringdaemon.proto.PoolFailure;
import io.ringdaemon.proto.PoolRecord;
import io.ringdaemon.proto.PoolRenewal;
import io.ringdaemon.proto.PoolRequest;
import io.ringdaemon.proto.PoolResult;
import io.ringdaemon.proto.PoolResult.Decision;
import io.ringdaemon.proto.PoolWorker;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The rules of a pool. A draft begins as a copy of one version, takes requests and expired timers,
 * and is built into the next version. Pure.
 *
 * <p><b>Guarantees:</b> an item becomes free only if its holder releases it with its epoch, or the
 * holder's incarnation is {@linkplain #drop dropped}. That also holds for items that are taken off
 * the list, and for a pool that is removed, because both can be added again.
 */
final class PoolDraft {
  private static final long FIRST_PAUSE = Duration.ofMinutes(1).toMillis();
  private static final long MAX_PAUSE = Duration.ofHours(1).toMillis();

  private final Pool before;
  private final long term;
  private final long version;
  private final int room;

  private final Map<String, PoolWorker> workers = new TreeMap<>();
  private final Map<String, Grant> grants;
  private final Set<String> failing;
  private final Set<String> stuck; // counts only for items whose grant is still recalled
  private final List<PoolFailure> failures;
  private List<String> listed;
  private List<String> known; // begins with the listed items
  private boolean exists;
  private boolean closing;

  /** {@code room}: the bytes that the other pools leave for this one. */
  PoolDraft(Pool before, long term, long version, int room) {
    this.before = before;
    this.term = term;
    this.version = version;
    this.room = room;
    before.workers().forEach(worker -> workers.put(worker.getId(), worker));
    this.grants = new LinkedHashMap<>(before.grants());
    this.failing = new HashSet<>(before.failing());
    this.stuck = new HashSet<>(before.stuck());
    this.failures = new ArrayList<>(before.failures());
    this.listed = before.items();
    this.known = before.known();
    this.exists = !before.isRemoved();
    this.closing = before.isClosing();
  }

  static PoolResult result(Decision decision, String reason) {
    return PoolResult.newBuilder().setDecision(decision).setReason(reason).build();
  }

  /** A renewal that is DONE must be answered with {@link #answer}. */
  PoolResult apply(PoolRequest request) {
    return switch (request.getKindCase()) {
      case RENEWAL -> renew(request.getRenewal());
      case LEAVE -> leave(request.getLeave());
      case EVICT -> evict(request.getEvict());
      case EDIT -> edit(request.getEdit());
      case REMOVE -> remove();
      case KIND_NOT_SET -> throw new IllegalArgumentException("a request without a kind");
    };
  }

  /** What a worker is told by a version that the voters have stored. */
  static PoolResult answer(Pool pool, PoolWorker asking) {
    Optional<PoolWorker> worker = pool.incarnationOf(asking);
    if (worker.isEmpty() || worker.get().getEvicted()) {
      return pool.isRemoved() ? noPool(pool.name()) : ended();
    }
    PoolResult.Builder answer =
        PoolResult.newBuilder()
            .setDecision(Decision.DONE)
            .setVersion(pool.version())
            .setLease(worker.get().getLease());
    pool.grantsOf(asking.getId())
        .forEach(
            (item, grant) -> {
              if (grant.recalled()) {
                answer.putRelease(item, grant.epoch());
              } else {
                answer.putHold(item, grant.epoch());
              }
            });
    return answer.build();
  }

  /** Whether a renewal tells the leader nothing, except that the worker is alive. */
  static boolean changesNothing(Pool pool, PoolRenewal renewal) {
    return pool.incarnationOf(renewal.getWorker())
            .filter(it -> it.equals(renewed(it, renewal)))
            .isPresent()
        && renewal.getReleasedMap().keySet().stream()
            .noneMatch(item -> releases(renewal, item, pool.grants().get(item)));
  }

  private PoolResult renew(PoolRenewal renewal) {
    PoolWorker asking = renewal.getWorker();
    PoolWorker stored = workers.get(asking.getId());
    if (stored == null || !stored.getIncarnation().equals(asking.getIncarnation())) {
      return join(renewal, stored);
    }
    workers.put(asking.getId(), renewed(stored, renewal));
    for (String item : renewal.getReleasedMap().keySet()) {
      if (releases(renewal, item, grants.get(item))) {
        grants.remove(item);
        if (renewal.containsFailed(item)) {
          giveUp(item, asking.getId(), renewal.getFailedOrThrow(item));
        }
      }
    }
    return result(Decision.DONE, "");
  }

  private static PoolWorker renewed(PoolWorker stored, PoolRenewal renewal) {
    PoolWorker asking = renewal.getWorker();
    PoolWorker.Builder next =
        stored.toBuilder()
            .setReady(stored.getReady() || renewal.getSeen() > 0)
            .setDrained(asking.getDrained())
            .clearMax()
            .clearMark()
            .clearMarkTerm();
    return (asking.hasMax() ? next.setMax(asking.getMax()) : next).build();
  }

  /** A release that arrives late must not free a later grant of the same item. */
  private static boolean releases(PoolRenewal renewal, String item, @Nullable Grant grant) {
    return grant != null
        && grant.worker().equals(renewal.getWorker().getId())
        && grant.epoch() == renewal.getReleasedOrThrow(item);
  }

  /** {@code holder}: the other incarnation with this ID. */
  private PoolResult join(PoolRenewal renewal, @Nullable PoolWorker holder) {
    PoolWorker asking = renewal.getWorker();
    if (holder != null && holder.getIncarnation().equals(renewal.getPrevious())) {
      drop(holder.getId());
    }
    if (!exists && before.version() == 0 && renewal.getSeen() > 0) {
      // Without voters, a leader that has lost its disk may not have got the pool back yet.
      return result(Decision.WAIT, "The leader doesn't know the pool %s.".formatted(before.name()));
    }
    if (!exists || closing) {
      return noPool(before.name());
    }
    if (renewal.getSeen() > 0) {
      return ended();
    }
    if (holder != null && workers.containsKey(holder.getId())) {
      return result(
          Decision.ID_TAKEN,
          "Another process on %s has the ID %s in the pool %s."
              .formatted(holder.getNode(), holder.getId(), before.name()));
    }
    if (workers.size() >= PoolLimits.MAX_WORKERS) {
      return result(
          Decision.FULL,
          "The pool %s has %d workers, which is the limit. Give each worker more items."
              .formatted(before.name(), workers.size()));
    }
    Optional<PoolResult> full =
        lackOfRoom(
            PoolLimits.poolBytes(known, workers.values()) + PoolLimits.workerBytes(asking),
            "Use shorter IDs for its workers, or shorter names for its items.");
    if (full.isPresent()) {
      return full.get();
    }
    // A new incarnation inherits the pause, so that a worker that keeps failing stays the last
    // choice.
    PoolWorker former = holder == null ? PoolWorker.getDefaultInstance() : holder;
    workers.put(
        asking.getId(),
        asking.toBuilder().setPaused(former.getPaused()).setPause(former.getPause()).build());
    return result(Decision.DONE, "");
  }

  private void giveUp(String item, String id, String reason) {
    failing.add(item);
    failures.removeIf(failure -> failure.getItem().equals(item));
    failures.add(0, PoolFailure.newBuilder().setItem(item).setWorker(id).setReason(reason).build());
    change(
        id,
        worker ->
            worker.getPaused() != 0
                ? worker
                : worker
                    .setPaused(version)
                    .setPause(Math.min(MAX_PAUSE, Math.max(FIRST_PAUSE, 2 * worker.getPause()))));
  }

  private PoolResult leave(PoolWorker leaving) {
    PoolWorker stored = workers.get(leaving.getId());
    if (stored != null && stored.getIncarnation().equals(leaving.getIncarnation())) {
      drop(leaving.getId());
    }
    return result(Decision.DONE, "");
  }

  /** Frees nothing. The worker's renewals are refused from now on, so its lease runs out. */
  private PoolResult evict(PoolWorker holder) {
    String id = holder.getId();
    if (before.incarnationOf(holder).isEmpty() || before.stuckOf(id).isEmpty()) {
      return result(Decision.REFUSED, "The worker %s no longer has a stuck item.".formatted(id));
    }
    // An earlier request of this version may have replaced the incarnation.
    change(id, it -> it.setEvicted(it.getIncarnation().equals(holder.getIncarnation())));
    return result(Decision.DONE, "");
  }

  private PoolResult edit(PoolEdit edit) {
    boolean open = exists && !closing;
    if (!open && edit.getVerb() != PoolEdit.Verb.SET) {
      return noPool(before.name());
    }
    Set<String> old = Set.copyOf(listed);
    Set<String> next =
        new LinkedHashSet<>(edit.getVerb() == PoolEdit.Verb.SET ? List.of() : listed);
    if (edit.getVerb() == PoolEdit.Verb.REMOVE) {
      edit.getItemsList().forEach(next::remove);
    } else {
      next.addAll(edit.getItemsList());
    }
    List<String> list = List.copyOf(next);
    Optional<PoolResult> refusal = refusal(list, edit.getForce());
    if (refusal.isPresent()) {
      return refusal.get();
    }
    known = withUnlisted(list);
    listed = list;
    exists = true;
    closing = false;
    int kept = (int) list.stream().filter(old::contains).count();
    return PoolResult.newBuilder()
        .setDecision(Decision.DONE)
        .setAdded(list.size() - kept)
        .setRemoved(old.size() - kept)
        .build();
  }

  private Optional<PoolResult> refusal(List<String> list, boolean force) {
    if (list.isEmpty() && !force) {
      return Optional.of(
          result(
              Decision.REFUSED,
              "The list would be empty, which stops all work. If you mean that, use --force, or force=true in the API."));
    }
    Optional<String> tooLong = PoolLimits.tooLong(list);
    if (tooLong.isPresent()) {
      return Optional.of(result(Decision.FULL, tooLong.get()));
    }
    return lackOfRoom(
        PoolLimits.poolBytes(withUnlisted(list), workers.values()),
        "Removed items stay until their workers have released them, so remove the old items first, and then add the new ones.");
  }

  private Optional<PoolResult> lackOfRoom(int bytes, String advice) {
    if (bytes > before.bytes() && bytes > PoolLimits.MAX_POOL_BYTES) {
      return Optional.of(
          result(
              Decision.FULL,
              "The pool %s would exceed 64 KiB. %s".formatted(before.name(), advice)));
    }
    return bytes > before.bytes() && bytes > room
        ? Optional.of(
            result(
                Decision.FULL,
                "All pools together would exceed 256 KiB. Remove a pool, or shorten a list."))
        : Optional.empty();
  }

  /**
   * The list, followed by the other known items if any of those is held. Free ones are kept too, so
   * that a shorter count stays a run of numbers, which takes no room.
   */
  private List<String> withUnlisted(List<String> list) {
    Set<String> all = new LinkedHashSet<>(list);
    if (!all.containsAll(grants.keySet())) {
      all.addAll(known);
    }
    return List.copyOf(all);
  }

  private PoolResult remove() {
    if (!exists) {
      return noPool(before.name());
    }
    int removed = listed.size();
    listed = List.of();
    closing = true;
    return PoolResult.newBuilder().setDecision(Decision.DONE).setRemoved(removed).build();
  }

  Collection<PoolWorker> workers() {
    return List.copyOf(workers.values());
  }

  /** Frees a worker's items. Only for an incarnation whose work has certainly stopped. */
  void drop(String id) {
    workers.remove(id);
    grants.values().removeIf(grant -> grant.worker().equals(id));
  }

  /** Notes that a worker hasn't renewed its lease lately: see {@link io.ringdaemon.lease.Lease}. */
  void mark(String id) {
    change(id, worker -> worker.setMark(version).setMarkTerm(term));
  }

  void endPause(String id) {
    change(id, PoolWorker.Builder::clearPaused);
  }

  /** The item's worker has kept this grant long enough. */
  void recover(String item, Grant grant) {
    if (grant.equals(grants.get(item))) {
      failing.remove(item);
    }
  }

  /** The item's worker has kept this recalled grant beyond its stop time. */
  void markStuck(String item, Grant grant) {
    if (grant.equals(grants.get(item))) {
      stuck.add(item);
    }
  }

  private void change(String id, UnaryOperator<PoolWorker.Builder> change) {
    workers.computeIfPresent(id, (same, worker) -> change.apply(worker.toBuilder()).build());
  }

  /** Whether some worker could get items, and none has any. */
  boolean isBeforeFirstAssignment() {
    return grants.isEmpty()
        && !listed.isEmpty()
        && workers.values().stream().anyMatch(Pool::isResponsive);
  }

  void assign() {
    Map<String, String> gaveUp = new HashMap<>();
    failures.forEach(failure -> gaveUp.put(failure.getItem(), failure.getWorker()));
    Balancer.Moves moves = Balancer.plan(listed, workers.values(), grants, gaveUp);
    moves.grants().forEach((item, worker) -> grants.put(item, new Grant(worker, version, false)));
    moves
        .recalls()
        .forEach(
            item ->
                grants.computeIfPresent(
                    item, (same, grant) -> new Grant(grant.worker(), grant.epoch(), true)));
  }

  /** {@code timestamp}: Unix seconds. */
  Pool build(long timestamp) {
    PoolRecord.Builder head =
        PoolRecord.newBuilder()
            .setName(before.name())
            .setTerm(term)
            .setIndex(version)
            .setTimestamp(timestamp);
    if (!exists || (closing && grants.isEmpty())) {
      return new Pool(head.setRemoved(true).build());
    }
    changedWorkers().forEach(id -> change(id, worker -> worker.setChanged(version)));
    failing.retainAll(Set.copyOf(listed));
    int bytes = 0;
    for (PoolFailure failure : failures) {
      bytes += failure.getSerializedSize() + 3;
      if (failing.contains(failure.getItem()) && bytes <= PoolLimits.MAX_FAILURE_BYTES) {
        head.addFailures(failure);
      }
    }
    return Pool.of(
        head.setClosing(closing).setListed(listed.size()),
        withUnlisted(listed),
        workers.values(),
        grants,
        failing,
        stuck);
  }

  private Set<String> changedWorkers() {
    return Stream.concat(differing(grants, before.grants()), differing(before.grants(), grants))
        .collect(Collectors.toSet());
  }

  private static Stream<String> differing(Map<String, Grant> these, Map<String, Grant> others) {
    return these.entrySet().stream()
        .filter(entry -> !entry.getValue().equals(others.get(entry.getKey())))
        .map(entry -> entry.getValue().worker());
  }

  private static PoolResult noPool(String name) {
    return result(
        Decision.NO_POOL,
        "There is no pool %s. Create it with \"ring-daemon pool %s --items=FILE\"."
            .formatted(name, name));
  }

  static PoolResult ended() {
    return result(
        Decision.ENDED,
        "The lease of this incarnation has ended. Stop all items, and join as a new one.");
  }
}
