package io.ringdaemon.table;

import io.ringdaemon.command.Result;
import io.ringdaemon.kv.EntryMap;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.node.Courier;
import io.ringdaemon.table.TableKeys.Position;
import io.ringdaemon.table.internal.FencedStore;
import io.ringdaemon.table.internal.Movable;
import io.ringdaemon.table.internal.Seal;
import io.ringdaemon.table.internal.SealedValues;
import io.ringdaemon.table.internal.TableBackend.Value;
import io.ringdaemon.table.internal.TableHead;
import io.ringdaemon.time.internal.Lane;
import io.ringdaemon.time.internal.WorkQueue;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;
import java.util.function.UnaryOperator;

/**
 * A table in etcd or Consul that is one value ({@link StoreTable}) until the leader moves it to
 * entries ({@link FencedTable}), and again after a fold. It publishes the form in use under the
 * value's key in the {@link FencedStore}.
 *
 * <p>A node leaves all rules to the leader as soon as one of these holds:
 *
 * <ul>
 *   <li>All nodes want the move. So nobody changes the value while the leader copies it.
 *   <li>The value has the {@link Seal}.
 *   <li>The node's copy of the entries, which is on its disk, records the move. So it grants
 *       nothing from a restored value.
 * </ul>
 *
 * <p><b>Guarantees:</b> the leader applies rules to the entries only after it has found the value
 * sealed, or has sealed it ({@link TableMove}). Nodes that disagree on the form only get refusals.
 * <b>Threading:</b> confined to the loop.
 */
final class MovableTable<V extends EntryMap<?, V>> implements SharedTable<V> {
  /**
   * Consul reads keys as prefixes, so without this {@code job-1} would also fetch {@code job-10}.
   */
  static final String SUFFIX = "/entry";

  /**
   * Of the largest value. Consul takes a transaction in Base64, and the table needs room to go on.
   */
  private static final double SHARE_FOR_FOLD = 0.7;

  /** A fold that hasn't begun by then is dropped, because its client has given up. */
  private static final Duration FOLD_TIMEOUT = Duration.ofSeconds(10);

  private record Fold<V>(
      List<UnaryOperator<V>> forms, CompletableFuture<Optional<String>> refusal) {}

  private final Context context;
  private final FencedStore store;
  private final SealedValues values;
  private final String kind;
  private final Key<V> key;
  private final TableCopy<V> copy;
  private final Owner<V> owner;
  private final Movable<V> movable;
  private final StoreTable<V> value;
  private final FencedTable<V> entries;
  private final List<KvStore.Watch> watches;
  private Optional<Fold<V>> fold = Optional.empty();
  private boolean peerKnowsMove; // as this leader was told; until it has asked all peers
  private boolean sealed; // by the value or by the copy
  private volatile boolean usesEntries; // as of the last tick

  MovableTable(
      Context context,
      FencedStore store,
      Courier courier,
      String kind,
      Key<V> key,
      TableCopy<V> copy,
      Owner<V> owner,
      Movable<V> movable) {
    this.context = context;
    this.store = store;
    this.values = store.values();
    this.kind = kind;
    this.key = key;
    this.copy = copy;
    this.owner = owner;
    this.movable = movable;
    this.value = new StoreTable<>(context.world(), values, values, key, owner);
    this.entries = new FencedTable<>(context, store, courier, kind, copy, owner, new Mover());
    this.watches =
        List.of(
            values.watch(key, any -> publish()), store.watch(copy.keys().key(), any -> publish()));
    store.refreshBy(key, this::refresh);
  }

  /** While a node has read only one half of a move or a fold, the last view stays. */
  private void publish() {
    boolean wasSealed = sealed;
    sealed = values.isSealed(key) || copy.head().isSealed();
    if (wasSealed && !sealed) {
      owner.onLeading(); // this node may write now, and hasn't seen what the leader kept in memory
    }
    V other = sealed ? store.get(key) : values.get(key);
    store.publish(key, copy.head().isSealed() ? copy.snapshot().table() : other);
  }

  private CompletionStage<?> refresh() {
    return copy.head().isSealed()
        ? copy.catchUp()
        : values
            .latest(key)
            .thenCompose(read ->
                sealed
                    ? copy.catchUp().thenApply(done -> read)
                    : CompletableFuture.completedFuture(read));
  }

  private final class Mover implements FencedTable.Gate<V> {
    private boolean isMigrated; // from when the leader finds that, until it has sealed the value

    /**
     * {@code migrate} gives the new store the entries as one value, without a head. A backup from
     * before the move has no head either, but it lacks all that has changed since.
     */
    @Override
    public boolean isLoss(Position stored) {
      V found = values.get(key);
      V known = copy.snapshot().table();
      long movedAt = copy.head().record().getSealed();
      boolean hasAll =
          found.merge(known).change().filter(it -> it.entries().size() > it.tombstones()).isEmpty();
      boolean isLater =
          movedAt > 0 && found.entries().stream().anyMatch(it -> it.timestamp() > movedAt);
      isMigrated = stored.head().isEmpty() && !values.isSealed(key) && (hasAll || isLater);
      return !isMigrated;
    }

    @Override
    public Optional<UnaryOperator<V>> holdOfLeases() {
      return Optional.of(movable::withLeasesHeld);
    }

    @Override
    public boolean needsTerm() {
      return !hasManyWriters();
    }

    @Override
    public void onLaterCopy(TableHead head) {
      peerKnowsMove |= head.isSealed();
    }

