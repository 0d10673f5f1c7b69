package io.ringdaemon.pool;

import io.ringdaemon.command.Result;
import io.ringdaemon.kv.Difference;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.member.LeaderCommands;
import io.ringdaemon.member.RingMember;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.pool.PoolCodec.LeaderRequest;
import io.ringdaemon.proto.PoolEpochs;
import io.ringdaemon.proto.PoolRequest;
import io.ringdaemon.proto.PoolResult;
import io.ringdaemon.proto.PoolResult.Decision;
import io.ringdaemon.proto.PoolWorker;
import io.ringdaemon.proto.SnapshotRequest;
import io.ringdaemon.proto.SnapshotResult;
import io.ringdaemon.snapshot.internal.SnapshotPort;
import io.ringdaemon.table.SharedTable;
import io.ringdaemon.table.TableDisk;
import io.ringdaemon.table.TableStore;
import io.ringdaemon.table.internal.UndoneEdits;
import io.ringdaemon.time.LeaseTimes;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * One node's part in the pools, or in the elections, of a ring. It passes requests to the leader's
 * {@link PoolKeeper}.
 *
 * <p>A renewal that changes nothing waits here for up to two seconds before it is passed on. If
 * gossip shows a change for that worker meanwhile, it is passed on at once. So workers ask seldom,
 * and still hear of a change quickly.
 *
 * <p>As a <i>stand-in</i> for the daemon of another host, it passes a request on as it is: the
 * worker keeps its host, and a lead isn't reported here.
 *
 * <p><b>Threading:</b> confined to the loop, except for methods that say otherwise. <b>Bounds:</b>
 * one entry for each request that waits.
 */
@SuppressWarnings("FutureReturnValueIgnored") // the answers carry every failure
public final class PoolMember {
  /** A request is repeated this long, which outlasts a planned change of leader. */
  private static final long PATIENCE = 2_000;

  /**
   * The same for an edit, which its client doesn't repeat. This outlasts the failure of a leader.
   */
  private static final long EDIT_PATIENCE = 5_000;

  /** The same for each step of an upload, which is too much work to begin again. */
  private static final long UPLOAD_PATIENCE = 20_000;

  /**
   * A voter stores a version before the leader may tell it to workers. If the leader's answer is
   * older than this node's copy, the renewal is repeated with this pause, for {@link
   * #CATCH_UP_TIME}.
   */
  private static final Duration CATCH_UP_PAUSE = Duration.ofMillis(40);

  private static final long CATCH_UP_TIME = 200;

  /**
   * Renewals that change nothing are passed on together, because waking up costs more than a
   * renewal.
   */
  private static final long BATCH_INTERVAL = 1_000;

  private static final int MANY_WORKERS = 20;

  private static final Duration REPORT_INTERVAL = Duration.ofSeconds(2);

  private final PoolKind kind;
  private final Policy policy;
  private final World world;
  private final NodeLife self;
  private final RingMember member;
  private final PoolKeeper keeper;
  private final LeaderCommands<LeaderRequest, PoolResult> commands;
  private final SnapshotPort snapshots;
  private final List<KvStore.Watch> watches;
  private final Set<Renewal> held = new LinkedHashSet<>();
  private final Optional<LocalLeads> leads;
  private final Map<String, Upload> uploads = new ConcurrentHashMap<>(); // the latest of each pool
  private final HighestEpochs epochs = new HighestEpochs();
  private final UndoneEdits<Pool> undone;
  private final List<Consumer<List<String>>> listeners = new ArrayList<>();
  private boolean reporting; // outdated grants were reported, and will be looked for again
  private boolean stopped;
  private volatile PoolTable table = PoolTable.EMPTY;
  private volatile Set<String> incomplete = Set.of();

  /** A worker's request. */
  private final class Renewal {
    private final PoolRequest asked;
    private final CompletableFuture<PoolResult> answer;
    private final long arrived = millis();

    private Renewal(PoolRequest asked, CompletableFuture<PoolResult> answer) {
      this.asked = asked;
      this.answer = answer;
    }

    private PoolRequest request() {
      PoolRequest.Builder request = asked.toBuilder();
      if (!asked.getStandIn()) {
        request
            .getRenewalBuilder()
            .getWorkerBuilder()
            .setNode(self.name())
            .setDrained(member.drained());
      }
      return PoolKeeper.withStoredDrain(request.build(), table.pool(asked.getPool()));
    }

