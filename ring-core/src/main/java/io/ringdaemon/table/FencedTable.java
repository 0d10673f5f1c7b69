package io.ringdaemon.table;

import io.ringdaemon.command.CommandProtocol;
import io.ringdaemon.command.Result;
import io.ringdaemon.kv.EntryMap;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.node.Courier;
import io.ringdaemon.table.CopyExchange.Offer;
import io.ringdaemon.table.TableKeys.Position;
import io.ringdaemon.table.internal.FencedStore;
import io.ringdaemon.table.internal.TableBackend;
import io.ringdaemon.table.internal.TableHead;
import io.ringdaemon.text.Failures;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A table in etcd or Consul that only the ring's leader changes. It applies rules in memory, and
 * writes their changes in batches. The other nodes watch the head, and read what has changed.
 *
 * <pre>
 *   following ──leads──▶ ask the peers for their heads ──▶ read the store ─────────────▶ serving
 *       ▲                                                    │ it is behind a copy         ▲ │
 *       │                                                    └▶ fetch, wait, write back ───┘ │
 *       └──── the lead ends, a request fails, or the store or a peer has another head ◀──────┘
 * </pre>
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
  private static final String LEAD_LOST = "the leader changed before the result was stored";
  private static final Duration TICK = Duration.ofMillis(250);
  private static final long OFFER_INTERVAL = Duration.ofSeconds(1).toNanos();

  /** A failed request is repeated after half the time that failures have lasted, up to this. */
  private static final long MAX_PAUSE = Duration.ofSeconds(5).toNanos();

  private static final long LASTING_FAILURE = Duration.ofSeconds(10).toNanos();

  private static final long PURGE_INTERVAL = Duration.ofMinutes(1).toNanos();
  private static final Duration TOMBSTONE_AGE = Duration.ofDays(1);
  private static final int MAX_TOMBSTONES = 500;

  private final Context context;
  private final World world;
  private final TableBackend backend;
  private final String kind;
  private final Owner<V> owner;
  private final TableKeys<V> keys;
  private final TableCopy<V> copy;
  private final CopyExchange<V> exchange;
  private final KvStore.Watch watch;
  private @Nullable Term term;

  /** What the watch has reported last, until the copy has been compared with it. */
  private @Nullable TableHead watched;

  private boolean refreshing;
  private boolean storeIsBehind; // the copy, at the last read
  private long offeredAt;
  private @Nullable Failure failure;
  private @Nullable Restore restore;
  private boolean tickScheduled;
  private boolean stopped;
  private volatile Optional<String> obstacle = Optional.empty();

  /** Failures with less than {@link #LASTING_FAILURE} and no stored batch between them. */
  private record Failure(String why, long first, long last) {}

  /**
   * When this node, as the leader, first found the store behind its copy. No lease is confirmed
   * while the store stays so. Therefore a later term on this node doesn't begin to wait anew.
   */
  private record Restore(Position stored, TableHead copy, long since) {}

  private final class Term {
    private final long epoch;

    /** Completes when rules can be applied, or must be refused. */
    private CompletableFuture<Void> decided = new CompletableFuture<>();

    private Optional<String> restoring = Optional.empty(); // why it waits to write a copy back
    private @Nullable Writer writer; // once it serves

    private Term(long epoch) {
      this.epoch = epoch;
    }
  }

  private final class Writer {
    private final long termId;
    private Position position;
    private V stored = copy.snapshot().table();
    private V table = stored; // includes both batches
    private @Nullable Batch sent;
    private @Nullable Batch open; // collects changes until the other one is stored
    private long purgedAt = world.nanoTime();

    private Writer(long termId, Position position) {
      this.termId = termId;
      this.position = position;
    }

    /** The latest first. */
    private Stream<Batch> batches() {
      return Stream.concat(Stream.ofNullable(open), Stream.ofNullable(sent));
    }
  }

  private static final class Batch {
    private final Set<String> ids = new TreeSet<>();

    /** Completes with why it may not be stored; empty if it is. */
    private final CompletableFuture<Optional<String>> refusal = new CompletableFuture<>();
  }

  FencedTable(
      Context context,
      FencedStore store,
      Courier courier,
      String kind,
      Key<V> key,
      TableDisk<V> disk,
      Owner<V> owner) {
    this.context = context;
    this.world = context.world();
    this.backend = store.backend();
    this.kind = kind;
    this.owner = owner;
    this.keys = new TableKeys<>(backend, key);
    this.copy = new TableCopy<>(store, key, keys, disk);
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

  /** A peer has found the store behind its copy. */
  private void onOffer(TableHead head) {
    if (copy.head().isBehind(head)) {
      if (term != null && (term.writer != null || term.restoring.isPresent())) {
        endTerm("another daemon has a later copy than the store");
      }
      tick();
    }
  }

  @Override
  public <R> CompletionStage<Result<R>> apply(Rule<V, R> rule) {
    return apply(rule, batch -> true);
  }

  @Override
  public <R> CompletionStage<Result<R>> applyTo(String id, Rule<V, R> rule) {
    return apply(rule, batch -> batch.ids.contains(id));
  }

  /** {@code matters} says whether the rule's result may depend on a batch, and must wait for it. */
  private <R> CompletionStage<Result<R>> apply(Rule<V, R> rule, Predicate<Batch> matters) {
    checkLead();
    return term != null && term.writer == null && obstacle.isEmpty()
        ? term.decided.thenCompose(done -> applyNow(rule, matters))
        : applyNow(rule, matters);
  }

  @SuppressWarnings("ReferenceEquality") // rules return the same table if nothing changed
  private <R> CompletionStage<Result<R>> applyNow(Rule<V, R> rule, Predicate<Batch> matters) {
    Term current = term;
    Writer writer = current == null ? null : current.writer;
    if (current == null || writer == null || current.epoch != context.ownEpoch()) {
      Optional<String> why = obstacle.or(() -> Optional.ofNullable(failure).map(Failure::why));
      return CompletableFuture.completedFuture(
          Result.refused("", why.orElse(CommandProtocol.NO_LEADER)));
    }
    Outcome<V, R> outcome = rule.apply(new State<>(writer.table, current.epoch, id -> false));
    Result<R> result = Result.done("", outcome.result());
    Optional<Batch> awaited =
        outcome.table() == writer.table
            ? writer.batches().filter(matters).findFirst()
            : Optional.of(add(writer, outcome.table(), outcome.changes().content()));
    return awaited
        .map(it -> it.refusal)
        .orElseGet(() -> CompletableFuture.completedFuture(Optional.empty()))
        .thenApply(refusal -> refusal.map(why -> Result.<R>refused("", why)).orElse(result));
  }

  private Batch add(Writer writer, V table, List<String> ids) {
    Batch open = writer.open;
    if (open == null) {
      open = new Batch();
      writer.open = open;
      world.loop().execute(() -> write(writer));
    }
    writer.table = table;
    open.ids.addAll(ids);
    return open;
  }

  private void write(Writer writer) {
    Batch batch = writer.open;
    if (!serves(writer) || writer.sent != null || batch == null) {
      return;
    }
    writer.sent = batch;
    writer.open = null;
    V next = writer.table;
    List<String> ids = List.copyOf(batch.ids);
    keys.write(writer.termId, writer.position, writer.stored, next, ids, copy::advance)
        .whenComplete(
            (position, failed) -> {
              if (serves(writer) && failed != null) {
                onFailure("the leader can't store changes: ", failed);
              } else if (serves(writer)) {
                failure = null;
                writer.position = position;
                writer.stored = next;
                writer.sent = null;
                batch.refusal.complete(Optional.empty());
                write(writer);
              }
            });
  }

  private boolean serves(Writer writer) {
    return term != null && term.writer == writer;
  }

  private void checkLead() {
    long epoch = stopped ? 0 : context.ownEpoch();
    if (term != null && term.epoch != epoch) {
      endTerm(LEAD_LOST);
    }
    if (term == null && epoch > 0 && mayRetry()) {
      begin(new Term(epoch));
      tickSoon();
    }
  }

  /** The peers are asked first. A head that is later than the next read then proves a restore. */
  private void begin(Term begun) {
    term = begun;
    exchange
        .search()
        .thenCompose(offers -> readLatest(begun, offers))
        .thenCompose(stored -> start(begun, stored))
        .whenComplete(
            (writer, failed) -> {
              if (term == begun && failed != null) {
                onFailure("the leader can't take over the table: ", failed);
              } else if (term == begun) {
                serve(begun, writer);
              }
            });
  }

  /** Makes the copy the latest of the store's and the offered ones. */
  private CompletionStage<Position> readLatest(Term begun, List<Offer> offers) {
    return keys.readHead()
        .thenCompose(
            stored ->
                offers.stream()
                    .filter(offer -> term == begun && isBetter(offer.head(), stored.head()))
                    .max(Comparator.comparing(Offer::head, TableHead.ORDER))
                    .map(offer -> exchange.fetch(offer).thenAccept(copy::replace))
                    .orElseGet(() -> CompletableFuture.completedFuture(null)))
        .thenCompose(done -> copy.refresh());
  }

  /** Whether an offer is ahead of the store, and further ahead than this node's copy. */
  private boolean isBetter(TableHead offer, TableHead stored) {
    return stored.isBehind(offer)
        && (!stored.isBehind(copy.head()) || TableHead.ORDER.compare(copy.head(), offer) < 0);
  }

  private CompletionStage<Writer> start(Term begun, Position stored) {
    // The random part tells apart two terms that follow the same restored one.
    long termId =
        Math.max(world.now().toEpochMilli(), copy.head().term()) + world.chance().nextInt(1, 1_000);
    if (term != begun || !stored.head().isBehind(copy.head())) {
      return CompletableFuture.completedFuture(new Writer(termId, stored));
    }
    // Even the latest copy may lack grants that only an unreachable daemon has. They end meanwhile.
    TableKeys.Snapshot<V> latest = copy.snapshot();
    Duration wait = owner.longestLease(latest.table()).plus(TableBackend.LOCK_TIME);
    begun.restoring =
        Optional.of(
            "the store has been restored, and the leader lets all leases end before it writes its copy back, which takes %d s"
                .formatted(wait.toSeconds()));
    backend.reportRestore(kind);
    if (restore == null || !restore.stored.equals(stored) || !restore.copy.equals(latest.head())) {
      restore = new Restore(stored, latest.head(), world.nanoTime());
    }
    long left = Math.max(0, restore.since + wait.toNanos() - world.nanoTime());
    CompletableFuture<Void> waited = new CompletableFuture<>();
    world.loop().after(Duration.ofNanos(left), () -> waited.complete(null));
    return waited.thenCompose(
        over ->
            term == begun
                ? keys.writeBack(termId, stored, latest)
                    .thenApply(
                        written -> {
                          copy.advance(new TableKeys.Snapshot<>(written.head(), latest.table()));
                          return new Writer(termId, written);
                        })
                : new CompletableFuture<>());
  }

  private void serve(Term begun, Writer writer) {
    storeIsBehind = false;
    owner.onLeading();
    begun.restoring = Optional.empty();
    begun.writer = writer;
    TableHead head = writer.position.head();
    if (!head.isEmpty() && head.term() != writer.termId) {
      // A pool spans several tables, and the owner may never change some of them. A late copy of
      // such a table must not be written back while the others have gone on.
      add(writer, writer.table, List.of());
    }
    owner.onMerged(writer.table);
    updateObstacle();
    begun.decided.complete(null);
  }

  private void onFailure(String what, Throwable cause) {
    long now = world.nanoTime();
    String why = what + Failures.message(cause);
    failure = new Failure(why, failure == null ? now : failure.first, now);
    endTerm(why);
    tickSoon();
  }

  private boolean mayRetry() {
    return failure == null
        || world.nanoTime() - failure.last
            >= Math.min(MAX_PAUSE, (failure.last - failure.first) / 2);
  }

  private void endTerm(String why) {
    Term ended = term;
    term = null;
    if (ended != null) {
      exchange.cancel();
      updateObstacle();
      Stream.ofNullable(ended.writer)
          .flatMap(Writer::batches)
          .forEach(batch -> batch.refusal.complete(Optional.of(why)));
      ended.decided.complete(null);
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
    if (failure != null && now - failure.last > LASTING_FAILURE && !isStarting()) {
      failure = null;
    }
    updateObstacle();
    Term current = term;
    if (current != null && current.writer != null) {
      purge(current.writer, now);
    } else if (current != null && obstacle.isPresent()) {
      // Refuse the waiting rules now. Their clients will have given up before the term serves.
      CompletableFuture<Void> waiting = current.decided;
      current.decided = new CompletableFuture<>();
      waiting.complete(null);
    }
    if (storeIsBehind || failure != null || watched != null || isStarting()) {
      tickSoon();
    }
  }

  private boolean isStarting() {
    return term != null && term.writer == null;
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
    Writer writer = term == null ? null : term.writer;
    boolean busy = refreshing || isStarting() || (writer != null && writer.sent != null);
    if (shown == null || busy || !mayRetry()) {
      return;
    }
    watched = null;
    storeIsBehind = false;
    if (shown.equals(copy.head())) {
      return;
    }
    refreshing = true;
    Position before = writer == null ? null : writer.position;
    copy.refresh()
        .whenComplete(
            (stored, failed) -> {
              refreshing = false;
              if (failed != null) {
                watched = watched == null ? shown : watched;
                onFailure("this daemon can't read the table: ", failed);
                return;
              }
              storeIsBehind = stored.head().isBehind(copy.head());
              if (writer != null
                  && serves(writer)
                  && writer.sent == null
                  && writer.position.equals(before)
                  && !stored.equals(before)) {
                endTerm("the table in the store isn't the one that this leader has written");
              }
              tick();
            });
  }

  private void purge(Writer writer, long now) {
    if (now - writer.purgedAt >= PURGE_INTERVAL) {
      writer.purgedAt = now;
      V kept =
          writer.table.withoutTombstones(world.now().minus(TOMBSTONE_AGE), MAX_TOMBSTONES).value();
      List<String> ids =
          writer.table.content().stream().filter(id -> kept.entry(id).isEmpty()).toList();
      if (!ids.isEmpty()) {
        add(writer, kept, ids);
      }
    }
  }

  private void updateObstacle() {
    obstacle =
        Optional.ofNullable(term)
            .flatMap(it -> it.restoring)
            .or(
                () ->
                    Optional.ofNullable(failure)
                        .filter(it -> it.last - it.first > LASTING_FAILURE)
                        .map(Failure::why));
  }

  /** A node that doesn't lead also says why it can't read the table. */
  @Override
  public Optional<String> obstacle() {
    return obstacle;
  }

  @Override
  public Optional<V> current() {
    return Optional.ofNullable(term).map(it -> it.writer).map(writer -> writer.table);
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
  public void stop() {
    stopped = true;
    watch.cancel();
    exchange.stop();
    endTerm(LEAD_LOST);
  }
}
