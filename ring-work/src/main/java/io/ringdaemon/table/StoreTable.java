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

/** A table in a store that orders changes itself: each node applies rules by compare-and-set. */
record StoreTable<V extends EntryMap<?, V>>(
    World world, KvStore store, ValueStore values, Key<V> key, Owner<V> owner)
    implements SharedTable<V> {
  private record Attempt<R>(R result, boolean changed) {}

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
        .thenApply(last -> Result.done("", last.result()));
  }

  @SuppressWarnings("ReferenceEquality") // rules return the same table if nothing changed
  private <R> CompletionStage<Attempt<R>> attempt(Rule<V, R> rule) {
    List<Attempt<R>> last = new ArrayList<>();
    UnaryOperator<V> update =
        table -> {
          owner.onMerged(table);
          Outcome<V, R> outcome = rule.apply(new State<>(table, 0, id -> false));
          last.clear();
          last.add(new Attempt<>(outcome.result(), outcome.table() != table));
          return outcome.table();
        };
    return store
        .cas(key, rule.isRepeatable() ? update : new AtMostOnce<>(update))
        .thenApply(done -> last.getFirst());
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
  public void tick() {}

  @Override
  public void stop() {}
}