    /** The last version that changed this worker's items, as far as this node knows. */
    private long lastChange() {
      return table
          .pool(asked.getPool())
          .incarnationOf(asked.getRenewal().getWorker())
          .map(PoolWorker::getChanged)
          .orElse(0L);
    }

    private boolean isOfSameWorker(Renewal other) {
      PoolWorker worker = asked.getRenewal().getWorker();
      PoolWorker another = other.asked.getRenewal().getWorker();
      return worker.getIncarnation().equals(another.getIncarnation())
          && worker.getId().equals(another.getId())
          && asked.getPool().equals(other.asked.getPool());
    }

    private boolean hasNews() {
      return lastChange() > asked.getRenewal().getSeen()
          || !PoolDraft.changesNothing(table.pool(asked.getPool()), request().getRenewal());
    }
  }

  /** Starts to take part. {@code disks} has one for each of the kind's {@link PoolKind#tables}. */
  public PoolMember(
      PoolKind kind,
      World world,
      TableStore tables,
      NodeLife self,
      RingMember member,
      Function<String, TableDisk<PoolTable>> disks) {
    this.kind = kind;
    this.policy =
        switch (kind) {
          case POOL -> new PoolPolicy();
          case ELECTION -> new ElectionPolicy();
        };
    this.leads = policy.newLocalLeads();
    this.world = world;
    this.self = self;
    this.member = member;
    var context =
        new SharedTable.Context(
            world, tables, self, member::ring, member::decider, member.majority());
    this.keeper = new PoolKeeper(kind, policy, context, member, disks);
    this.commands =
        member.deciderCommands(
            keeper.store().main().key().name(),
            tables.courier(),
            keeper,
            new PoolCodec.Commands(),
            result -> PoolCodec.memory(result.getSerializedSize()));
    this.snapshots =
        new SnapshotPort(
            world,
            member,
            keeper.store().main().key().name(),
            tables.courier(),
            new PoolSnapshots(world, kind, keeper));
    this.undone =
        new UndoneEdits<>(
            world.loop(),
            keeper.store().main().shared()::reportUndoneEdits,
            new PoolEdits(this::submit));
    seeEdits(keeper.store()::atStart);
    this.watches = keeper.store().watch(this::onTable);
  }

  private void seeEdits(Supplier<PoolTable> next) {
    if (keeper.store().stamper().isPresent()) {
      undone.see(
          table, next.get(), entry -> Optional.of(entry.pool()).filter(keeper.store()::isKnown));
    }
  }

  private void onTable() {
    PoolTable value = keeper.store().local();
    Set<String> lacking = keeper.store().incomplete();
    // Other threads must find a pool either here or in the table.
    incomplete = Stream.concat(incomplete.stream(), lacking.stream()).collect(Collectors.toSet());
    seeEdits(() -> value);
    PoolTable before = table;
    table = value;
    incomplete = lacking;
    // With voters, even an empty table is stored, so a voter without one is known to have lost its
    // disk.
    if (!value.entries().isEmpty() || member.majority().isPresent()) {
      keeper.start();
    }
    if (!held.isEmpty()) {
      world
          .loop()
          .execute(() -> held.stream().filter(Renewal::hasNews).toList().forEach(this::passOn));
    }
    if (!keeper.store().isStrong()) {
      epochs.see(value);
      reportOutdated();
    }
    Difference<PoolTable> difference = before.differenceTo(value);
    List<String> changed =
        Stream.concat(difference.entries().content().stream(), difference.dropped().stream())
            .filter(name -> !before.pool(name).isSameVersion(value.pool(name)))
            .toList();
    listeners.forEach(listener -> listener.accept(changed));
  }

  private void reportOutdated() {
    Map<String, Map<String, Long>> outdated = epochs.outdated();
    if (reporting || stopped || outdated.isEmpty()) {
      return;
    }
    reporting = true;
    world
        .loop()
        .execute(() ->
            outdated.forEach((pool, items) ->
                send(
                    PoolRequest.newBuilder()
                        .setPool(pool)
                        .setOutdated(PoolEpochs.newBuilder().putAllEpochs(items))
                        .build())));
    world
        .loop()
        .after(
            REPORT_INTERVAL,
            () -> {
              reporting = false;
              reportOutdated();
            });
  }

