package io.ringdaemon.pool;

import io.ringdaemon.node.NodeLife;
import io.ringdaemon.pool.internal.Cause;
import io.ringdaemon.pool.internal.Lists;
import io.ringdaemon.pool.internal.Settings;
import io.ringdaemon.pool.internal.WorkerState;
import io.ringdaemon.pool.internal.elections.Succession;
import io.ringdaemon.pool.internal.placement.Moves;
import io.ringdaemon.proto.EditStamp;
import io.ringdaemon.proto.PoolEdit;
import io.ringdaemon.proto.PoolFailure;
import io.ringdaemon.proto.PoolHost;
import io.ringdaemon.proto.PoolOtherList;
import io.ringdaemon.proto.PoolRecord;
import io.ringdaemon.proto.PoolRenewal;
import io.ringdaemon.proto.PoolRequest;
import io.ringdaemon.proto.PoolResult;
import io.ringdaemon.proto.PoolResult.Decision;
import io.ringdaemon.proto.PoolSettings;
import io.ringdaemon.proto.PoolWorker;
import io.ringdaemon.table.internal.EditStamps;
import io.ringdaemon.time.LeaseTimes;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The rules of a pool or an election. A draft begins as a copy of one version, takes requests and
 * expired timers, and is built into the next version. Its {@link Policy} decides where the two
 * differ. Pure.
 *
 * <p><b>Guarantees:</b> an item becomes free only if its holder releases it with its epoch, or the
 * holder's incarnation is {@linkplain #drop dropped}. That also holds for items that are taken off
 * the list, and for a pool that is removed, because both can be added again.
 */
final class PoolDraft {
  /** Leaves room for a whole list that is being replaced. */
  private static final int MAX_KNOWN = 2 * PoolLimits.MAX_ITEMS;

  /** A worker may have died this long after the date that the leader assumes. */
  private static final long DEATH_UNCERTAINTY = 1_500;

  private final Policy policy;
  private final Room room;
  private final Pool before;
  private final long term;
  private final long version;

  private final Map<String, PoolWorker> workers = new TreeMap<>();
  private final Map<String, Grant> grants;
  private final Setbacks setbacks;
  private final HostCrashes hosts;
  private final TimelineDraft timeline;
  private final SettingsDraft settings;
  private final Set<String> stuck; // counts only for items whose grant is still recalled
  private Map<String, String> nextWorkers; // of items that are recalled, or were until now
  private Items items;
  private boolean exists;
  private boolean closing;
  private boolean lastCrashed; // whether the worker that has gone last has crashed
  private boolean edited;
  private PoolOtherList otherList;
  private List<EditStamp> stamps;
  private Receipts receipts;
  private Optional<NodeLife> stamper = Optional.empty();
  private long lastEpoch;

  /** Each draft needs a {@code room} of its own. */
  PoolDraft(Policy policy, Room room, long term, long version) {
    this.policy = policy;
    this.room = room;
    this.before = room.before();
    this.term = term;
    this.version = version;
    before.workers().forEach(worker -> workers.put(worker.getId(), worker));
    this.grants = new LinkedHashMap<>(before.grants());
    this.setbacks = new Setbacks(before, version);
    this.hosts = new HostCrashes(before, version, workers);
    this.timeline = new TimelineDraft(policy.eventKinds(), room, version);
    this.stuck = new HashSet<>(before.stuck());
    this.items = before.known();
    this.settings = new SettingsDraft(before, version);
    this.nextWorkers = NextWorkers.of(before);
    this.exists = !before.isRemoved();
    this.closing = before.isClosing();
    this.lastCrashed = before.isDown();
    this.otherList = before.otherList();
    this.stamps = before.record().getEditsList();
    this.receipts = new Receipts(before.record().getReceiptsList());
    this.lastEpoch = before.lastEpoch();
  }

  /** Makes this draft stamp its edits in the name of the leader; see {@link EditStamps}. */
  void stampAs(NodeLife leader) {
    stamper = Optional.of(leader);
    if (exists && stamps.isEmpty()) {
      // A release without stamps has stored the list, and may have edited it until then.
      stamps = EditStamps.add(stamps, leader, before.version());
    }
  }

