package io.ringdaemon.pool;

import io.ringdaemon.command.Result;
import io.ringdaemon.member.RingMember;
import io.ringdaemon.pool.Place.Version;
import io.ringdaemon.pool.internal.WorkerState;
import io.ringdaemon.proto.PoolRequest;
import io.ringdaemon.proto.PoolResult;
import io.ringdaemon.proto.PoolResult.Decision;
import io.ringdaemon.proto.PoolWorker;
import io.ringdaemon.table.DiskWait;
import io.ringdaemon.table.VersionNumbers;
import io.ringdaemon.text.Failures;
import io.ringdaemon.time.World;
import io.ringdaemon.time.internal.Lane;
import io.ringdaemon.time.internal.WorkQueue;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Changes one pool or election while this node leads. It collects requests, and writes them as one
 * version at most four times a second.
 *
 * <p><b>Guarantees:</b> with voters, etcd or Consul, no two workers hold an item at once. Below,
 * "the voters" also stands for these stores. Besides the rules of {@link PoolDraft} and {@link
 * io.ringdaemon.lease.Lease}, that takes three things:
 *
 * <ul>
 *   <li>Workers are only told versions that the voters have stored.
 *   <li>A leader writes the pool once before its first answer. The version that it has found may
 *       exist on too few voters, or be replaced by one that an earlier leader left on another node.
 *   <li>A lease is only confirmed if the worker has no mark in the stored version, nor in one that
 *       is being stored. Other renewals don't wait for a write, so a slow disk stops no work.
 * </ul>
 *
 * <p><b>Threading:</b> confined to the loop. <b>Bounds:</b> {@link #MAX_WAITING_BYTES}, and one
 * renewal for each worker.
 */
@SuppressWarnings("FutureReturnValueIgnored") // the answers carry every failure
final class PoolWriter {
  private static final long MIN_INTERVAL = 250;
  private static final int MAX_WAITING_BYTES = 1 << 20;

  private record Waiting(PoolRequest request, CompletableFuture<PoolResult> answer) {}

  private final World world;
  private final WorkQueue work;
  private final PoolStore store;
  private final VersionNumbers versions;
  private final String name;
  private final Policy policy;
  private final PoolTimers timers;
  private final WorkerZones zones;

  /** Requests that are answered once the next version is stored. */
  private final List<Waiting> waiting = new ArrayList<>();

  private int waitingBytes;

  /** Renewals that have been answered, but whose changes aren't written yet; by worker. */
  private final Map<String, PoolRequest> answered = new LinkedHashMap<>();

  /** The last version of this term that the voters have stored; null before the first. */
  private @Nullable Pool confirmed;

  /** The last version that was made in this term. */
  private @Nullable Pool proposed;

  private boolean writing; // or waiting for its turn to write
  private boolean hasMovesLeft; // from the last plan
  private long wroteAt;
  private long floor;

  PoolWriter(
      World world,
      PoolStore store,
      VersionNumbers versions,
      Policy policy,
      RingMember member,
      String name) {
    this.zones = new WorkerZones(member::ring);
    this.policy = policy;
    this.timers = new PoolTimers(policy, store::millisAlone, member.silenceClock());
    this.world = world;
    this.work = WorkQueue.of(world.loop());
    this.store = store;
    this.versions = versions;
    this.name = name;
    this.wroteAt = millis() - MIN_INTERVAL;
  }

  /** This node has begun to lead, or another leader's version has replaced its own. */
  void restart() {
    confirmed = null;
    proposed = null;
    timers.countAnew();
  }

  void onTakeover(Pool pool, Duration leaseAge) {
    timers.onTakeover(pool, leaseAge, millis());
  }

  /** Makes the next write store a version above this one, even if nothing else changes. */
  void exceed(long version) {
    floor = version;
  }

  boolean isIdle() {
    return !writing;
  }

  /** On every node, for the version in its store. */
  void see(Pool pool) {
    timers.see(pool, millis());
  }

  /** On the leader, several times a second. */
  void tick(Pool latest) {
    checkOwn(latest);
    if (timers.isDue(latest, millis())
        || confirmed == null
        || hasMovesLeft
        || !zones.changes(latest.settings(), latest.workers()).isEmpty()) {
      writeSoon();
    }
  }

  /**
   * Only while this node may change the table. {@code latest} includes versions that aren't stored
   * yet.
   */
  CompletionStage<PoolResult> submit(PoolRequest request, Pool latest) {
    checkOwn(latest);
    if (request.hasRenewal()) {
      PoolWorker worker = request.getRenewal().getWorker();
      if (latest.hasEvicted(worker)) { // a refusal is safe even if that version is never stored
        return CompletableFuture.completedFuture(Decisions.ENDED);
      }
      if (latest.incarnationOf(worker).isPresent()) { // timers of others would push out its timer
        timers.renewed(worker, millis());
      }
      Pool stored = confirmed;
      if (stored != null && isUnmarked(stored, worker) && isUnmarked(latest, worker)) {
        if (!PoolDraft.changesNothing(latest, request.getRenewal())) {
          answered.put(worker.getId(), request);
          writeSoon();
        }
        return CompletableFuture.completedFuture(Answers.of(policy, stored, request.getRenewal()));
      }
    }
    if (!mustLast(request)) {
      return enqueue(request);
    }
    return store
        .diskWait(name)
        .ifWritable(() -> enqueue(request).thenApply(answer -> Result.done("", answer)))
        .thenApply(result -> result.effect().orElseGet(() -> Decisions.undecided(result.why())));
  }

  /** A renewal that a crash has lost is repeated, and a lost leave ends with the worker's lease. */
  private static boolean mustLast(PoolRequest request) {
    return !request.hasRenewal() && !request.hasLeave();
  }

  private CompletionStage<PoolResult> enqueue(PoolRequest request) {
    if (waitingBytes > MAX_WAITING_BYTES) {
      return CompletableFuture.completedFuture(
          Decisions.of(Decision.WAIT, "Too many changes of this pool are under way."));
    }
    Waiting next = new Waiting(request, new CompletableFuture<>());
    waiting.add(next);
    waitingBytes += request.getSerializedSize();
    writeSoon();
    return next.answer;
  }

  private static boolean isUnmarked(Pool pool, PoolWorker worker) {
    return pool.incarnationOf(worker).filter(it -> !WorkerState.isMarked(it)).isPresent();
  }

  /**
   * Starts anew if the latest version isn't this writer's. Without voters, the other side of a
   * partition has had a leader too, and its version may have won.
   */
  private void checkOwn(Pool latest) {
    if (confirmed != null
        && !latest.isSameVersion(confirmed)
        && (proposed == null || !latest.isSameVersion(proposed))) {
      timers.onOtherLeader();
      restart();
    }
  }

  private void writeSoon() {
    if (!writing) {
      writing = true;
      Duration pause = Duration.ofMillis(Math.max(0, wroteAt + MIN_INTERVAL - millis()));
      world.loop().after(pause, () -> work.execute(Lane.TABLES, this::write));
    }
  }

  private void write() {
    List<Waiting> batch = List.copyOf(waiting);
    waiting.clear();
    waitingBytes = 0;
    wroteAt = millis();
    List<Waiting> edits =
        batch.stream().filter(it -> it.request.hasEdit() || it.request.hasRemove()).toList();
    Room room = store.room(name);
    if (edits.isEmpty()) {
      write(batch, store.place(room));
      return;
    }
    // The list decides where a version is stored, so try the edits first.
    PoolDraft trial = new PoolDraft(policy, room, 0, 0);
    store.stamper().ifPresent(trial::stampAs);
    batch.stream()
        .filter(it -> edits.contains(it) || it.request.hasConfigure())
        .forEach(it -> trial.apply(it.request));
    Place place = store.place(room);
    // Each of the three steps reads the whole list, so other work may come between them.
    Executor nextStep =
        room.isLarge() ? step -> work.executeLater(Lane.TABLES, step) : Runnable::run;
    CompletableFuture.completedFuture(trial.items())
        .thenComposeAsync(place::prepare, nextStep)
        .thenAcceptAsync(
            result -> {
              if (result.getDecision() == Decision.DONE) {
                write(batch, place);
              } else {
                edits.forEach(it -> it.answer.complete(result));
                write(
                    batch.stream().filter(it -> !it.answer.isDone()).toList(),
                    store.place(store.room(name)));
              }
            },
            nextStep);
  }

  private void write(List<Waiting> batch, Place place) {
    List<PoolRequest> renewals = List.copyOf(answered.values());
    answered.clear();
    if (place.isMove()) {
      // Until the move is complete, the store shows the old version as the latest. The new one may
      // mark or drop a worker, so no lease may be confirmed without a write.
      confirmed = null;
    }
    List<Version> made = new ArrayList<>();
    place
        .store(
            base -> {
              Optional<Version> next = nextVersion(place, base, renewals, batch);
              next.ifPresent(made::add);
              return next;
            },
            batch.stream().anyMatch(it -> PoolEdits.isEdit(it.request)))
        .exceptionally(failure -> Result.refused("", Failures.message(failure)))
        .thenCompose(
            result -> DiskWait.onceSaved(result, () -> sync(result.effect().orElseThrow(), batch)))
        .thenAccept(result -> onWritten(place, result, batch, !made.isEmpty()));
  }

  /** Only edits and grants wait for the leader's disk, so that workers can go on and leave. */
  private CompletionStage<Optional<String>> sync(Version stored, List<Waiting> batch) {
    if (confirmed != null
        && confirmed.lastEpoch() == stored.pool().lastEpoch()
        && batch.stream().noneMatch(it -> mustLast(it.request))) {
      return CompletableFuture.completedFuture(Optional.empty());
    }
    var sync = store.diskWait(name).sync();
    for (int i = 0; i < batch.size(); i++) {
      if (batch.get(i).request.hasLeave()) {
        batch.get(i).answer.complete(stored.decisions().get(i));
      }
    }
    return sync;
  }

  /** Empty if the version can't be stored in this place now. */
  private Optional<Version> nextVersion(
      Place place, Place.Base base, List<PoolRequest> renewals, List<Waiting> batch) {
    Pool before = base.room().before();
    checkOwn(before);
    Instant now = world.now();
    long version = versions.next(name, Math.max(base.lastVersion(), floor), now.toEpochMilli());
    PoolDraft draft = new PoolDraft(policy, base.room(), base.term(), version);
    store.stamper().ifPresent(draft::stampAs);
    renewals.forEach(draft::apply);
    List<PoolResult> decisions = batch.stream().map(it -> draft.apply(it.request)).toList();
    for (int i = 0; i < batch.size(); i++) {
      PoolRequest request = batch.get(i).request;
      if (request.hasRenewal() && decisions.get(i).getDecision() == Decision.DONE) {
        timers.renewed(request.getRenewal().getWorker(), millis()); // it may have just joined
      }
    }
    timers.expire(before, draft, millis());
    draft.locateWorkers(zones);
    if (timers.mayAssign(draft, millis())) {
      hasMovesLeft = !draft.assign(hasMovesLeft);
    }
    Pool after = draft.build(Math.max(before.record().getTimestamp(), now.getEpochSecond()));
    if (!place.accepts(base.room(), after)) {
      return Optional.empty();
    }
    if (after.differsOnlyInVersion(before)
        && (confirmed != null || before.isRemoved())
        && before.version() >= floor) {
      return Optional.of(new Version(before, decisions));
    }
    proposed = after;
    return Optional.of(new Version(after, decisions));
  }

  private void onWritten(
      Place place, Result<Version> result, List<Waiting> batch, boolean wasApplied) {
    writing = false;
    Optional<Version> written = result.effect();
    written
        .map(Version::pool)
        .filter(pool -> pool.equals(proposed))
        .ifPresent(pool -> confirmed = pool);
    for (int i = 0; i < batch.size(); i++) {
      Waiting asked = batch.get(i);
      asked.answer.complete(
          written.isPresent()
              ? answer(asked.request, written.get().decisions().get(i), written.get().pool(), place)
              : Decisions.of(Decision.WAIT, "The change may not be stored: " + result.why() + ".")
                  .toBuilder()
                  .setUnknown(wasApplied && !PoolEdits.isRepeatable(asked.request))
                  .build());
    }
    if (!waiting.isEmpty() || !answered.isEmpty()) {
      writeSoon();
    }
  }

  private PoolResult answer(PoolRequest request, PoolResult decision, Pool stored, Place place) {
    PoolWorker asking = request.getRenewal().getWorker();
    return switch (decision.getDecision()) {
      case DONE ->
          request.hasRenewal()
              ? Answers.of(policy, stored, request.getRenewal())
              : request.hasLeave() || request.hasEvict()
                  ? decision
                  : place.withVersion(decision, stored);
      case ID_TAKEN -> refuseOrWait(decision, stored, asking);
      default -> decision;
    };
  }

  /**
   * A process that restarts with its old ID must only wait. A second one beside the first is a
   * mistake.
   */
  private PoolResult refuseOrWait(PoolResult taken, Pool pool, PoolWorker rival) {
    boolean stays =
        pool.worker(rival.getId())
            .filter(holder -> !WorkerState.wantsNoItems(holder)) // otherwise it is leaving
            .filter(holder -> timers.outlives(holder, rival, millis()))
            .isPresent();
    return stays
        ? Decisions.of(Decision.ID_TAKEN, taken.getReason() + " Stop it, or use another ID.")
        : Decisions.of(
            Decision.WAIT,
            taken.getReason() + " If it has ended, the ID is free when its lease is over.");
  }

  private long millis() {
    return world.nanoTime() / 1_000_000;
  }
}