  /**
   * Calls {@code listener} on the loop with the names whose entry or {@link #localLeader} may have
   * changed.
   */
  public void listen(Consumer<List<String>> listener) {
    listeners.add(listener);
  }

  /**
   * The leader of an election, if it has its lease from this daemon. Empty once this daemon has
   * departed, which {@link ReportedLeads} relies on. Any thread.
   */
  public Optional<Holder> localLeader(String election) {
    return leads
        .filter(any -> !member.hasDeparted())
        .flatMap(it -> it.of(table.pool(election), millis()));
  }

  /** Has the leader take one step of saving or restoring a snapshot. This is no stable API. */
  public CompletionStage<Result<SnapshotResult>> transfer(SnapshotRequest step) {
    return snapshots.submit(step);
  }

  public void stop() {
    stopped = true;
    watches.forEach(KvStore.Watch::cancel);
    undone.stop();
    commands.stop();
    snapshots.stop();
    keeper.stop();
  }

  /** Any thread. */
  public PoolTable table() {
    return table;
  }

  /** How much of its nearest limit the table takes: from 0 to about 1. Any thread. */
  public double fullness() {
    return Room.fullness(kind, table.pools());
  }

  /** Why this node leads but can't change pools; empty if it can. Any thread. */
  public Optional<String> obstacle() {
    return keeper.store().obstacle();
  }

  /** See {@link WithoutGossip}. If one of them leads, all work stops. Any thread. */
  public List<String> daemonsWithoutGossip() {
    return keeper.store().withoutGossip().ids();
  }

  /**
   * The large pools of which this node lacks a part, and which {@link #table} therefore lacks. Any
   * thread.
   */
  public Set<String> incomplete() {
    return incomplete;
  }

  /** Refuses to create what some daemon couldn't keep if it led. */
  private Optional<PoolResult> refusal(PoolRequest request) {
    return table.pool(request.getPool()).isRemoved() && policy.creates(request)
        ? keeper.store().withoutGossip().refusal(kind)
        : Optional.empty();
  }

  /**
   * Completes {@code answer} with the decision, or with WAIT if there was none within a few
   * seconds.
   */
  public void submit(PoolRequest request, CompletableFuture<PoolResult> answer) {
    onRequest(request);
    Optional<PoolResult> refusal = refusal(request);
    if (refusal.isPresent()) {
      answer.complete(refusal.get());
      return;
    }
    long patience = patience(request);
    Function<PoolRequest, CompletionStage<PoolResult>> send =
        step -> attempt(step, millis() + patience, answer);
    (Upload.isNeeded(request) ? upload(request, send) : send.apply(request))
        .thenAccept(result -> answerWhenShown(result, millis() + PATIENCE, answer));
  }

  private CompletionStage<PoolResult> upload(
      PoolRequest request, Function<PoolRequest, CompletionStage<PoolResult>> send) {
    String pool = request.getPool();
    Upload upload = new Upload(world, request, send);
    uploads.put(pool, upload);
    return upload.start().whenComplete((result, failure) -> uploads.remove(pool, upload));
  }

  /**
   * How much of the long list that this node is sending to the leader is stored, from 0 to 1; empty
   * if it sends none for this pool. Any thread.
   */
  public Optional<Double> uploadProgress(String pool) {
    return Optional.ofNullable(uploads.get(pool)).map(Upload::progress);
  }

  private static long patience(PoolRequest request) {
    if (Upload.isNeeded(request)) {
      return UPLOAD_PATIENCE;
    }
    return request.hasEdit()
            || request.hasRemove()
            || request.hasConfigure()
            || request.hasPromote()
        ? EDIT_PATIENCE
        : PATIENCE;
  }

  private CompletionStage<PoolResult> submit(PoolRequest request) {
    CompletableFuture<PoolResult> answer = new CompletableFuture<>();
    submit(request, answer);
    return answer;
  }

  /** Gives the new version some time to arrive here, so that the client's next request sees it. */
  private void answerWhenShown(
      PoolResult result, long until, CompletableFuture<PoolResult> answer) {
    if (keeper.store().awaits(table, result) && millis() < until) {
      world.loop().after(CATCH_UP_PAUSE, () -> answerWhenShown(result, until, answer));
    } else {
      answer.complete(result);
    }
  }

