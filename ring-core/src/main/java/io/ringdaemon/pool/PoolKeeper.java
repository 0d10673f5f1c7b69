package io.ringdaemon.pool;

import io.ringdaemon.command.CommandForwarder;
import io.ringdaemon.command.Request;
import io.ringdaemon.command.Result;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.member.RingMember;
import io.ringdaemon.node.Courier;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.pool.PoolCodec.LeaderRequest;
import io.ringdaemon.proto.PoolRequest;
import io.ringdaemon.proto.PoolResult;
import io.ringdaemon.proto.PoolResult.Decision;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.table.SharedTable;
import io.ringdaemon.table.TableDisk;
import io.ringdaemon.table.VersionNumbers;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Keeps the table of pools or of elections, and passes requests and time to the {@link PoolWriter}
 * of each pool.
 *
 * <p><b>Threading:</b> confined to the loop. <b>Bounds:</b> {@link PoolLimits}. A writer for a pool
 * that doesn't exist is dropped at the next tick.
 */
final class PoolKeeper implements CommandForwarder.Executor<LeaderRequest, PoolResult> {
  /** More than fit into the table. */
  private static final int MAX_POOLS = 1_000;

  private final World world;
  private final PoolKind kind;
  private final KvStore store;
  private final Key<PoolTable> key;
  private final RingMember member;
  private final SharedTable<PoolTable> shared;
  private final VersionNumbers versions = new VersionNumbers(MAX_POOLS);
  private final Map<String, PoolWriter> writers = new HashMap<>();
  private boolean awake;
  private boolean stopped;

  PoolKeeper(
      PoolKind kind,
      World world,
      KvStore store,
      Key<PoolTable> key,
      NodeLife self,
      RingMember member,
      Courier courier,
      TableDisk<PoolTable> disk) {
    this.kind = kind;
    this.world = world;
    this.store = store;
    this.key = key;
    this.member = member;
    var context =
        new SharedTable.Context(
            world, store, self, member::ring, member::decider, member.majority());
    this.shared =
        SharedTable.open(
            context,
            courier,
            kind.plural(),
            key,
            disk,
            () -> writers.values().forEach(PoolWriter::restart));
  }

  void stop() {
    stopped = true;
    shared.stop();
  }

  Optional<String> obstacle() {
    return shared.obstacle();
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
    return result
        .effect()
        .filter(PoolResult::hasPool)
        .map(it -> PoolTable.of(List.of(new Pool(it.getPool()))))
        .<CompletionStage<?>>map(entry -> store.cas(key, held -> held.merge(entry).value()))
        .orElseGet(() -> CompletableFuture.completedFuture(""));
  }

  @Override
  public CompletionStage<Result<PoolResult>> execute(Request<LeaderRequest> request) {
    wake();
    // The rule names no entry and changes nothing, so it checks the lead without waiting for a
    // write.
    return shared
        .applyTo(
            "",
            state ->
                SharedTable.Outcome.unchanged(
                    submit(request.command().request(), state.table()), state))
        .thenCompose(
            begun ->
                begun
                    .effect()
                    .map(answer -> answer.thenApply(result -> Result.done("", result)))
                    .orElseGet(
                        () -> CompletableFuture.completedFuture(Result.refused("", begun.why()))));
  }

  private CompletionStage<PoolResult> submit(PoolRequest request, PoolTable table) {
    Pool pool = table.pool(request.getPool());
    Set<String> silent = shared.silentNodes();
    if (PoolMember.creates(kind, request, pool)
        && member.majority().isPresent()
        && !silent.isEmpty()) {
      return CompletableFuture.completedFuture(
          PoolDraft.result(
              Decision.WAIT,
              "The voter %s doesn't answer about %s. If it runs an older release, upgrade it."
                  .formatted(Collections.min(silent), kind.plural())));
    }
    return writerOf(pool).submit(request, pool);
  }

  private PoolWriter writerOf(Pool pool) {
    return writers.computeIfAbsent(
        pool.name(), name -> new PoolWriter(world, shared, versions, kind, name));
  }

  /** Starts the timer. A ring without pools and voters has none, and sends no messages. */
  void wake() {
    if (!awake) {
      awake = true;
      world.loop().execute(this::tick);
    }
  }

  private void tick() {
    if (stopped) {
      return;
    }
    world.loop().after(Duration.ofMillis(member.decides() ? 250 : 1_000), this::tick);
    shared.tick();
    PoolTable latest = shared.current().orElseGet(() -> store.get(key));
    writers
        .entrySet()
        .removeIf(it -> it.getValue().isIdle() && latest.pool(it.getKey()).isRemoved());
    for (Pool pool : latest.pools()) {
      if (shared.current().isPresent()) {
        writerOf(pool).tick(pool);
      } else {
        writerOf(pool).see(pool);
      }
    }
  }
}