  /** A renewal that is DONE must be answered with {@link Answers}. */
  PoolResult apply(PoolRequest request) {
    Optional<PoolResult> earlier = receipts.answerTo(request, items.listed());
    if (earlier.isPresent()) {
      return earlier.get();
    }
    if (receipts.mayHaveDropped(request, before)) {
      return Decisions.of(Decision.REFUSED, "Somebody else has edited the pool meanwhile.");
    }
    if (!ListEdits.matches(request, exists && !closing, items.listed())) {
      return ListEdits.STALE;
    }
    boolean again = request.getUndoneCount() > 0;
    if (again && (stamper.isEmpty() || !EditStamps.include(request.getUndoneList(), stamps))) {
      return Decisions.of(Decision.REFUSED, EditStamps.EDITED_SINCE);
    }
    boolean creates = request.hasEdit() && (!exists || closing);
    PoolResult result = execute(request);
    receipts = receipts.after(request, result);
    timeline.onListChanged(result, request.getActor());
    if (stamper.isPresent()
        && result.getDecision() == Decision.DONE
        && (creates || PoolEdits.isEdit(request))) {
      stamps = EditStamps.add(again ? request.getUndoneList() : stamps, stamper.get(), version);
    }
    return result;
  }

  private PoolResult execute(PoolRequest request) {
    return switch (request.getKindCase()) {
      case RENEWAL -> renew(request.getRenewal());
      case LEAVE -> leave(request.getLeave(), request.getCrashed());
      case EVICT -> evict(request.getEvict());
      case EDIT -> edit(request.getEdit(), request.getActor());
      case CONFIGURE -> ifOpen(() -> configure(request.getConfigure(), request.getActor()));
      case PROMOTE -> promote(request.getPromote());
      case REMOVE ->
          policy.refusalOfRemoval(before.name(), workers.values()).orElseGet(this::remove);
      case RESIGN -> resign(request.getResign());
      case OUTDATED -> recallBelow(request.getOutdated().getEpochsMap());
      case PIECE, KIND_NOT_SET -> throw new IllegalArgumentException("no request about one pool");
    };
  }

  private PoolResult ifOpen(Supplier<PoolResult> change) {
    return exists && !closing ? change.get() : Decisions.noPool(before.name());
  }

  private PoolResult configure(PoolSettings change, String actor) {
    ItemList list = items.listed();
    return Optional.of(change)
        .filter(it -> it.hasWeightColumn() || it.hasZoneColumn())
        .flatMap(it -> settings.refusal(it, list))
        .orElseGet(
            () -> settings.apply(change, actor, Lists.difference(Map.of(), Map.of(), list.tag())));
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
    return Decisions.DONE;
  }

  private void onReleased(String item, Grant grant, PoolRenewal renewal) {
    boolean byItself = !grant.recalled() && Pool.capacity(renewal.getWorker()) > 0;
    PoolWorker worker = worker(grant.worker());
    Cause cause;
    if (renewal.containsFailed(item)) {
      setbacks.onFailed(item, grant, renewal.getFailedOrThrow(item));
      cause = Cause.FAILED;
    } else if (byItself) {
      setbacks.onEnded(item, grant);
      cause = Cause.FINISHED;
    } else {
      setbacks.onStopped(item, grant);
      cause = grant.recalled() ? timeline.whyRecalled(item) : whyTooMany(worker);
    }
    timeline.onFreed(item, worker, grant.epoch(), cause);
    if (byItself) {
      workers.computeIfPresent(grant.worker(), (id, it) -> policy.onReleasedByItself(it, version));
    }
  }

  private PoolWorker worker(String id) {
    return Objects.requireNonNull(workers.get(id));
  }

