package io.ringdaemon.table;

import io.ringdaemon.command.Result;
import io.ringdaemon.internal.AtMostOnce;
import io.ringdaemon.kv.DateLimit;
import io.ringdaemon.kv.EntryMap;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.table.internal.ValueStore;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.UnaryOperator;

/**
 * A table in a store that orders changes itself: each node applies rules by compare-and-set.
 *
 * <p>A restored store has forgotten who works now. So each node writes back what it had seen, and
 * applies no rule without it. A node that has started since the restore has seen nothing, and
 * leaves the others some time first.
 */
final class StoreTable<V extends EntryMap<?, V>> implements SharedTable<V> {
  /** A node that runs asks a silent store every 5 s. */
  private static final Duration WAIT_FOR_OTHERS = Duration.ofSeconds(10);

  private static final String RESTORED =
      "the store was restored, and other daemons may still write back what it has lost";

  private record Attempt<R>(Result<R> result, boolean changed, int losses) {}

  private final World world;
  private final KvStore store;
  private final ValueStore values;
  private final Key<V> key;
  private final Owner<V> owner;

  /** What this node had seen before restores; empty once the store has it again. */
  private Optional<V> lost = Optional.empty();

  private int losses; // the restores so far; a write settles only those that it has seen
  private boolean isWritingBack;
  private long waitsUntil; // elapsed nanoseconds

  StoreTable(World world, KvStore store, ValueStore values, Key<V> key, Owner<V> owner) {
    this.world = world;
    this.store = store;
    this.values = values;
    this.key = key;
    this.owner = owner;
    this.waitsUntil = world.nanoTime();
  }

  /**
   * A rule that changes nothing isn't written, so the store can't detect that the table known here
   * is outdated. Such a rule is applied again to the latest table.
   */
  @Override
  public <R> CompletionStage<Result<R>> apply(Rule<V, R> rule) {
    return attempt(rule)
        .thenCompose(first ->
            first.changed()
                ? CompletableFuture.completedFuture(first)
                : store.latest(key).thenCompose(table -> attempt(rule)))
        .thenApply(Attempt::result);
  }

  @SuppressWarnings("ReferenceEquality") // rules return the same table if nothing changed
  private <R> CompletionStage<Attempt<R>> attempt(Rule<V, R> rule) {
    List<Attempt<R>> last = new ArrayList<>();
    UnaryOperator<V> update =
        stored -> {
          V table = withLost(stored);
          owner.onMerged(table);
          Result<R> result = Result.refused("", RESTORED);
          if (world.nanoTime() - waitsUntil >= 0) {
            Outcome<V, R> outcome = rule.apply(new State<>(table, 0, id -> false));
            result = Result.done("", outcome.result());
            table = outcome.table();
          }
          last.clear();
          last.add(new Attempt<>(result, table != stored, losses));
          return table;
        };
    return store
        .cas(key, rule.isRepeatable() ? update : new AtMostOnce<>(update))
        .thenApply(done -> {
          if (last.getFirst().losses() == losses) {
            lost = Optional.empty();
          }
          return last.getFirst();
        });
  }

  private void noticeRestore() {
    values
        .takeLost(key)
        .ifPresent(seen -> {
          losses++;
          lost = Optional.of(lost.map(earlier -> earlier.merge(seen).value()).orElse(seen));
          if (seen.entries().isEmpty()) {
            waitsUntil = world.nanoTime() + WAIT_FOR_OTHERS.toNanos();
          }
        });
  }

  /** If both together don't fit into the store, no write would ever succeed again. */
  private V withLost(V stored) {
    noticeRestore();
    return lost.map(seen -> stored.merge(owner.toWriteBack(stored, seen)))
        .filter(merged -> merged.change().isPresent())
        .map(merged -> merged.value())
        .filter(table -> tooLarge(table, 1).isEmpty())
        .orElse(stored);
  }

  @Override
  public void tick() {
    noticeRestore();
    if (lost.isPresent() && !isWritingBack && !isSealed()) {
      isWritingBack = true;
      var _ =
          attempt(state -> Outcome.unchanged("", state))
              .whenComplete((done, failure) -> isWritingBack = false);
    }
  }

  /** For a table that is kept in another form now, which has its own repair. */
  void dropLost() {
    var _ = values.takeLost(key);
    lost = Optional.empty();
  }

  @Override
  public Optional<V> current() {
    return Optional.of(store.get(key));
  }

  @Override
  public boolean hasManyWriters() {
    return true;
  }

  @Override
  public Optional<Set<String>> limitedTo() {
    return Optional.empty();
  }

  @Override
  public boolean isGossiped() {
    return false;
  }

  @Override
  public Duration leaderOverlap() {
    return Duration.ZERO;
  }

  @Override
  public long lostUntil() {
    long until = values.lostUntil(key.name()).toEpochMilli();
    return until < DateLimit.millis(world.now()) ? until : 0;
  }

  /** Removed bytes count as compressed like the others, and added bytes as not compressed. */
  @Override
  public double fullness(V table, long moreBytes) {
    long before = store.get(key).totals().bytes();
    long after = table.totals().bytes();
    double stored = (double) values.storedBytes(key);
    double bytes = after < before ? stored * after / before : stored + after - before;
    return (bytes + moreBytes) / values.maxBytes(key);
  }

  @Override
  public Optional<String> tooLarge(V table, double share) {
    return values.tooLarge(key, table, share);
  }

  @Override
  public boolean isSealed() {
    return values.isSealed(key);
  }

  @Override
  public CompletionStage<Optional<String>> fold(List<UnaryOperator<V>> forms) {
    return store.cas(key, same -> same).thenApply(unsealed -> Optional.empty()); // fails on a seal
  }

  @Override
  public void stop() {}
}
