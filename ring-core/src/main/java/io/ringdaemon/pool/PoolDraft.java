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
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The rules of a pool or an election. A draft begins as a copy of one version, takes requests and
 * expired timers, and is built into the next version. Pure.
 *
 * <p><b>Guarantees:</b> an item becomes free only if its holder releases it with its epoch, or the
 * holder's incarnation is {@linkplain #drop dropped}. That also holds for items that are taken off
 * the list, and for a pool that is removed, because both can be added again.
 */
final class PoolDraft {
  private static final long FIRST_PAUSE = Duration.ofMinutes(1).toMillis();
  private static final long MAX_PAUSE = Duration.ofHours(1).toMillis();

  private final PoolKind kind;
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
  private long lastEpoch;

  /** {@code room}: the bytes that the other pools leave for this one. */
  PoolDraft(PoolKind kind, Pool before, long term, long version, int room) {
    this.kind = kind;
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
    this.lastEpoch = before.lastEpoch();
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
      case RESIGN -> resign(request.getResign());
      case OUTDATED -> recallBelow(request.getOutdated().getEpochsMap());
      case KIND_NOT_SET -> throw new IllegalArgumentException("a request without a kind");
    };
  }

  /** What a worker is told by a version that the voters have stored. */
  static PoolResult answer(PoolKind kind, Pool pool, PoolWorker asking) {
    Optional<PoolWorker> worker = pool.incarnationOf(asking);
    if (worker.isEmpty() || worker.get().getEvicted()) {
      return pool.isRemoved() && kind == PoolKind.POOL ? noPool(pool.name()) : ended();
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
        Grant ended = Objects.requireNonNull(grants.remove(item));
        if (renewal.containsFailed(item)) {
          noteFailure(item, asking.getId(), renewal.getFailedOrThrow(item));
        }
        if (kind == PoolKind.ELECTION && !ended.recalled()) { // its task has returned or failed
          change(asking.getId(), worker -> worker.setPaused(version).setPause(FIRST_PAUSE));
        } else if (renewal.containsFailed(item)) {
          pause(asking.getId());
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
    if (kind == PoolKind.POOL && !exists && before.version() == 0 && renewal.getSeen() > 0) {
      // Without voters, a leader that has lost its disk may not have got the pool back yet.
      return result(Decision.WAIT, "The leader doesn't know the pool %s.".formatted(before.name()));
    }
    if (kind == PoolKind.POOL && (!exists || closing)) {
      return noPool(before.name());
    }
    if (renewal.getSeen() > 0) {
      return ended();
    }
    if (holder != null && workers.containsKey(holder.getId())) {
      return result(
          Decision.ID_TAKEN,
          "Another process on %s has the ID %s in %s."
              .formatted(holder.getNode(), holder.getId(), before.name()));
    }
    Optional<PoolResult> full =
        kind == PoolKind.POOL ? noRoomForWorker(asking) : noRoomForCandidate(asking);
    if (full.isPresent()) {
      return full.get();
    }
    if (!exists) { // an election, which its first candidate creates
      exists = true;
      listed = List.of(PoolKind.LEAD);
      known = listed;
    }
    // A new incarnation inherits the pause, so that a worker that keeps failing stays the last
    // choice.
    PoolWorker former = holder == null ? PoolWorker.getDefaultInstance() : holder;
    workers.put(
        asking.getId(),
        asking.toBuilder().setPaused(former.getPaused()).setPause(former.getPause()).build());
    return result(Decision.DONE, "");
  }

  private Optional<PoolResult> noRoomForWorker(PoolWorker asking) {
    if (workers.size() >= PoolLimits.MAX_WORKERS) {
      return Optional.of(
          result(
              Decision.FULL,
              "The pool %s has %d workers, which is the limit. Give each worker more items."
                  .formatted(before.name(), workers.size())));
    }
    return lackOfRoom(
        bytesWith(asking), "Use shorter IDs for its workers, or shorter names for its items.");
  }

  /** An election has enough candidates long before it is full, so a further one just waits. */
  private Optional<PoolResult> noRoomForCandidate(PoolWorker asking) {
    if (workers.size() < PoolLimits.MAX_WORKERS
        && bytesWith(asking) <= Math.min(room, PoolLimits.MAX_POOL_BYTES)) {
      return Optional.empty();
    }
    return Optional.of(
        workers.isEmpty()
            ? result(
                Decision.FULL,
                "The cluster has no room for another election: the limit is %d, or 1 MiB. Use fewer names. An election is removed 10 minutes after its last candidate."
                    .formatted(PoolLimits.MAX_ELECTIONS))
            : result(
                Decision.WAIT,
                "The election %s is full, with %d candidates. This one joins when another leaves."
                    .formatted(before.name(), workers.size())));
  }

  private int bytesWith(PoolWorker asking) {
    return PoolLimits.poolBytes(known, workers.values()) + PoolLimits.workerBytes(asking);
  }

  private void noteFailure(String item, String id, String reason) {
    failing.add(item);
    failures.removeIf(failure -> failure.getItem().equals(item));
    failures.add(0, PoolFailure.newBuilder().setItem(item).setWorker(id).setReason(reason).build());
  }

  private void pause(String id) {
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

  /** Does nothing if that lead has already ended, so a request can be repeated. */
  private PoolResult resign(long epoch) {
    Grant lead = grants.get(PoolKind.LEAD);
    if (lead != null && lead.epoch() == epoch) {
      recall(PoolKind.LEAD);
      change(lead.worker(), worker -> worker.setPassedOver(true));
    }
    return result(Decision.DONE, "");
  }

  /** See {@link HighestEpochs}. */
  private PoolResult recallBelow(Map<String, Long> epochs) {
    List.copyOf(grants.entrySet()).stream()
        .filter(grant -> grant.getValue().epoch() < epochs.getOrDefault(grant.getKey(), 0L))
        .forEach(grant -> recall(grant.getKey()));
    return result(Decision.DONE, "");
  }

  private void recall(String item) {
    grants.computeIfPresent(item, (same, grant) -> new Grant(grant.worker(), grant.epoch(), true));
  }

  private PoolResult edit(PoolEdit edit) {
    boolean open = exists && !closing;
    boolean replaces =
        edit.getVerb() == PoolEdit.Verb.SET || edit.getVerb() == PoolEdit.Verb.CREATE;
    if (!open && !replaces) {
      return noPool(before.name());
    }
    if (open && edit.getVerb() == PoolEdit.Verb.CREATE) {
      return result(Decision.DONE, "");
    }
    Set<String> old = Set.copyOf(listed);
    Set<String> next = new LinkedHashSet<>(replaces ? List.of() : listed);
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

  PoolResult remove() {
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

  /** Whether some worker could get items, and none has ever had any. */
  boolean isBeforeFirstAssignment() {
    return lastEpoch == 0
        && !listed.isEmpty()
        && workers.values().stream().anyMatch(Pool::isResponsive);
  }

  void assign() {
    Balancer.Moves moves = plan();
    moves.grants().forEach((item, worker) -> grants.put(item, new Grant(worker, version, false)));
    moves.recalls().forEach(this::recall);
    if (!moves.grants().isEmpty()) {
      lastEpoch = version;
      workers.replaceAll((id, worker) -> worker.toBuilder().clearPassedOver().build());
    }
  }

  private Balancer.Moves plan() {
    if (kind == PoolKind.ELECTION) {
      return Succession.plan(before.name(), workers.values(), grants.get(PoolKind.LEAD));
    }
    Map<String, String> gaveUp = new HashMap<>();
    failures.forEach(failure -> gaveUp.put(failure.getItem(), failure.getWorker()));
    return Balancer.plan(listed, workers.values(), grants, gaveUp);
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
        head.setClosing(closing).setGranted(lastEpoch).setListed(listed.size()),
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
