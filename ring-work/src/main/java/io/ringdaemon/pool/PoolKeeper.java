package io.ringdaemon.pool;

import io.ringdaemon.command.CommandForwarder;
import io.ringdaemon.command.Request;
import io.ringdaemon.command.Result;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.member.RingMember;
import io.ringdaemon.pool.PoolCodec.LeaderRequest;
import io.ringdaemon.proto.PoolEpochs;
import io.ringdaemon.proto.PoolRequest;
import io.ringdaemon.proto.PoolResult;
import io.ringdaemon.proto.PoolResult.Decision;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.table.KeeperTimer;
import io.ringdaemon.table.SharedTable;
import io.ringdaemon.table.TableDisk;
import io.ringdaemon.table.VersionNumbers;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Keeps the pools or the elections, and passes requests and time to the {@link PoolWriter} of each.
 *
 * <p><b>Threading:</b> confined to the loop. <b>Bounds:</b> {@link PoolLimits}. A writer for a pool
 * that doesn't exist is dropped at the next tick.
 */
final class PoolKeeper implements CommandForwarder.Executor<LeaderRequest, PoolResult> {
  /** More than fit into the tables. */
  private static final int MAX_POOLS = 1_000;

  private static final int TICKS_PER_SWEEP = 20;

  private final PoolKind kind;
  private final Policy policy;
  private final World world;

  private final RingMember member;
  private final PoolStore store;
  private final VersionNumbers versions = new VersionNumbers(MAX_POOLS);
  private final Map<String, PoolWriter> writers = new HashMap<>();
  private final ReportedLeads reportedLeads;
  private final KeeperTimer timer;
  private final KvStore.Watch ringChanges;
  private long ticks;

  PoolKeeper(
      PoolKind kind,
      Policy policy,
      SharedTable.Context context,
      RingMember member,
      Function<String, TableDisk<PoolTable>> disks) {
    this.kind = kind;
    this.policy = policy;
    this.world = context.world();

    this.member = member;
    this.reportedLeads = new ReportedLeads(MAX_POOLS, member::hasLeft);
    this.timer =
        new KeeperTimer(
            world.loop(),
            () -> Duration.ofMillis(member.decides() ? 250 : 1_000),
            this::isBusy,
            this::tick);
    this.ringChanges = member.listen(this::wake);
    this.store = new PoolStore(kind, context, member.config().key(), disks, new Leading());
  }

  private final class Leading implements PoolStore.Listener {
    @Override
    public void onTakeover(Duration leaseAge) {
      PoolTable table = store.local();
      table.pools().forEach(PoolKeeper.this::writerOf);
      writers.forEach((name, writer) -> writer.onTakeover(table.pool(name), leaseAge));
    }

    @Override
    public void onLeading() {
      writers.values().forEach(PoolWriter::restart);
      reportedLeads.countAnew();
    }

    @Override
    public void wake() {
      PoolKeeper.this.wake();
    }
  }

  PoolStore store() {
    return store;
  }

  void stop() {
    timer.stop();
    ringChanges.cancel();
    store.stop();
  }

  @Override
  public String version() {
    return "";
  }

  @Override
  public Optional<Instance> writer(LeaderRequest command, long epoch) {
    return Optional.empty();
  }

  @Override
  public CompletionStage<?> mergeResult(Request<LeaderRequest> request, Result<PoolResult> result) {
    return store.merge(result.effect().orElse(PoolResult.getDefaultInstance()));
  }

  @Override
  public CompletionStage<Result<PoolResult>> execute(Request<LeaderRequest> request) {
    start();
    // The request goes to its pool's writer, which stores its changes by rules of its own. That
    // must happen while this node may change the table, and only a rule learns that. So it is
    // handed over inside a rule, which names no entry and therefore waits for no batch.
    return store
        .main()
        .shared()
        .applyTo(
            "", state -> SharedTable.Outcome.unchanged(submit(request.command().request()), state))
        .thenCompose(begun ->
            begun
                .effect()
                .map(answer -> answer.thenApply(result -> Result.done("", result)))
                .orElseGet(() -> CompletableFuture.completedFuture(begun.asRefusal())));
  }

