package io.ringdaemon.pool;

import io.ringdaemon.command.Result;
import io.ringdaemon.proto.PoolRecord;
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
import java.util.Optional;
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
  private record Written(Pool pool, boolean large, List<PoolResult> decisions) {}

  private final World world;
  private final PoolStore store;
  private final OlderDaemons older;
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
      PoolStore store,
      OlderDaemons older,
      VersionNumbers versions,
      PoolKind kind,
      String name) {
    this.kind = kind;
    this.timers = new PoolTimers(kind);
    this.world = world;
    this.store = store;
    this.older = older;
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
      if (latest.incarnationOf(worker).isPresent()) { // any number of others may be waiting
        timers.renewed(worker, millis());
      }
      Pool stored = confirmed;
      if (stored != null && isUnmarked(stored, worker) && isUnmarked(latest, worker)) {
        if (!PoolDraft.changesNothing(latest, request.getRenewal())) {
          answered.put(worker.getId(), request);
          writeSoon();
        }
        return CompletableFuture.completedFuture(Answers.of(kind, stored, request.getRenewal()));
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
    waiting.clear();
    waitingBytes = 0;
    wroteAt = millis();
    boolean large = store.isLarge(name);
    List<Waiting> edits =
        batch.stream().filter(it -> it.request.hasEdit() || it.request.hasRemove()).toList();
    if (edits.isEmpty() || store.large().isEmpty()) {
      write(batch, large);
      return;
    }
    // A version may only name pieces that are stored, so try the edits first.
    PoolDraft trial = new PoolDraft(kind, store.latest(), name, large, 0, 0);
    edits.forEach(it -> trial.apply(it.request));
    if (!trial.isLarge()) {
      write(batch, false);
      return;
    }
    storePieces(trial, large)
        .thenAccept(
            result -> {
              if (result.getDecision() == Decision.DONE) {
                write(batch, true);
              } else {
                edits.forEach(it -> it.answer.complete(result));
                write(
                    batch.stream().filter(it -> !it.answer.isDone()).toList(), store.isLarge(name));
              }
            });
  }

  private CompletionStage<PoolResult> storePieces(PoolDraft trial, boolean wasLarge) {
    return older
        .refusalOfLargePool()
        .filter(any -> !wasLarge)
        .<CompletionStage<PoolResult>>map(CompletableFuture::completedFuture)
        .orElseGet(
            () -> store.large().orElseThrow().storePieces(trial.items(), store.latest().pool(name)))
        .exceptionally(
            failure ->
                PoolDraft.result(
                    Decision.WAIT, "The list isn't stored: " + Failures.message(failure) + "."));
  }

  private void write(List<Waiting> batch, boolean large) {
    List<PoolRequest> renewals = List.copyOf(answered.values());
    answered.clear();
    (large
            ? writeLarge(renewals, batch)
            : store
                .main()
                .shared()
                .applyTo(name, state -> nextVersion(state, false, renewals, batch)))
        .exceptionally(failure -> Result.refused("", Failures.message(failure)))
        .thenAccept(result -> onWritten(result, batch));
  }

  private CompletionStage<Result<Optional<Written>>> writeLarge(
      List<PoolRequest> renewals, List<Waiting> batch) {
    LargePools large = store.large().orElseThrow();
    Pool inMain = store.main().latest().pool(name);
    if (!large.has(name)) {
      // Until its placeholder is written, the latest version doesn't show whom the next one drops.
      confirmed = null;
    }
    return large
        .entries()
        .shared()
        .applyTo(name, state -> nextVersion(state, true, renewals, batch))
        .thenCompose(
            result ->
                result.effect().flatMap(written -> written).isEmpty()
                    ? CompletableFuture.completedFuture(result)
                    : large
                        .storePlaceholder(inMain, result.effect().orElseThrow().orElseThrow().pool)
                        .thenApply(
                            placed ->
                                placed.effect().orElse(false)
                                    ? result
                                    : Result.refused("", placed.why())));
  }

  /** The result is empty if the version doesn't belong into this table, or can't be made now. */
  private SharedTable.Outcome<PoolTable, Optional<Written>> nextVersion(
      SharedTable.State<PoolTable> state,
      boolean large,
      List<PoolRequest> renewals,
      List<Waiting> batch) {
    if (!store.main().isWritable()
        || store.whyUnavailable(name).isPresent()
        || (store.isLarge(name) && !large)) {
      return SharedTable.Outcome.unchanged(Optional.empty(), state);
    }
    PoolTable table = store.latest();
    Pool before = table.pool(name);
    checkOwn(before);
    Instant now = world.now();
    PoolRecord leftover =
        state.table().pool(name).record(); // of an earlier attempt to make it large
    long last =
        Math.max(
            leftover.getIndex(), before.isRemoved() ? table.highestVersion() : before.version());
    long term =
        Math.max(state.votedEpoch(), Math.max(leftover.getTerm(), before.record().getTerm()));
    PoolDraft draft =
        new PoolDraft(
            kind, table, name, large, term, versions.next(name, last, now.toEpochMilli()));
    renewals.forEach(draft::apply);
    List<PoolResult> decisions = batch.stream().map(it -> draft.apply(it.request)).toList();
    for (int i = 0; i < batch.size(); i++) {
      PoolRequest request = batch.get(i).request;
      if (request.hasRenewal() && decisions.get(i).getDecision() == Decision.DONE) {
        timers.renewed(request.getRenewal().getWorker(), millis()); // it may have just joined
      }
    }
    timers.expire(before, draft, millis());
    if (timers.mayAssign(draft, millis())) {
      draft.assign();
    }
    Pool after = draft.build(Math.max(before.record().getTimestamp(), now.getEpochSecond()));
    if (draft.isLarge() != large || (large && !store.large().orElseThrow().hasPieces(after))) {
      return SharedTable.Outcome.unchanged(Optional.empty(), state);
    }
    if (after.differsOnlyInVersion(before) && (confirmed != null || before.isRemoved())) {
      return SharedTable.Outcome.unchanged(
          Optional.of(new Written(before, large, decisions)), state);
    }
    proposed = after;
    return StoredTable.writing(
        List.of(after), Optional.of(new Written(after, large, decisions)), state);
  }

  private void onWritten(Result<Optional<Written>> result, List<Waiting> batch) {
    writing = false;
    Optional<Written> written = result.effect().flatMap(it -> it);
    written
        .map(Written::pool)
        .filter(pool -> pool.equals(proposed))
        .ifPresent(pool -> confirmed = pool);
    String why = result.why().isEmpty() ? "the pool has changed meanwhile" : result.why();
    for (int i = 0; i < batch.size(); i++) {
      Waiting asked = batch.get(i);
      asked.answer.complete(
          written.isPresent()
              ? answer(asked.request, written.get().decisions.get(i), written.get())
              : PoolDraft.result(Decision.WAIT, "The change may not be stored: " + why + "."));
    }
    if (!waiting.isEmpty() || !answered.isEmpty()) {
      writeSoon();
    }
  }

  private PoolResult answer(PoolRequest request, PoolResult decision, Written written) {
    Pool stored = written.pool;
    PoolWorker asking = request.getRenewal().getWorker();
    return switch (decision.getDecision()) {
      case DONE ->
          request.hasRenewal()
              ? Answers.of(kind, stored, request.getRenewal())
              : request.hasLeave() || request.hasEvict()
                  ? decision
                  : decision.toBuilder().setPool(stored.record()).setLarge(written.large).build();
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