  /** Why a worker may not keep a listed item. */
  private Cause whyTooMany(PoolWorker worker) {
    if (settings.get().getPaused()) {
      return Cause.PAUSED;
    }
    if (worker.getDrained()) {
      return Cause.DRAINED;
    }
    return WorkerState.wantsNoItems(worker) ? Cause.LEFT : Cause.BALANCED;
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
      drop(holder.getId(), Cause.LEASE_ENDED);
      lastCrashed = before.isDown(); // this process is alive
    }
    Optional<PoolResult> missing =
        exists && !closing ? Optional.empty() : policy.refusalWhileMissing(before.name());
    if (missing.isPresent()) {
      // Without voters, a leader that has lost its disk may not have got the pool back yet.
      boolean mayBeLost = !exists && before.version() == 0 && renewal.getSeen() > 0;
      return mayBeLost
          ? Decisions.of(
              Decision.WAIT, "The leader doesn't know the pool %s.".formatted(before.name()))
          : missing.get();
    }
    if (renewal.getSeen() > 0) {
      return Decisions.ENDED;
    }
    if (holder != null && workers.containsKey(holder.getId())) {
      return Decisions.of(
          Decision.ID_TAKEN,
          "Another process on %s has the ID %s in %s."
              .formatted(holder.getNode(), holder.getId(), before.name()));
    }
    Optional<PoolResult> full = policy.admit(room, items(), workers.values(), asking);
    if (full.isPresent()) {
      return full.get();
    }
    if (!exists || closing) {
      exists = true;
      closing = false;
      items = policy.firstItems();
    }
    // A new incarnation inherits the pause, so that a worker that keeps failing stays the last
    // choice.
    PoolWorker former = holder == null ? PoolWorker.getDefaultInstance() : holder;
    PoolWorker joining =
        asking.toBuilder()
            .setPaused(former.getPaused())
            .setPause(former.getPause())
            .setWaiting(settings.get().getJoinDelay() > 0)
            .build();
    workers.put(asking.getId(), policy.watchesHosts() ? hosts.onJoin(joining) : joining);
    timeline.onJoined(asking);
    return Decisions.DONE;
  }

  private PoolResult leave(PoolWorker leaving, boolean crashed) {
    PoolWorker stored = workers.get(leaving.getId());
    if (stored != null && stored.getIncarnation().equals(leaving.getIncarnation())) {
      if (crashed) {
        onLost(stored, version);
        onCrash(leaving.getId(), version);
      } else {
        hosts.onLeft(stored);
      }
      drop(leaving.getId(), crashed ? Cause.CRASHED : Cause.LEFT);
    }
    return Decisions.DONE;
  }

  /** Frees nothing. The worker's renewals are refused from now on, so its lease runs out. */
  private PoolResult evict(PoolWorker holder) {
    String id = holder.getId();
    if (before.incarnationOf(holder).isEmpty() || before.stuckOf(id).isEmpty()) {
      return Decisions.of(
          Decision.REFUSED, "The worker %s no longer has a stuck item.".formatted(id));
    }
    // An earlier request of this version may have replaced the incarnation.
    change(id, it -> it.setEvicted(it.getIncarnation().equals(holder.getIncarnation())));
    return Decisions.DONE;
  }

  /** Does nothing if that lead has already ended, so a request can be repeated. */
  private PoolResult resign(long epoch) {
    Grant lead = grants.get(PoolKind.LEAD);
    if (lead != null && lead.epoch() == epoch) {
      recall(PoolKind.LEAD, Cause.RESIGNED);
      change(lead.worker(), worker -> worker.setPassedOver(true));
    }
    return Decisions.DONE;
  }

  /** Does nothing if that candidate leads. */
  private PoolResult promote(String id) {
    Optional<String> refusal = Succession.refusalOfPromotion(before.name(), id, workers.values());
    if (refusal.isPresent()) {
      return Decisions.of(Decision.REFUSED, refusal.get());
    }
    if (isBeforeFirstAssignment()) {
      return Decisions.of(Decision.WAIT, "The election hasn't had its first leader yet.");
    }
    nextWorkers = Map.of(PoolKind.LEAD, id);
    Grant lead = grants.get(PoolKind.LEAD);
    return lead == null || lead.worker().equals(id) ? Decisions.DONE : resign(lead.epoch());
  }

  /** See {@link HighestEpochs}. */
  private PoolResult recallBelow(Map<String, Long> epochs) {
    List.copyOf(grants.entrySet()).stream()
        .filter(grant -> grant.getValue().epoch() < epochs.getOrDefault(grant.getKey(), 0L))
        .forEach(grant -> recall(grant.getKey(), Cause.OUTDATED));
    return Decisions.DONE;
  }

  /** Of several causes, the first counts. */
  private void recall(String item, Cause cause) {
    Grant grant = grants.get(item);
    if (grant != null && !grant.recalled()) {
      grants.put(item, new Grant(grant.worker(), grant.epoch(), true));
      timeline.onRecalled(item, cause);
    }
  }

  private PoolResult edit(PoolEdit edit, String actor) {
    boolean open = exists && !closing;
    if (!open && !ListEdits.replaces(edit)) {
      return Decisions.noPool(before.name());
    }
    if (open && edit.getVerb() == PoolEdit.Verb.CREATE) {
      otherList = edit.hasOtherList() ? edit.getOtherList() : otherList;
      return Decisions.DONE;
    }
    if (edit.getVerb() == PoolEdit.Verb.RESTART) {
      return ListEdits.refusalOfRestart(edit, items.listed()).orElseGet(() -> restart(edit));
    }
    ItemList old = items.listed();
    Items next = ListEdits.apply(edit, items);
    ItemList list = next.listed();
    Optional<PoolResult> refusal =
        refusal(next, edit.getForce())
            .or(() ->
                ListEdits.isProbe(edit)
                    ? Optional.empty()
                    : settings.refusal(edit.getSettings(), list))
            .or(() -> room.takeForList(items(), kept(next), workers.values()));
    if (refusal.isPresent()) {
      return refusal.get();
    }
    Set<String> columns = new HashSet<>(Settings.columns(settings.get()));
    columns.addAll(Settings.columns(settings.with(edit.getSettings())));
    Set<String> withOtherData = list.changedSince(old, columns);
    Predicate<String> differs = item -> !list.contains(item) || withOtherData.contains(item);
    for (String item : grants.keySet().stream().filter(differs).toList()) {
      recall(item, list.contains(item) ? Cause.DATA_CHANGED : Cause.REMOVED);
    }
    setbacks.forget(differs);
    items = next;
    PoolResult answer = old.differenceTo(list);
    edited |=
        !list.names().equals(old.names())
            || (!columns.isEmpty() && answer.getChange().getChanged() > 0);
    exists = true;
    closing = false;
    return settings.apply(edit.getSettings(), actor, answer);
  }

  /** Stops the work on these items, or ends their pause, so that they are assigned anew. */
  private PoolResult restart(PoolEdit edit) {
    edit.getItemsList().forEach(item -> recall(item, Cause.RESTARTED));
    setbacks.forget(Set.copyOf(edit.getItemsList())::contains);
    return items.listed().differenceTo(items.listed());
  }

  private Optional<PoolResult> refusal(Items next, boolean force) {
    if (next.listed().names().isEmpty() && !force) {
      return Optional.of(
          Decisions.of(
              Decision.REFUSED,
              "The list would be empty, which stops all work. If you mean that, use --force, or force=true in the API."));
    }
    if (kept(next).size() > MAX_KNOWN) {
      return Optional.of(
          Decisions.of(
              Decision.FULL,
              "Too many removed items haven't been released yet. Try again when their work has stopped."));
    }
    return PoolLimits.tooLong(next.listed().names().size(), next.listed().bytes())
        .map(why -> Decisions.of(Decision.FULL, why));
  }

  /** Without the unlisted items, unless one of them is held. */
  private Items kept(Items all) {
    return all.unlisted().names().stream().anyMatch(grants::containsKey)
        ? all
        : new Items(all.listed(), ItemList.EMPTY);
  }

  /** The items of the next version. */
  Items items() {
    return kept(items);
  }

  PoolResult remove() {
    if (!exists) {
      return Decisions.noPool(before.name());
    }
    int removed = items.listed().names().size();
    items = ListEdits.unlisting(ItemList.EMPTY, items);
    setbacks.forget(item -> true);
    settings.reset();
    hosts.forgetAll();
    closing = true;

    return PoolResult.newBuilder().setDecision(Decision.DONE).setRemoved(removed).build();
  }

  Collection<PoolWorker> workers() {
    return List.copyOf(workers.values());
  }

  /** Drops a worker whose lease has run out. Unless it was evicted, it counts as crashed. */
  void expire(PoolWorker worker) {
    if (WorkerState.of(worker) == WorkerState.SILENT) {
      onCrash(worker.getId(), worker.getMark() - LeaseTimes.SILENT.toMillis());
    }
    drop(worker.getId(), Cause.LEASE_ENDED);
  }

  private void onCrash(String id, long died) {

    Map<String, Grant> held = new LinkedHashMap<>(grants);
    held.entrySet()
        .removeIf(it ->
            !it.getValue().worker().equals(id)
                || it.getValue().epoch() > died + DEATH_UNCERTAINTY
                || !items.listed().contains(it.getKey()));
    boolean wasBlamed = setbacks.blamesAny(held.keySet());
    policy.onCrash(
        setbacks,
        id,
        held,
        died,
        hosts.mayExplain(worker(id), it -> before.grantsOf(it.getId()).size() < Pool.capacity(it)));
    if (!wasBlamed && setbacks.blamesAny(held.keySet())) {
      hosts.forgetAll();
    }
  }

  /** An item that is known to crash its workers says nothing about their host. */
  private void onLost(PoolWorker worker, long died) {
    Map<String, Grant> held = before.grantsOf(worker.getId());
    if (!setbacks.blamesAny(held.keySet()) && !worker.getEvicted()) {
      hosts.onLost(worker, held.values(), died);
    }
  }

  void forgetHost(PoolHost host) {
    hosts.forget(host);
  }

  /** Frees a worker's items. Only for an incarnation whose work has certainly stopped. */
  private void drop(String id, Cause cause) {
    PoolWorker worker = Objects.requireNonNull(workers.remove(id));
    Cause why = worker.getEvicted() ? Cause.EVICTED : cause;
    // One that wanted no items may have been stopping, so its death says nothing.
    lastCrashed = cause != Cause.LEFT && (lastCrashed || !WorkerState.wantsNoItems(worker));
    grants.forEach((item, grant) -> {
      if (grant.worker().equals(id)) {
        // A worker that leaves may release its last items this way.
        boolean asked = why == Cause.LEFT && grant.recalled();
        timeline.onFreed(item, worker, grant.epoch(), asked ? timeline.whyRecalled(item) : why);
      }
    });
    grants.values().removeIf(grant -> grant.worker().equals(id));
  }

  /** Notes that a worker hasn't renewed its lease lately: see {@link io.ringdaemon.lease.Lease}. */
  void mark(String id) {
    change(id, worker -> worker.setMark(version).setMarkTerm(term));
    onLost(worker(id), version - LeaseTimes.SILENT.toMillis());
  }

  void endJoinDelay(String id) {
    change(id, PoolWorker.Builder::clearWaiting);
  }

  void locateWorkers(WorkerZones zones) {
    zones
        .changes(settings.get(), workers.values())
        .forEach((id, zone) -> change(id, it -> it.setZone(zone)));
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
    grants.forEach((item, grant) -> {
      if (!setbacks.failing().contains(item) || grant.equals(lasting.get(item))) {
        working.add(grant.worker());
      }
    });
    lasting.forEach((item, grant) -> {
      if (grant.equals(grants.get(item))) {
        String failedOn = setbacks.of(item).failedOn();
        if (!working.contains(failedOn)) {
          workers.computeIfPresent(failedOn, (id, it) -> policy.onRecoveredElsewhere(it, version));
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

  /**
   * Returns false if the plan has left moves for the next version. {@code continues}: whether the
   * last plan has.
   */
  boolean assign(boolean continues) {
    Moves moves =
        policy.plan(
            new Policy.Standing(
                room,
                items.listed(),
                settings.get(),
                continues || edited || settings.hasChanged(),
                workers.values(),
                grants,
                nextWorkers,
                setbacks));
    nextWorkers = moves.nextWorkers();
    moves.grants().forEach((item, worker) -> grants.put(item, new Grant(worker, version, false)));
    moves.grants().keySet().forEach(setbacks::resume);
    moves.grants().values().stream().findFirst().map(this::worker).ifPresent(timeline::onGranted);
    for (String item : moves.recalls()) {
      PoolWorker holder = worker(Objects.requireNonNull(grants.get(item)).worker());
      recall(item, items.listed().contains(item) ? whyTooMany(holder) : Cause.REMOVED);
    }
    if (!moves.grants().isEmpty()) {
      lastEpoch = version;
      workers.replaceAll((id, worker) -> worker.toBuilder().clearPassedOver().build());
    }
    return moves.complete();
  }

  /** {@code timestamp}: Unix seconds. */
  Pool build(long timestamp) {
    PoolRecord.Builder head =
        PoolRecord.newBuilder()
            .setName(before.name())
            .setTerm(term)
            .setIndex(version)
            .setTimestamp(timestamp)
            .addAllEdits(stamper.isPresent() ? stamps : List.of());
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
    head.addAllReceipts(receipts.latest());
    settings.addTo(head);
    hosts.addTo(head);
    head.setDown(lastCrashed && policy.isDownAfterCrash(workers.values()));
    if (otherList.getFirstItemsCount() > 0) {
      head.setOtherList(otherList);
    }
    Items kept = items();
    PoolRecord record =
        Pool.recordOf(
            room.addItems(head.setClosing(closing).setGranted(lastEpoch), kept),
            kept,
            workers.values(),
            grants,
            setbacks.histories(),
            setbacks.failing(),
            stuck);
    return new Pool(timeline.addTo(NextWorkers.addTo(record, kept, nextWorkers), kept), kept);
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
}
