package io.ringdaemon.table;

import io.ringdaemon.command.Result;
import io.ringdaemon.election.Leadership;
import io.ringdaemon.kv.EntryMap;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.node.Courier;
import io.ringdaemon.table.CopyExchange.Offer;
import io.ringdaemon.table.TableKeys.Position;
import io.ringdaemon.table.internal.FencedStore;
import io.ringdaemon.table.internal.Movable;
import io.ringdaemon.table.internal.TableBackend;
import io.ringdaemon.table.internal.TableHead;
import io.ringdaemon.text.Failures;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A table in etcd or Consul that only the ring's leader changes. It applies rules in memory, and
 * writes their changes in {@link Batches}. The other nodes watch the head, and read what has
 * changed.
 *
 * <pre>
 *   following ──leads──▶ ask the peers for their heads ──▶ read the store ─────────────▶ serving
 *       ▲                                                    │ it is behind a copy         ▲ │
 *       │                                                    └▶ fetch, wait, write back ───┘ │
 *       └──── the lead ends, a request fails, or the store or a peer has another head ◀──────┘
 * </pre>
 *
 * <p>While it serves, a {@link TableAudit} repairs entries that somebody else has changed. A new
 * leader that finds such entries takes a peer's copy, or else goes on with what is left.
 *
 * <p><b>Guarantees:</b> each transaction checks the ring's lock, so a leader reads all that its
 * predecessors were confirmed. A transaction whose outcome is unknown ends the term. After a
 * restore, that holds if the leader reaches a daemon with the latest copy before its first write
 * (docs/dev/reference/tables.md, "In etcd and Consul"). <b>Not guaranteed:</b> for {@link
 * TableBackend#LOCK_TIME} after a term has begun, the last leader may still answer rules that
 * change nothing.
 *
 * <p><b>Threading:</b> confined to the loop. <b>Bounds:</b> the owner limits the table; {@code
 * CommandProtocol} limits how many rules wait.
 */
@SuppressWarnings("FutureReturnValueIgnored") // each chain ends in onFailure
final class FencedTable<V extends EntryMap<?, V>> implements SharedTable<V> {
  private static final Duration TICK = Duration.ofMillis(250);
  private static final long OFFER_INTERVAL = Duration.ofSeconds(1).toNanos();

  private static final Duration RESTORE_CHECK = Duration.ofSeconds(1);
  private static final long PURGE_INTERVAL = Duration.ofMinutes(1).toNanos();
  private static final Duration TOMBSTONE_AGE = Duration.ofDays(1);
  private static final String RESTORED = "the store has been restored";
  private static final int MAX_TOMBSTONES = 500;
  private static final int SMALL_RING = 50;
  private static final long READ_PAUSE_FOR_EACH_DAEMON = Duration.ofMillis(1).toNanos();

  /**
   * Lets a {@link MovableTable} decide whether terms begin, and write before they serve. The
   * defaults do neither.
   */
  interface Gate<V> {
    default boolean needsTerm() {
      return true;
    }

    /** See {@link Movable#withLeasesHeld}. If empty, the whole table waits for its leases. */
    default Optional<UnaryOperator<V>> holdOfLeases() {
      return Optional.empty();
    }

    /** Whether a store that is behind the copy has lost anything by that. */
    default boolean isLoss(Position stored) {
      return true;
    }

    /** A peer has a later copy than this node. */
    default void onLaterCopy(TableHead head) {}

    /**
     * The copy is what the store has at {@code position}, and must be so again when this completes.
     */
    default CompletionStage<Position> beforeServing(long termId, Position position) {
      return CompletableFuture.completedFuture(position);
    }
  }

  private final Gate<V> gate;
  private final Context context;
  private final World world;
  private final TableBackend backend;
  private final String kind;
  private final Owner<V> owner;
  private final TableKeys<V> keys;
  private final TableCopy<V> copy;
  private final CopyExchange<V> exchange;
  private final Batches<V> batches;
  private final KvStore.Watch watch;
  private @Nullable Term term;

  /** What the watch has reported last, until the copy has been compared with it. */
  private @Nullable TableHead watched;

  private boolean refreshing;
  private boolean storeIsBehind; // the copy, at the last read
  private @Nullable ExpectedWait expected; // while the store is behind
  private long offeredAt;
  private long readAt;

  private @Nullable Restore restore;
  private boolean tickScheduled;
  private boolean stopped;

  /**
   * When this node, as the leader, first found the store behind its copy, or damaged. No lease is
   * confirmed while the store stays so. Therefore a later term on this node doesn't begin to wait
   * anew.
   */
  private record Restore(Position stored, TableHead copy, long since) {}

  /** What a follower says about the wait of the leader with this epoch. */
  private record ExpectedWait(long epoch, String text) {}

  private final class Term {
    private final long epoch;
    private final TableAudit<V> audit =
        new TableAudit<>(keys, batches, FencedTable.this::reportDamage, world.nanoTime());

    private Optional<String> restoring = Optional.empty(); // why it waits to write a copy back
    private boolean hasReportedRestore;
    private @Nullable Progress progress; // once it serves

    private Term(long epoch) {
      this.epoch = epoch;
    }
  }

  /** What a serving term has written so far. */
  private final class Progress {
    private final long termId;
    private Position position;
    private V stored = copy.snapshot().table();

    private long purgedAt = world.nanoTime();

    private Progress(long termId, Position position) {
      this.termId = termId;
      this.position = position;
    }

    private TableKeys.Snapshot<V> snapshot() {
      return new TableKeys.Snapshot<>(position.head(), stored);
    }
  }

  private final class Transactions implements Batches.Writer<V> {
    @Override
    public boolean isLapsed() {
      return term != null && context.isLapsed(term.epoch);
    }

    @Override
    public void onResumed(Duration lapse) {
      owner.onResumed(lapse);
    }

    @Override
    public boolean checkLead() {
      FencedTable.this.checkLead();
      return term != null;
    }

    @Override
    public Optional<String> obstacle() {
      return term != null ? term.restoring : Optional.ofNullable(expected).map(ExpectedWait::text);
    }

    @Override
    public void store(Batches.Batch<V> batch) {
      Progress progress = Objects.requireNonNull(progress());
      V next = batches.table().orElseThrow();
      Objects.requireNonNull(term)
          .audit
          .beforeWrite(batch.ids(), progress.snapshot(), world.nanoTime())
          // As a task of the loop, which logs an exception. A stage would hide it.
          .thenRun(() -> world.loop().execute(() -> write(progress, batch, next)));
    }
  }

  FencedTable(
      Context context,
      FencedStore store,
      Courier courier,
      String kind,
      TableCopy<V> copy,
      Owner<V> owner,
      Gate<V> gate) {
    Key<V> key = copy.keys().key();
    this.gate = gate;
    this.context = context;
    this.world = context.world();
    this.backend = store.backend();
    this.kind = kind;
    this.readAt = world.nanoTime();
    this.owner = owner;
    this.keys = copy.keys();
    this.copy = copy;
    this.batches = new Batches<>(world, key.codec().empty(), id -> false, new Transactions());
    String topic = Courier.topic("copies", key.name());
    this.exchange =
        new CopyExchange<>(
            context, store.mesh(), courier, topic, key.codec(), copy::snapshot, this::onOffer);
    this.watch = backend.watch(TableHead.key(key.name()), this::onHead);
  }

  private void onHead(TableHead head) {
    watched = head;
    world.loop().execute(this::tick);
  }

  private void reportDamage(String what) {
    backend.reportDamage("the table " + kind + ": " + what);
  }

  /** A peer has found the store behind its copy, or damaged. */
  private void onOffer(TableHead head) {
    if (term != null) {
      term.audit.checkSoon(world.nanoTime());
    }
    if (copy.head().isBehind(head)) {
      gate.onLaterCopy(head);
      if (term != null && (term.progress != null || term.restoring.isPresent())) {
        endTerm("another daemon has a later copy than the store");
      }
      tick();
    }
  }

  @Override
  public <R> CompletionStage<Result<R>> apply(Rule<V, R> rule) {
    return batches.apply(rule);
  }

  @Override
  public <R> CompletionStage<Result<R>> applyTo(String id, Rule<V, R> rule) {
    return batches.applyTo(id, rule);
  }

  private void write(Progress progress, Batches.Batch<V> batch, V next) {
    if (!serves(progress)) {
      return;
    }
    List<String> ids = List.copyOf(batch.ids());
    keys.write(progress.termId, progress.position, progress.stored, next, ids, copy::advance)
        .whenComplete((position, failed) -> {
          if (serves(progress) && failed != null) {
            onFailure("the leader can't store changes: ", failed);
          } else if (serves(progress)) {
            progress.position = position;
            progress.stored = next;
            batches.onStored(batch);
          }
        });
  }

  private boolean serves(Progress progress) {
    return progress() == progress;
  }

  private @Nullable Progress progress() {
    return term == null ? null : term.progress;
  }

  private void checkLead() {
    boolean needsTerm = !stopped && gate.needsTerm();
    long epoch = needsTerm ? context.ownEpoch() : 0;
    if (term != null && term.epoch != epoch && !(needsTerm && context.isLapsed(term.epoch))) {
      endTerm(Batches.LEAD_LOST);
    }
    if (term == null && epoch > 0 && batches.mayRetry()) {
      begin(new Term(epoch));
      tickSoon();
    }
  }

  private void begin(Term begun) {
    term = begun;
    takeOver(begun)
        .thenCompose(taken -> passGate(begun, taken))
        .whenComplete((progress, failed) -> {
          checkLead();
          if (term == begun && failed != null) {
            onFailure("the leader can't take over the table: ", failed);
          } else if (term == begun) {
            serve(begun, progress);
          }
        });
  }

  private CompletionStage<Progress> passGate(Term begun, Progress taken) {
    return term == begun
        ? gate.beforeServing(taken.termId, taken.position)
            .thenApply(position -> new Progress(taken.termId, position))
        : new CompletableFuture<>();
  }

  /** The peers are asked first. A head that is later than the next read then proves a restore. */
  private CompletionStage<Progress> takeOver(Term begun) {
    return exchange
        .search()
        .thenCompose(offers ->
            readLatest(begun, offers, this::isAhead)
                .exceptionallyCompose(
                    ifDamaged(begun, () -> readLatest(begun, offers, this::isCloser))))
        .thenCompose(stored -> start(begun, stored))
        .exceptionallyCompose(
            ifDamaged(
                begun, () -> keys.readRemains().thenCompose(remains -> salvage(begun, remains))));
  }

  private <T> Function<Throwable, CompletionStage<T>> ifDamaged(
      Term begun, Supplier<CompletionStage<T>> remedy) {
    return failure -> {
      if (term != begun || !Failures.hasCause(failure, TableKeys.DamagedException.class)) {
        return CompletableFuture.failedFuture(failure);
      }
      begun.audit.checkSoon(world.nanoTime());
      return remedy.get();
    };
  }

  /**
   * Takes the latest offered copy that {@code helps} with the store's head, and reads the store.
   */
  private CompletionStage<Position> readLatest(
      Term begun, List<Offer> offers, BiPredicate<TableHead, TableHead> helps) {
    return keys.readHead()
        .thenCompose(stored ->
            offers.stream()
                .filter(offer -> term == begun && helps.test(offer.head(), stored.head()))
                .max(Comparator.comparing(Offer::head, TableHead.ORDER))
                .map(offer -> exchange.fetch(offer).thenAccept(copy::replace))
                .orElseGet(() -> CompletableFuture.completedFuture(null)))
        .thenCompose(done -> copy.refresh());
  }

  /** Whether an offer is ahead of the store, and further ahead than this node's copy. */
  private boolean isAhead(TableHead offer, TableHead stored) {
    return stored.isBehind(offer)
        && (!stored.isBehind(copy.head()) || TableHead.ORDER.compare(copy.head(), offer) < 0);
  }

  /**
   * Whether fewer entries must be read from the store with this offer than with this node's copy.
   */
  private boolean isCloser(TableHead offer, TableHead stored) {
    return !offer.isEmpty()
        && stored.includes(offer)
        && (copy.head().isBehind(offer) || !stored.includes(copy.head()));
  }

  private CompletionStage<Progress> start(Term begun, Position stored) {
    if (term != begun || !stored.head().isBehind(copy.head())) {
      return CompletableFuture.completedFuture(new Progress(nextTermId(), stored));
    }
    // Even the latest copy may lack grants that only an unreachable daemon has. They end meanwhile.
    Duration left = awaitLeases(begun, stored, waitAfterRestore(), RESTORED);
    return writeBackAt(world.nanoTime() + left.toNanos(), begun, stored);
  }

  /** Reads the head meanwhile. If the store turns out to be current, the wait ends. */
  private CompletionStage<Progress> writeBackAt(long due, Term begun, Position stored) {
    if (!begun.hasReportedRestore
        && world.nanoTime() - Objects.requireNonNull(restore).since
            >= TableBackend.LOCK_TIME.toNanos()) {
      begun.hasReportedRestore = true;
      if (gate.isLoss(stored)) {
        backend.reportRestore(kind);
      }
    }
    long left = due - world.nanoTime();
    if (left <= 0) {
      TableKeys.Snapshot<V> latest = copy.snapshot();
      V table = gate.holdOfLeases().orElse(UnaryOperator.identity()).apply(latest.table());
      return writeBack(nextTermId(), stored, latest, table, copy::advance);
    }
    Duration pause = Duration.ofNanos(Math.min(left, RESTORE_CHECK.toNanos()));
    return after(pause, begun, keys::readHead)
        .thenCompose(now -> {
          if (term == begun && !now.equals(stored)) {
            endTerm("the table in the store has changed again");
          }
          return term == begun ? writeBackAt(due, begun, stored) : new CompletableFuture<>();
        });
  }

  private Duration waitAfterRestore() {
    return gate.holdOfLeases().isPresent()
        ? TableBackend.LOCK_TIME
        : leaseTime(copy.snapshot().table());
  }

  private Duration leaseTime(V table) {
    return owner.longestLease(table).plus(TableBackend.LOCK_TIME);
  }

  /**
   * No running daemon has the damaged entries, so their grants are unknown. Once those have ended,
   * the peers are asked again. Then the remains become a new table, so that each daemon keeps its
   * copy of the old one for the operator.
   */
  private CompletionStage<Progress> salvage(Term begun, TableKeys.Read<V> remains) {
    if (term != begun) {
      return new CompletableFuture<>();
    }
    V known = remains.entries().merge(copy.snapshot().table()).value();
    Duration wait =
        awaitLeases(
            begun,
            remains.position(),
            leaseTime(known),
            "entries in the store have been changed or deleted");
    if (!wait.isZero()) {
      return after(wait, begun, () -> takeOver(begun));
    }
    reportDamage("no running daemon had a copy, so what was changed or deleted is lost");
    return writeBack(
        nextTermId(),
        remains.position(),
        new TableKeys.Snapshot<>(TableHead.NONE, remains.entries()),
        remains.entries(),
        copy::replace);
  }

  /** The random part tells apart two terms that follow the same restored one. */
  private long nextTermId() {
    return Math.max(world.now().toEpochMilli(), copy.head().term())
        + world.chance().nextInt(1, 1_000);
  }

  /** Refuses rules, and returns the time until all leases have ended. */
  private Duration awaitLeases(Term begun, Position stored, Duration wait, String cause) {
    if (restore == null || !restore.stored.equals(stored) || !restore.copy.equals(copy.head())) {
      restore = new Restore(stored, copy.head(), world.nanoTime());
    }
    Duration left =
        Duration.ofNanos(Math.max(0, restore.since + wait.toNanos() - world.nanoTime()));
    begun.restoring = Optional.of(waitText(cause, wait, left));
    return left;
  }

  private String waitText(String cause, Duration wait, Duration left) {
    return "%s, and the leader lets all leases end before it writes the table back, which takes %d s, until about %s"
        .formatted(cause, wait.toSeconds(), world.now().plus(left).truncatedTo(ChronoUnit.SECONDS));
  }

  /** Never completes if the term ends first. */
  private <T> CompletionStage<T> after(
      Duration wait, Term begun, Supplier<CompletionStage<T>> next) {
    CompletableFuture<Void> waited = new CompletableFuture<>();
    world.loop().after(wait, () -> waited.complete(null));
    return waited.thenCompose(over -> term == begun ? next.get() : new CompletableFuture<>());
  }

  private CompletionStage<Progress> writeBack(
      long termId,
      Position stored,
      TableKeys.Snapshot<V> latest,
      V table,
      Consumer<TableKeys.Snapshot<V>> onStored) {
    return keys.writeBack(termId, stored, latest, table)
        .thenApply(written -> {
          onStored.accept(new TableKeys.Snapshot<>(written.head(), table));
          return new Progress(termId, written);
        });
  }

  private void serve(Term begun, Progress progress) {
    storeIsBehind = false;
    owner.onLeading();
    begun.restoring = Optional.empty();
    begun.progress = progress;
    batches.begin(progress.stored, begun.epoch, () -> onServing(progress));
    batches.tick(false);
  }

  private void onServing(Progress progress) {
    TableHead head = progress.position.head();
    if (!head.isEmpty() && head.term() != progress.termId) {
      // A pool spans several tables, and the owner may never change some of them. A late copy of
      // such a table must not be written back while the others have gone on. So write its head.
      batches.rewrite(List.of());
    }
    owner.onMerged(progress.stored);
  }

  private void onFailure(String what, Throwable cause) {
    String why = what + Failures.message(cause);
    batches.onFailure(why);
    endTerm(why);
    tickSoon();
  }

  /** If this node still leads, the next tick begins another. */
  void endTerm(String why) {
    if (term != null) {
      term.audit.stop();
      term = null;
      exchange.cancel();
      batches.end(why);
      batches.tick(false);
    }
  }

  @Override
  public void tick() {
    checkLead();
    if (stopped) {
      return;
    }
    long now = world.nanoTime();
    exchange.tick();
    follow();
    if (storeIsBehind && term == null && now - offeredAt >= OFFER_INTERVAL) {
      offeredAt = now;
      exchange.offerToLeader();
    }
    expectWait();
    batches.tick(isStarting());
    Progress progress = progress();
    if (term != null && progress != null) {
      purge(progress, now);
      if (progress.position.head().term() == progress.termId) {
        term.audit.tick(progress.snapshot(), now);
      }
    }
    if (storeIsBehind || batches.hasFailedLately() || watched != null || isStarting()) {
      tickSoon();
    }
  }

  private void expectWait() {
    long epoch = context.leadership().get().map(Leadership::epoch).orElse(0L);
    if (!storeIsBehind) {
      expected = null;
    } else if (expected == null || expected.epoch != epoch) {
      expected =
          new ExpectedWait(epoch, waitText(RESTORED, waitAfterRestore(), waitAfterRestore()));
    }
  }

  private boolean isStarting() {
    return term != null && term.progress == null;
  }

  /** The owner ticks only while the table has entries. */
  private void tickSoon() {
    if (!tickScheduled) {
      tickScheduled = true;
      world
          .loop()
          .after(
              TICK,
              () -> {
                tickScheduled = false;
                tick();
              });
    }
  }

  /** Reads the store if the watch has shown another head. A leader's own requests go first. */
  private void follow() {
    TableHead shown = watched;
    Progress progress = progress();
    boolean busy = refreshing || isStarting() || batches.sent().isPresent();
    if (shown == null || busy || !batches.mayRetry() || hasJustRead()) {
      return;
    }
    watched = null;
    storeIsBehind = false;
    if (shown.equals(copy.head())) {
      return;
    }
    refreshing = true;
    readAt = world.nanoTime();
    Position before = progress == null ? null : progress.position;
    copy.catchUp()
        .whenComplete((found, failed) -> {
          refreshing = false;
          if (failed != null) {
            watched = watched == null ? shown : watched;
            if (Failures.hasCause(failed, TableKeys.DamagedException.class)) {
              exchange.offerToLeader();
            }
            onFailure("this daemon can't read the table: ", failed);
            return;
          }
          if (found.isEmpty()) {
            watched = watched == null ? shown : watched;
            tick();
            return;
          }
          Position stored = found.get();
          storeIsBehind = stored.head().isBehind(copy.head());
          if (progress != null
              && serves(progress)
              && batches.sent().isEmpty()
              && progress.position.equals(before)
              && !stored.equals(before)) {
            endTerm("the table in the store isn't the one that this leader has written");
          }
          tick();
        });
  }

  /**
   * Otherwise each transaction of a busy leader would cause reads by all daemons of a large ring.
   */
  private boolean hasJustRead() {
    int daemons = context.ring().get().instances().size();
    return term == null
        && daemons > SMALL_RING
        && world.nanoTime() - readAt < daemons * READ_PAUSE_FOR_EACH_DAEMON;
  }

  private void purge(Progress progress, long now) {
    if (now - progress.purgedAt >= PURGE_INTERVAL) {
      progress.purgedAt = now;
      V table = batches.table().orElseThrow();
      V kept = table.withoutTombstones(world.now().minus(TOMBSTONE_AGE), MAX_TOMBSTONES).value();
      List<String> ids = table.content().stream().filter(id -> kept.entry(id).isEmpty()).toList();
      if (!ids.isEmpty()) {
        batches.replace(kept);
        batches.rewrite(ids);
      }
    }
  }

  /** A node that doesn't lead also says why it can't read the table. */
  @Override
  public Optional<String> obstacle() {
    return batches.obstacle();
  }

  @Override
  public Optional<V> current() {
    return batches.table();
  }

  @Override
  public boolean hasManyWriters() {
    return false;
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
    return TableBackend.LOCK_TIME;
  }

  @Override
  public long lostUntil() {
    return 0;
  }

  @Override
  public double fullness(V table, long moreBytes) {
    return 0;
  }

  @Override
  public Optional<String> tooLarge(V table, double share) {
    return Optional.empty();
  }

  @Override
  public void stop() {
    stopped = true;
    watch.cancel();
    exchange.stop();
    endTerm(Batches.LEAD_LOST);
  }
}