    /** After a fold, or if no move is due, {@link #needsTerm} is false now, which ends the term. */
    @Override
    public CompletionStage<Position> beforeServing(long term, Position position) {
      peerKnowsMove = false;
      V known = copy.snapshot().table();
      return store
          .backend()
          .read(List.of(key.name()))
          .thenApply(found -> found.getOrDefault(key.name(), new Value(new byte[0], 0)))
          .thenCompose(found -> next(new TableMove<>(key, found, copy, known, term, position)))
          .thenCompose(moved -> values.latest(key).thenApply(read -> requireSealed(moved)));
    }

    private CompletionStage<Position> next(TableMove<V> move) {
      boolean hasSeal = Seal.matches(move.value().bytes());
      if (!move.position().head().isSealed()) {
        return hasSeal || movable.wantsEntries()
            ? move.seal(context.world().now())
            : CompletableFuture.completedFuture(move.position());
      }
      if (!hasSeal) {
        if (!isMigrated) {
          store.backend().reportRestore(kind);
        }
        isMigrated = false;
        return move.sealAgain(movable::reconciled);
      }
      return pendingFold()
          .map(asked -> fold(move, asked, move.known(), 0))
          .orElseGet(() -> CompletableFuture.completedFuture(move.position()));
    }

    /**
     * Writes the first form that fits. Each step goes through the whole table, so it is a task of
     * its own.
     */
    private CompletionStage<Position> fold(
        TableMove<V> move, Fold<V> asked, V table, int nextForm) {
      Executor nextStep =
          step -> WorkQueue.of(context.world().loop()).executeLater(Lane.TABLES, step);
      Optional<String> refusal = values.tooLarge(key, table, SHARE_FOR_FOLD);
      if (refusal.isPresent() && nextForm < asked.forms.size()) {
        return CompletableFuture.supplyAsync(
                () -> asked.forms.get(nextForm).apply(move.known()), nextStep)
            .thenComposeAsync(shorter -> fold(move, asked, shorter, nextForm + 1), nextStep);
      }
      return (refusal.isEmpty()
              ? CompletableFuture.completedFuture(table).thenComposeAsync(move::fold, nextStep)
              : CompletableFuture.completedFuture(move.position()))
          .thenApply(position -> {
            asked.refusal.complete(refusal);
            return position;
          });
    }

    private Position requireSealed(Position position) {
      if (!position.head().isSealed() || !values.isSealed(key)) {
        throw new IllegalStateException(key + " isn't sealed");
      }
      return position;
    }
  }

  private Optional<Fold<V>> pendingFold() {
    return fold.filter(it -> !it.refusal.isDone());
  }

  /**
   * The term ends first, so that this leader confirms nothing from its memory once others can
   * write.
   */
  @Override
  public CompletionStage<Optional<String>> fold(List<UnaryOperator<V>> forms) {
    return values
        .latest(key)
        .thenCompose(read -> {
          if (!sealed) {
            return CompletableFuture.completedFuture(Optional.empty());
          }
          if (pendingFold().isEmpty()) {
            if (entries.current().isEmpty()) {
              throw new IllegalStateException("the leader hasn't taken over the table yet");
            }
            Fold<V> asked = new Fold<>(forms, new CompletableFuture<>());
            fold = Optional.of(asked);
            context
                .world()
                .loop()
                .after(
                    FOLD_TIMEOUT,
                    () ->
                        asked.refusal.completeExceptionally(
                            new TimeoutException("the store hasn't confirmed the fold")));
            entries.endTerm("the table is being folded");
            entries.tick();
          }
          return fold.orElseThrow().refusal;
        });
  }

  @Override
  public void tick() {
    peerKnowsMove &= context.ownEpoch() > 0;
    usesEntries = !hasManyWriters();
    if (entries.current().isPresent() && !values.isSealed(key)) {
      entries.endTerm("the seal of " + key + " is gone");
    }
    entries.tick();
    if (usesEntries) {
      value.dropLost();
    } else {
      value.tick();
    }
  }

  private SharedTable<V> form() {
    return hasManyWriters() ? value : entries;
  }

  @Override
  public boolean hasManyWriters() {
    return !sealed && !peerKnowsMove && !movable.wantsEntries();
  }

  @Override
  public boolean isSealed() {
    return sealed;
  }

  @Override
  public Optional<String> obstacle() {
    return entries.obstacle().filter(any -> usesEntries);
  }

  @Override
  public <R> CompletionStage<Result<R>> apply(Rule<V, R> rule) {
    return form().apply(rule);
  }

  @Override
  public <R> CompletionStage<Result<R>> applyTo(String id, Rule<V, R> rule) {
    return form().applyTo(id, rule);
  }

  @Override
  public Optional<V> current() {
    return form().current();
  }

  @Override
  public Optional<Set<String>> limitedTo() {
    return form().limitedTo();
  }

  @Override
  public double fullness(V table, long moreBytes) {
    return form().fullness(table, moreBytes);
  }

  @Override
  public Optional<String> tooLarge(V table, double share) {
    return form().tooLarge(table, share);
  }

  @Override
  public boolean isGossiped() {
    return false;
  }

  @Override
  public Duration leaderOverlap() {
    return entries.leaderOverlap();
  }

  @Override
  public long lostUntil() {
    return value.lostUntil();
  }

  @Override
  public void stop() {
    watches.forEach(KvStore.Watch::cancel);
    entries.stop();
  }
}
