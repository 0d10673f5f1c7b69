package io.ringdaemon.pool;

import io.ringdaemon.kv.Hashes;
import io.ringdaemon.pool.Pool.Items;
import io.ringdaemon.proto.PoolEdit;
import io.ringdaemon.proto.PoolFailure;
import io.ringdaemon.proto.PoolRecord;
import io.ringdaemon.proto.PoolRenewal;
import io.ringdaemon.proto.PoolRequest;
import io.ringdaemon.proto.PoolResult;
import io.ringdaemon.proto.PoolResult.Decision;
import io.ringdaemon.proto.PoolWorker;
import io.ringdaemon.time.LeaseTimes;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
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

  /** Leaves room for a whole list that is being replaced. */
  private static final int MAX_KNOWN = 2 * PoolLimits.MAX_ITEMS;

  /** A worker may have died this long after the date that the leader assumes. */
  private static final long DEATH_UNCERTAINTY = 1_500;

  private final PoolKind kind;
  private final PoolTable table;
  private final Pool before;
  private final long term;
  private final long version;

  private final Map<String, PoolWorker> workers = new TreeMap<>();
  private final Map<String, Grant> grants;
  private final Setbacks setbacks;
  private final Set<String> stuck; // counts only for items whose grant is still recalled
  private Items items;
  private boolean large; // once it is, it stays so until it is removed
  private boolean exists;
  private boolean closing;
  private boolean edited;
  private long lastEpoch;

  /**
   * {@code table} has the pool {@code name}, unless that is new, and the others, with which it
   * shares its room.
   */
  PoolDraft(PoolKind kind, PoolTable table, String name, boolean large, long term, long version) {
    this.kind = kind;
    this.table = table;
    this.before = table.pool(name);
    this.large = large;
    this.term = term;
    this.version = version;
    before.workers().forEach(worker -> workers.put(worker.getId(), worker));
    this.grants = new LinkedHashMap<>(before.grants());
    this.setbacks = new Setbacks(before, version);
    this.stuck = new HashSet<>(before.stuck());
    this.items = before.known();
    this.exists = !before.isRemoved();
    this.closing = before.isClosing();
    this.lastEpoch = before.lastEpoch();
  }

  static PoolResult result(Decision decision, String reason) {
    return PoolResult.newBuilder().setDecision(decision).setReason(reason).build();
  }

  /** A renewal that is DONE must be answered with {@link Answers}. */
  PoolResult apply(PoolRequest request) {
    return switch (request.getKindCase()) {
      case RENEWAL -> renew(request.getRenewal());
      case LEAVE -> leave(request.getLeave(), request.getCrashed());
      case EVICT -> evict(request.getEvict());
      case EDIT -> edit(request.getEdit());
      case REMOVE -> remove();
      case RESIGN -> resign(request.getResign());
      case OUTDATED -> recallBelow(request.getOutdated().getEpochsMap());
      case PIECE, KIND_NOT_SET -> throw new IllegalArgumentException("no request about one pool");
    };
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
        onReleased(item, Objects.requireNonNull(grants.remove(item)), renewal);
      }
    }
    return result(Decision.DONE, "");
  }

  private void onReleased(String item, Grant grant, PoolRenewal renewal) {
    boolean byItself = !grant.recalled() && Pool.capacity(renewal.getWorker()) > 0;
    if (renewal.containsFailed(item)) {
      setbacks.onFailed(item, grant, renewal.getFailedOrThrow(item));
    } else if (byItself) {
      setbacks.onEnded(item, grant);
    } else {
      setbacks.onStopped(item, grant);
    }
    if (byItself && kind == PoolKind.ELECTION) { // it gives way
      change(grant.worker(), worker -> worker.setPaused(version).setPause(FIRST_PAUSE));
    }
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
        kind == PoolKind.POOL
            ? noRoomForWorker(asking)
            : room().forCandidate(workers.values(), bytesWith(asking));
    if (full.isPresent()) {
      return full.get();
    }
    if (!exists) { // an election, which its first candidate creates
      exists = true;
      items = new Items(ItemList.of(List.of(PoolKind.LEAD), List.of()), ItemList.EMPTY);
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
    return room().forWorker(workers.values(), bytesWith(asking), large);
  }

  private Room room() {
    return new Room(table, before.name());
  }

  private int bytesWith(PoolWorker asking) {
    return PoolLimits.poolBytes(kept(items), large, workers.values())
        + PoolLimits.workerBytes(asking);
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

  private PoolResult leave(PoolWorker leaving, boolean crashed) {
    PoolWorker stored = workers.get(leaving.getId());
    if (stored != null && stored.getIncarnation().equals(leaving.getIncarnation())) {
      if (crashed) {
        onCrash(leaving.getId(), version);
      }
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
    if (!open && !ListEdits.replaces(edit)) {
      return noPool(before.name());
    }
    if (open && edit.getVerb() == PoolEdit.Verb.CREATE) {
      return result(Decision.DONE, "");
    }
    ItemList old = items.listed();
    Items next = ListEdits.apply(edit, items);
    ItemList list = next.listed();
    boolean nextIsLarge =
        large || !PoolLimits.fitsInline(list) || !room().fitsSmall(kept(next), workers.values());
    Optional<PoolResult> refusal = refusal(next, nextIsLarge, edit.getForce());
    if (refusal.isPresent()) {
      return refusal.get();
    }
    Predicate<String> differs =
        item -> !list.contains(item) || !list.data(item).equals(old.data(item));
    List.copyOf(grants.keySet()).stream().filter(differs).forEach(this::recall);
    setbacks.forget(differs);
    items = next;
    large = nextIsLarge;
    edited |= !list.names().equals(old.names());
    exists = true;
    closing = false;
    int kept = (int) list.names().stream().filter(old::contains).count();
    return PoolResult.newBuilder()
        .setDecision(Decision.DONE)
        .setAdded(list.names().size() - kept)
        .setRemoved(old.names().size() - kept)
        .build();
  }

  private Optional<PoolResult> refusal(Items next, boolean nextIsLarge, boolean force) {
    if (next.listed().names().isEmpty() && !force) {
      return Optional.of(
          result(
              Decision.REFUSED,
              "The list would be empty, which stops all work. If you mean that, use --force, or force=true in the API."));
    }
    if (kept(next).size() > MAX_KNOWN) {
      return Optional.of(
          result(
              Decision.FULL,
              "Too many removed items haven't been released yet. Try again when their work has stopped."));
    }
    return PoolLimits.tooLong(next.listed().names().size(), next.listed().bytes())
        .map(why -> result(Decision.FULL, why))
        .or(() -> nextIsLarge ? room().forLargeList(kept(items), kept(next)) : Optional.empty());
  }

  /** Without the unlisted items, unless one of them is held. */
  private Items kept(Items all) {
    return all.unlisted().names().stream().anyMatch(grants::containsKey)
        ? all
        : new Items(all.listed(), ItemList.EMPTY);
  }

  /** Whether the next version must be stored as a large pool. */
  boolean isLarge() {
    return large;
  }

  /** The lists whose pieces a large pool needs for its next version. */
  Items items() {
    return kept(items);
  }

  PoolResult remove() {
    if (!exists) {
      return noPool(before.name());
    }
    int removed = items.listed().names().size();
    items = ListEdits.unlisting(ItemList.EMPTY, items);
    setbacks.forget(item -> true);
    closing = true;
    return PoolResult.newBuilder().setDecision(Decision.DONE).setRemoved(removed).build();
  }

  Collection<PoolWorker> workers() {
    return List.copyOf(workers.values());
  }

  /** Drops a worker whose lease has run out. Unless it was evicted, it counts as crashed. */
  void expire(PoolWorker worker) {
    if (worker.getMark() != 0 && !worker.getEvicted()) {
      onCrash(worker.getId(), worker.getMark() - LeaseTimes.SILENT.toMillis());
    }
    drop(worker.getId());
  }

  private void onCrash(String id, long died) {
    Map<String, Grant> held = new LinkedHashMap<>(grants);
    held.entrySet()
        .removeIf(
            it ->
                !it.getValue().worker().equals(id)
                    || it.getValue().epoch() > died + DEATH_UNCERTAINTY
                    || !items.listed().contains(it.getKey()));
    if (kind == PoolKind.POOL) {
      setbacks.onCrash(id, held, died);
    }
  }

  /** Frees a worker's items. Only for an incarnation whose work has certainly stopped. */
  private void drop(String id) {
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

  /** A worker has gone without blame for so long that its next pause is short again. */
  void forgive(String id) {
    change(id, worker -> worker.getPaused() == 0 ? worker.clearPause() : worker);
  }

  /** The item has sat out the pause that the version {@code pausedAt} began. */
  void resume(String item, long pausedAt) {
    if (setbacks.of(item).pausedAt() == pausedAt) {
      setbacks.resume(item);
    }
  }

  /**
   * These grants have outlasted their probation. That blames the workers on which the items had
   * failed, unless other items run well there.
   */
  void recover(Map<String, Grant> lasting) {
    Set<String> working = new HashSet<>();
    grants.forEach(
        (item, grant) -> {
          if (!setbacks.failing().contains(item) || grant.equals(lasting.get(item))) {
            working.add(grant.worker());
          }
        });
    lasting.forEach(
        (item, grant) -> {
          if (grant.equals(grants.get(item))) {
            String failedOn = setbacks.of(item).failedOn();
            if (kind == PoolKind.POOL && !working.contains(failedOn)) {
              pause(failedOn);
            }
            setbacks.recover(item);
          }
        });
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
        && !items.listed().names().isEmpty()
        && workers.values().stream().anyMatch(Pool::isResponsive);
  }

  void assign() {
    Balancer.Moves moves = plan();
    moves.grants().forEach((item, worker) -> grants.put(item, new Grant(worker, version, false)));
    moves.grants().keySet().forEach(setbacks::resume);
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
    boolean changed = edited || !takers(workers.values()).equals(takers(before.workers()));
    return Balancer.plan(items.listed(), inOrderOfChoice(), grants, setbacks, changed);
  }

  /** What decides about the share of each worker. */
  private static Map<String, List<Object>> takers(Collection<PoolWorker> all) {
    return all.stream()
        .filter(Pool::isResponsive)
        .collect(
            Collectors.toMap(
                PoolWorker::getId,
                it -> List.of(it.getIncarnation(), Pool.capacity(it), it.getPaused())));
  }

  /**
   * Pools with fewer items than workers leave some workers idle. So that they don't all choose the
   * same, those come first that have the fewest items of such pools, by their ID and then by their
   * host.
   */
  private List<PoolWorker> inOrderOfChoice() {
    Map<String, Integer> byId = new HashMap<>();
    Map<String, Integer> byHost = new HashMap<>();
    for (Pool other : table.pools()) {
      if (!other.name().equals(before.name())
          && other.record().getListed() < other.workers().size()) {
        for (PoolWorker worker : other.workers()) {
          byId.merge(worker.getId(), other.grantsOf(worker.getId()).size(), Integer::sum);
          byHost.merge(worker.getNode(), other.grantsOf(worker.getId()).size(), Integer::sum);
        }
      }
    }
    return workers.values().stream()
        .sorted(
            Comparator.comparingInt((PoolWorker it) -> byId.getOrDefault(it.getId(), 0))
                .thenComparingInt(it -> byHost.getOrDefault(it.getNode(), 0))
                .thenComparingInt(it -> Hashes.scattered(before.name() + "/" + it.getId())))
        .toList();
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
    setbacks.forget(item -> !items.listed().contains(item));
    int bytes = 0;
    for (PoolFailure failure : setbacks.failures()) {
      bytes += failure.getSerializedSize() + 3;
      if (bytes <= PoolLimits.MAX_FAILURE_BYTES) {
        head.addFailures(failure);
      }
    }
    return Pool.of(
        head.setClosing(closing).setGranted(lastEpoch),
        kept(items),
        large,
        workers.values(),
        grants,
        setbacks,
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

  static PoolResult noPool(String name) {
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