  /**
   * Writes a pool as it is, with a version above {@code floor}. Only while this node may change the
   * table.
   */
  CompletionStage<PoolResult> raiseVersion(Pool pool, long floor) {
    writerOf(pool).exceed(floor);
    return submit(
        PoolRequest.newBuilder()
            .setPool(pool.name())
            .setOutdated(PoolEpochs.getDefaultInstance())
            .build());
  }

  /** Only while this node may change the table. */
  CompletionStage<PoolResult> submit(PoolRequest request) {
    Pool pool = store.latest().pool(request.getPool());
    long cut = member.majority().map(votes -> votes.leaseCut().toMillis()).orElse(0L);
    return store
        .whyUnavailable(request)
        .or(() -> silentVoter(request, pool))
        .map(why -> Decisions.of(Decision.WAIT, why))
        .or(() -> postponed(request, pool))
        .<CompletionStage<PoolResult>>map(CompletableFuture::completedFuture)
        .orElseGet(() ->
            store.receive(
                request, whole -> writerOf(pool).submit(withStoredDrain(whole, pool), pool)))
        .thenApply(Answers::outlined)
        .thenApply(result -> shortened(result, cut));
  }

  private static PoolResult shortened(PoolResult result, long cut) {
    if (result.getLease() == 0 || cut == 0) {
      return result;
    }
    return result.getLease() > cut
        ? result.toBuilder().setLease(result.getLease() - cut).build()
        : Decisions.of(Decision.WAIT, "The voters haven't confirmed the leader for a whole lease.");
  }

  /**
   * Only a worker's own daemon knows whether its host is drained, so a stand-in changes nothing.
   */
  static PoolRequest withStoredDrain(PoolRequest request, Pool pool) {
    if (!request.getStandIn()) {
      return request;
    }
    PoolRequest.Builder kept = request.toBuilder();
    pool.incarnationOf(request.getRenewal().getWorker())
        .ifPresent(it -> kept.getRenewalBuilder().getWorkerBuilder().setDrained(it.getDrained()));
    return kept.build();
  }

  private Optional<PoolResult> postponed(PoolRequest request, Pool pool) {
    return kind == PoolKind.ELECTION
        ? reportedLeads.onRequest(request, pool, millis())
        : Optional.empty();
  }

  private Optional<String> silentVoter(PoolRequest request, Pool pool) {
    Set<String> silent = store.main().shared().silentNodes();
    return pool.isRemoved()
            && policy.creates(request)
            && member.majority().isPresent()
            && !silent.isEmpty()
        ? Optional.of(
            "The voter %s doesn't answer about %s."
                .formatted(Collections.min(silent), kind.plural()))
        : Optional.empty();
  }

  private PoolWriter writerOf(Pool pool) {
    return writers.computeIfAbsent(
        pool.name(), name -> new PoolWriter(world, store, versions, policy, member, name));
  }

  /** Starts the timer. A ring without pools and voters has none, and sends no messages. */
  void start() {
    timer.start();
  }

  private void wake() {
    timer.wake();
  }

  private boolean isBusy() {
    return !writers.isEmpty() || store.isBusy();
  }

  private void tick() {
    store.tick();
    boolean leads = store.main().isWritable();
    PoolTable latest = leads ? store.latest() : store.local();
    writers
        .entrySet()
        .removeIf(it -> it.getValue().isIdle() && latest.pool(it.getKey()).isRemoved());
    for (Pool pool : latest.pools()) {
      if (leads && store.whyUnavailable(pool.name()).isEmpty()) {
        var _ = reportedLeads.takeDueLeave(pool, millis()).map(this::submit);
        writerOf(pool).tick(pool);
      } else {
        writerOf(pool).see(pool);
      }
    }
    if (leads && ++ticks % TICKS_PER_SWEEP == 0) {
      // Without voters, a host that seems to be down may be on the other side of a partition.
      boolean complete =
          store.isStrong()
              || member.ring().instances().stream().noneMatch(one -> one.health().down());
      store.sweep(writers::containsKey, complete);
      for (String name : Room.excessRemnants(latest.pools())) {
        var _ = submit(PoolRequest.newBuilder().setPool(name).setRemove(true).build());
      }
    }
  }

  private long millis() {
    return world.nanoTime() / 1_000_000;
  }
}