  private void onRequest(PoolRequest request) {
    changeLeads(request.getPool(), it -> it.onRequest(request));
  }

  private void changeLeads(String election, Consumer<LocalLeads> change) {
    if (leads.isPresent()) {
      change.accept(leads.get());
      listeners.forEach(listener -> listener.accept(List.of(election)));
    }
  }

  private void answer(Renewal renewal, PoolResult result) {
    if (!renewal.asked.getStandIn()) {
      changeLeads(
          renewal.asked.getPool(), it -> it.onAnswer(renewal.request(), result, renewal.arrived));
    }
    renewal.answer.complete(result);
  }

  private CompletionStage<PoolResult> attempt(
      PoolRequest request, long until, CompletableFuture<PoolResult> client) {
    return new PoolAttempts(
            world,
            commands,
            table.pool(request.getPool()),
            () -> millis() >= until || client.isDone(),
            request)
        .submit();
  }

  /**
   * The same for a renewal, which may be delayed by up to {@code wait}. The lease in the answer
   * counts from now. A renewal whose answer is cancelled isn't passed on.
   */
  public void renew(PoolRequest request, Duration wait, CompletableFuture<PoolResult> answer) {
    onRequest(request);
    Optional<PoolResult> refusal = refusal(request);
    if (refusal.isPresent()) {
      answer.complete(refusal.get());
      return;
    }
    Renewal renewal = new Renewal(request, answer);
    // An earlier request that still waits would undo this one. It gets the same answer instead.
    for (Renewal earlier : held.stream().filter(renewal::isOfSameWorker).toList()) {
      held.remove(earlier);
      answer.whenComplete((result, failure) ->
          earlier.answer.complete(
              failure == null ? result : Decisions.undecided("a later request was aborted")));
    }
    if (wait.isZero() || renewal.hasNews()) {
      ask(renewal);
      return;
    }
    // With many workers, renewals are held twice as long. That is still less than
    // LeaseTimes.SILENT, after which the leader would mark the worker.
    int intervals = table.pool(request.getPool()).workers().size() > MANY_WORKERS ? 2 : 1;
    long hold = intervals * BATCH_INTERVAL - Math.floorMod(millis(), BATCH_INTERVAL);
    long lease = request.getRenewal().getWorker().getLease();
    long limit = Math.min(wait.toMillis(), lease / (lease < LeaseTimes.SHORT.toMillis() ? 10 : 5));
    held.add(renewal);
    world.loop().after(Duration.ofMillis(Math.min(hold, limit)), () -> passOn(renewal));
  }

  private void passOn(Renewal renewal) {
    if (held.remove(renewal)) {
      ask(renewal);
    }
  }

  private void ask(Renewal renewal) {
    ask(renewal, millis());
  }

  private void ask(Renewal renewal, long firstAsked) {
    if (renewal.answer.isDone()) {
      return;
    }
    long sent = millis();
    send(renewal.request())
        .thenApply(result -> keeper.store().withNames(renewal.asked.getPool(), result))
        .thenAccept(result -> {
          boolean done = result.getDecision() == Decision.DONE;
          if (result.getDecision() == Decision.WAIT && millis() - renewal.arrived < PATIENCE) {
            world.loop().after(PoolAttempts.PAUSE, () -> ask(renewal, firstAsked));
          } else if (done
              && result.getVersion() < renewal.lastChange()
              && millis() - firstAsked < CATCH_UP_TIME) {
            world.loop().after(CATCH_UP_PAUSE, () -> ask(renewal, firstAsked));
          } else {
            // The leader starts the lease after "sent". Subtract 1 ms, because both times are
            // rounded.
            long delay = Math.max(0, sent - renewal.arrived - 1);
            answer(
                renewal,
                done ? result.toBuilder().setLease(result.getLease() + delay).build() : result);
          }
        });
  }

  /** Never fails. */
  private CompletionStage<PoolResult> send(PoolRequest request) {
    return PoolAttempts.once(commands, request, "");
  }

  private long millis() {
    return world.nanoTime() / 1_000_000;
  }
}
