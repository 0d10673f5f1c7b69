package io.ringdaemon.pool;

import io.ringdaemon.command.Result;
import io.ringdaemon.proto.PoolRequest;
import io.ringdaemon.proto.PoolResult;
import io.ringdaemon.proto.PoolResult.Decision;
import io.ringdaemon.proto.PoolWorker;
import io.ringdaemon.table.SharedTable;
import io.ringdaemon.table.VersionNumbers;
import io.ringdaemon.text.Failures;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Changes one pool or election while this node leads. It collects requests, and writes them as one
 * version at most four times a second.
 *
 * <p><b>Guarantees:</b> with voters, no two workers hold an item at once. Besides the rules of
 * {@link PoolDraft} and {@link io.ringdaemon.lease.Lease}, that takes three things:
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

  /** A version, and the decisions on the requests that it contains. */
  private record Written(Pool pool, List<PoolResult> decisions) {}

  private final World world;
  private final SharedTable<PoolTable> shared;
  private final VersionNumbers versions;
  private final String name;
  private final PoolKind kind;
  private final PoolTimers timers;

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
  private long wroteAt;

  PoolWriter(
      World world,
      SharedTable<PoolTable> shared,
      VersionNumbers versions,
      PoolKind kind,
      String name) {
    this.kind = kind;
    this.timers = new PoolTimers(kind);
    this.world = world;
    this.shared = shared;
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
    if (timers.isDue(latest, millis()) || confirmed == null) {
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
        return CompletableFuture.completedFuture(PoolDraft.ended());
      }
      timers.renewed(worker, millis());
      Pool stored = confirmed;
      if (stored != null && isUnmarked(stored, worker) && isUnmarked(latest, worker)) {
        if (!PoolDraft.changesNothing(latest, request.getRenewal())) {
          answered.put(worker.getId(), request);
          writeSoon();
        }
        return CompletableFuture.completedFuture(PoolDraft.answer(kind, stored, worker));
      }
    }
    if (waitingBytes > MAX_WAITING_BYTES) {
      return CompletableFuture.completedFuture(
          PoolDraft.result(Decision.WAIT, "Too many changes of this pool are under way."));
    }
    Waiting next = new Waiting(request, new CompletableFuture<>());
    waiting.add(next);
    waitingBytes += request.getSerializedSize();
    writeSoon();
    return next.answer;
  }

  private static boolean isUnmarked(Pool pool, PoolWorker worker) {
    return pool.incarnationOf(worker).filter(it -> it.getMark() == 0).isPresent();
  }

  /**
   * Without voters, the other side of a partition has had a leader too, and its version may win.
   */
  private void checkOwn(Pool latest) {
    if (confirmed != null
        && !latest.isSameVersion(confirmed)
        && (proposed == null || !latest.isSameVersion(proposed))) {
      restart();
    }
  }

  private void writeSoon() {
    if (!writing) {
      writing = true;
      world
          .loop()
          .after(Duration.ofMillis(Math.max(0, wroteAt + MIN_INTERVAL - millis())), this::write);
    }
  }

  private void write() {
    List<Waiting> batch = List.copyOf(waiting);
    List<PoolRequest> renewals = List.copyOf(answered.values());
    waiting.clear();
    waitingBytes = 0;
    answered.clear();
    wroteAt = millis();
    shared
        .applyTo(name, state -> nextVersion(state, renewals, batch))
        .exceptionally(failure -> Result.refused("", Failures.message(failure)))
        .thenAccept(result -> onWritten(result, batch));
  }

  private SharedTable.Outcome<PoolTable, Written> nextVersion(
      SharedTable.State<PoolTable> state, List<PoolRequest> renewals, List<Waiting> batch) {
    Pool before = state.table().pool(name);
    checkOwn(before);
    Instant now = world.now();
    PoolDraft draft =
        new PoolDraft(
            kind,
            before,
            Math.max(state.votedEpoch(), before.record().getTerm()),
            versions.next(
                name,
                before.isRemoved() ? state.table().highestVersion() : before.version(),
                now.toEpochMilli()),
            state.table().roomFor(name, kind));
    renewals.forEach(draft::apply);
    List<PoolResult> decisions = batch.stream().map(it -> draft.apply(it.request)).toList();
    timers.expire(before, draft, millis());
    if (timers.mayAssign(draft, millis())) {
      draft.assign();
    }
    Pool after = draft.build(Math.max(before.record().getTimestamp(), now.getEpochSecond()));
    if (after.differsOnlyInVersion(before) && (confirmed != null || before.isRemoved())) {
      return SharedTable.Outcome.unchanged(new Written(before, decisions), state);
    }
    proposed = after;
    return new SharedTable.Outcome<>(
        new Written(after, decisions),
        state.table().with(new PoolEntry(after)),
        PoolTable.of(List.of(after)),
        Map.of());
  }

  private void onWritten(Result<Written> result, List<Waiting> batch) {
    writing = false;
    result
        .effect()
        .map(Written::pool)
        .filter(pool -> pool.equals(proposed))
        .ifPresent(pool -> confirmed = pool);
    for (int i = 0; i < batch.size(); i++) {
      Waiting asked = batch.get(i);
      int position = i;
      asked.answer.complete(
          result
              .effect()
              .map(written -> answer(asked.request, written.decisions.get(position), written.pool))
              .orElseGet(
                  () ->
                      PoolDraft.result(
                          Decision.WAIT, "The change may not be stored: " + result.why() + ".")));
    }
    if (!waiting.isEmpty() || !answered.isEmpty()) {
      writeSoon();
    }
  }

  private PoolResult answer(PoolRequest request, PoolResult decision, Pool stored) {
    PoolWorker asking = request.getRenewal().getWorker();
    return switch (decision.getDecision()) {
      case DONE ->
          request.hasRenewal()
              ? PoolDraft.answer(kind, stored, asking)
              : request.hasLeave() || request.hasEvict()
                  ? decision
                  : decision.toBuilder().setPool(stored.record()).build();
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
            .filter(holder -> !(holder.hasMax() && holder.getMax() == 0)) // it is leaving
            .filter(holder -> timers.outlives(holder, rival, millis()))
            .isPresent();
    return stays
        ? PoolDraft.result(Decision.ID_TAKEN, taken.getReason() + " Stop it, or use another ID.")
        : PoolDraft.result(
            Decision.WAIT,
            taken.getReason() + " If it has ended, the ID is free when its lease is over.");
  }

  private long millis() {
    return world.nanoTime() / 1_000_000;
  }
}
