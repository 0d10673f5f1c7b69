package io.ringdaemon.pool;

import io.ringdaemon.command.Result;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.pool.Place.Version;
import io.ringdaemon.proto.PoolRecord;
import io.ringdaemon.proto.PoolRequest;
import io.ringdaemon.proto.PoolResult;
import io.ringdaemon.proto.PoolResult.Decision;
import io.ringdaemon.snapshot.internal.SnapshotTable;
import io.ringdaemon.table.DiskWait;
import io.ringdaemon.table.SharedTable;
import io.ringdaemon.table.TableDisk;
import io.ringdaemon.text.Failures;
import io.ringdaemon.time.LeaseTimes;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * The tables of one {@link PoolKind}, read and written as one. The rules don't know whether a pool
 * is one entry, or {@linkplain LargePools large}: they get a {@link Place} for each version.
 *
 * <p><b>Threading:</b> confined to the loop, except for {@link #obstacle}.
 */
final class PoolStore {
  private final List<StoredTable> tables = new ArrayList<>();
  private final StoredTable main;
  private final Optional<LargePools> large; // if their tables are open
  private final WithoutGossip withoutGossip;
  private final Optional<NodeLife> stamper;
  private final World world;
  private final boolean strong;
  private long aloneFrom; // elapsed milliseconds from which no earlier leader confirms renewals
  private volatile boolean hasLarge;

  /** A pool that is one entry of the main table. */
  private final class InEntry implements Place {
    private final String name;
    private final boolean fits;

    private InEntry(String name, boolean fits) {
      this.fits = fits;
      this.name = name;
    }

    @Override
    public boolean isMove() {
      return false;
    }

    @Override
    public CompletionStage<PoolResult> prepare(Items items) {
      return CompletableFuture.completedFuture(
          fits ? Decisions.DONE : Decisions.of(Decision.REFUSED, "An election has no list."));
    }

    @Override
    public boolean accepts(Room room, Pool version) {
      return !room.isLarge();
    }

    @Override
    public CompletionStage<Result<Version>> store(Author author, boolean hasEdit) {
      return write(main, name, false, author, hasEdit);
    }

    @Override
    public PoolResult withVersion(PoolResult decision, Pool version) {
      return decision.toBuilder().setPool(version.record()).build();
    }
  }

  /** A large pool: first its pieces, then its entry, and then its placeholder. */
  private final class InPieces implements Place {
    private final LargePools pools;
    private final String name;

    private InPieces(LargePools pools, String name) {
      this.pools = pools;
      this.name = name;
    }

    @Override
    public boolean isMove() {
      return !pools.has(name);
    }

    @Override
    public CompletionStage<PoolResult> prepare(Items items) {
      return pools
          .storePieces(items, latest().pool(name))
          .exceptionally(failure ->
              Decisions.of(
                  Decision.WAIT, "The list isn't stored: " + Failures.message(failure) + "."));
    }

    @Override
    public boolean accepts(Room room, Pool version) {
      return pools.hasPieces(version, room.before());
    }

    @Override
    public CompletionStage<Result<Version>> store(Author author, boolean hasEdit) {
      Pool inMain = main.latest().pool(name);
      return write(pools.entries(), name, true, author, hasEdit)
          .thenCompose(entry ->
              entry.effect().isEmpty()
                  ? CompletableFuture.completedFuture(entry)
                  : Placeholders.store(main, inMain, entry.effect().orElseThrow().pool())
                      .thenApply(
                          placed -> placed.effect().orElse(false) ? entry : refusal(placed)));
    }

    @Override
    public PoolResult withVersion(PoolResult decision, Pool version) {
      return decision.toBuilder().setPool(version.record()).setLarge(true).build();
    }
  }

  /** Hears that this node has begun to lead: see {@link SharedTable.Owner}. */
  interface Listener {
    /** Of the main table, without which no lease is confirmed. */
    void onTakeover(Duration leaseAge);

    /** Of each table. */
    void onLeading();

    void wake();
  }

  private final class TableOwner implements SharedTable.Owner<PoolTable> {
    private final Listener listener;
    private final boolean isMain;

    private TableOwner(Listener listener, boolean isMain) {
      this.listener = listener;
      this.isMain = isMain;
    }

    @Override
    public void onTakeover(Duration leaseAge) {
      if (isMain) {
        listener.onTakeover(leaseAge);
      }
    }

    @Override
    public void onLeading() {
      aloneFrom = millis() + main.shared().leaderOverlap().toMillis();
      listener.onLeading();
      large.ifPresent(LargePools::countAnew);
    }

    @Override
    public void wake() {
      listener.wake();
    }

    @Override
    public boolean hasDataBefore(PoolTable table, long epoch) {
      return table.pools().stream().anyMatch(pool -> pool.record().getTerm() < epoch);
    }

    @Override
    public Duration longestLease(PoolTable table) {
      return Duration.ofMillis(
          table.pools().stream()
              .filter(pool -> !Placeholders.isPlaceholder(pool))
              .flatMap(pool -> pool.workers().stream())
              .mapToLong(worker -> worker.getLease() + worker.getStopTime())
              .reduce(LeaseTimes.DEFAULT.toMillis(), Math::max));
    }
  }

  PoolStore(
      PoolKind kind,
      SharedTable.Context context,
      String ringKey,
      Function<String, TableDisk<PoolTable>> disks,
      Listener listener) {
    this.world = context.world();
    this.aloneFrom = millis();
    List<String> names = kind.tables();
    for (String name : names) {
      var owner = new TableOwner(listener, name.equals(kind.plural()));
      Key<PoolTable> key = new Key<>(ringKey + "/" + name, PoolCodec.INSTANCE);
      TableDisk<PoolTable> disk = disks.apply(name);
      tables.add(
          new StoredTable(
              context.store(), key, SharedTable.open(context, name, key, disk, owner), disk));
    }
    this.main = tables.getLast();
    this.strong = main.shared().limitedTo().isEmpty();
    this.withoutGossip = new WithoutGossip(context.ring(), !main.shared().isGossiped());
    this.stamper = Optional.of(context.self()).filter(any -> kind == PoolKind.POOL && !strong);
    this.large =
        names.contains(LargePools.ENTRIES)
            ? Optional.of(
                new LargePools(
                    context.world(),
                    main,
                    table(kind, LargePools.ENTRIES),
                    table(kind, LargePools.PIECES)))
            : Optional.empty();
  }

  private StoredTable table(PoolKind kind, String name) {
    return tables.get(kind.tables().indexOf(name));
  }

  StoredTable main() {
    return main;
  }

  WithoutGossip withoutGossip() {
    return withoutGossip;
  }

  /** Whether voters or the store's lock keep the sides of a partition from both assigning items. */
  boolean isStrong() {
    return strong;
  }

  /**
   * For how long no other leader has confirmed a renewal; negative while one still may. A store can
   * end a lock before its holder knows.
   */
  long millisAlone(long now) {
    return now - aloneFrom;
  }

  private long millis() {
    return world.nanoTime() / 1_000_000;
  }

  private boolean isLarge(String name) {
    return large.filter(it -> it.has(name)).isPresent();
  }

  /** This node, if edits are stamped: those of lists, in a ring without voters. */
  Optional<NodeLife> stamper() {
    return stamper;
  }

  /**
   * A large pool's entry is of no use without its pieces and its placeholder, which are in other
   * tables.
   */
  DiskWait diskWait(String name) {
    return new DiskWait(
        (isLarge(name) ? tables : List.of(main)).stream().map(StoredTable::shared).toList());
  }

  PoolTable atStart() {
    return large.map(LargePools::atStart).orElseGet(main::atStart);
  }

  /** False for a large pool that only looks removed, because a part of it hasn't arrived. */
  boolean isKnown(Pool pool) {
    return !pool.isRemoved()
        || pool.record().getEditsCount() > 0
        || !Placeholders.isPlaceholder(main.local().pool(pool.name()));
  }

  /** From this node's copies. */
  PoolTable local() {
    return large.map(LargePools::local).orElseGet(main::local);
  }

  /** On the leader it includes changes that aren't stored yet. */
  PoolTable latest() {
    return large.map(LargePools::latest).orElseGet(main::latest);
  }

  /**
   * The {@link #latest} pools, once they are stored. Fails unless this node leads, and has all of
   * them.
   */
  CompletionStage<PoolTable> committed() {
    return stored(main)
        .thenCompose(leads -> {
          Optional<String> lacking =
              main.latest().pools().stream()
                  .flatMap(pool -> whyUnavailable(pool.name()).stream())
                  .findFirst();
          if (lacking.isPresent()) {
            throw new IllegalStateException(lacking.get());
          }
          PoolTable all = latest();
          return CompletableFuture.allOf(
                  tables.stream()
                      .filter(table -> table.equals(main) || table.isWritable())
                      .map(PoolStore::stored)
                      .toArray(CompletableFuture<?>[]::new))
              .thenApply(done -> all);
        });
  }

  /** Completes when the table's changes so far are stored. */
  private static CompletableFuture<?> stored(StoredTable table) {
    return table
        .shared()
        .apply(state -> SharedTable.Outcome.unchanged("", state))
        .thenApply(SnapshotTable::done)
        .toCompletableFuture();
  }

  /** Why this node leads but can't serve a pool's workers now. */
  Optional<String> whyUnavailable(String name) {
    return large.flatMap(it -> it.whyUnavailable(name, false));
  }

  /** The same for any request. An edit that waited for the pieces would hold up the workers. */
  Optional<String> whyUnavailable(PoolRequest request) {
    boolean changesList = request.hasEdit() || request.hasPiece() || request.hasRemove();
    return large.flatMap(it -> it.whyUnavailable(request.getPool(), changesList));
  }

  /** The pools of which this node's copies lack a part. */
  Set<String> incomplete() {
    return large.map(LargePools::incomplete).orElse(Set.of());
  }

  /** The room for the next version of a pool, in the place where it is now. */
  Room room(String name) {
    return new Room(latest(), name, isLarge(name));
  }

  /** The place for a version that was made in this room. */
  Place place(Room room) {
    String name = room.before().name();
    return large
        .filter(any -> room.isLarge())
        .<Place>map(pools -> new InPieces(pools, name))
        .orElseGet(() -> new InEntry(name, !room.isLarge()));
  }

  private CompletionStage<Result<Version>> write(
      StoredTable table, String name, boolean inPieces, Place.Author author, boolean hasEdit) {
    SharedTable.Rule<PoolTable, Optional<Version>> rule =
        state -> writing(state, name, inPieces, author);
    return table
        .shared()
        .applyTo(name, hasEdit ? SharedTable.Rule.atMostOnce(rule) : rule)
        .thenApply(result ->
            result
                .effect()
                .flatMap(version -> version)
                .map(version -> Result.done("", version))
                .orElseGet(() -> refusal(result)));
  }

  private SharedTable.Outcome<PoolTable, Optional<Version>> writing(
      SharedTable.State<PoolTable> state, String name, boolean inPieces, Place.Author author) {
    if (!main.isWritable() || whyUnavailable(name).isPresent() || (isLarge(name) && !inPieces)) {
      return SharedTable.Outcome.unchanged(Optional.empty(), state);
    }
    PoolTable all = latest();
    Pool before = all.pool(name);
    // An earlier attempt to make the pool large may have left an entry, which the new one must
    // beat.
    PoolRecord leftover = state.table().pool(name).record();
    long term =
        Math.max(state.votedEpoch(), Math.max(leftover.getTerm(), before.record().getTerm()));
    long lastVersion =
        Math.max(leftover.getIndex(), before.isRemoved() ? all.highestVersion() : before.version());
    Optional<Version> next =
        author.next(new Place.Base(new Room(all, name, inPieces), term, lastVersion));
    return next.map(Version::pool)
        .filter(pool -> !pool.isSameVersion(before))
        .map(pool -> StoredTable.writing(List.of(pool), next, state))
        .orElseGet(() -> SharedTable.Outcome.unchanged(next, state));
  }

  private static Result<Version> refusal(Result<?> failed) {
    return Result.refused(
        "", failed.why().isEmpty() ? "the pool has changed meanwhile" : failed.why());
  }

  /**
   * On the leader. Passes a request to {@code writer} with its whole list, unless it is a piece of
   * an upload.
   */
  CompletionStage<PoolResult> receive(
      PoolRequest request, Function<PoolRequest, CompletionStage<PoolResult>> writer) {
    if (request.hasPiece() || request.getEdit().getPiecesCount() > 0) {
      return large
          .map(pools -> pools.receive(request, writer))
          .orElseGet(() -> refuse("An election has no list."));
    }
    return writer.apply(request);
  }

  private static CompletionStage<PoolResult> refuse(String why) {
    return CompletableFuture.completedFuture(Decisions.of(Decision.REFUSED, why));
  }

  /** Keeps the version in the leader's answer, unless it {@link #arrivesLater}. */
  CompletionStage<?> merge(PoolResult answer) {
    return answer.hasPool() && !arrivesLater(answer)
        ? main.merge(new Pool(answer.getPool()))
        : CompletableFuture.completedFuture("");
  }

  /** The parts of a large pool come by gossip, and everything in etcd or Consul by a watch. */
  private boolean arrivesLater(PoolResult answer) {
    return !main.shared().isGossiped() || answer.getLarge();
  }

  /** Whether the version in the leader's answer has yet to reach this table. */
  boolean awaits(PoolTable table, PoolResult answer) {
    PoolRecord stored = answer.getPool();
    return arrivesLater(answer) && table.pool(stored.getName()).version() < stored.getIndex();
  }

  /** The leader's answer to a renewal, with names and data in place of positions. */
  PoolResult withNames(String pool, PoolResult answer) {
    if (!answer.hasPositions()) {
      return answer;
    }
    return large
        .flatMap(pools -> pools.localItems(pool, answer.getPositions()))
        .flatMap(items -> Answers.named(answer, items))
        .orElseGet(() ->
            Decisions.of(
                Decision.WAIT,
                "The list of the pool %s hasn't reached this daemon yet.".formatted(pool)));
  }

  /** See {@link LargePools#sweep}. */
  void sweep(Predicate<String> busy, boolean complete) {
    large.ifPresent(pools -> pools.sweep(busy, complete));
  }

  /** Calls {@code watcher} now, and after each change of {@link #local}. */
  List<KvStore.Watch> watch(Runnable watcher) {
    return tables.stream()
        .map(table -> table.store().watch(table.key(), value -> watcher.run()))
        .toList();
  }

  /**
   * Why this node leads but can't change its tables. Those of large pools count only if there is
   * one.
   */
  Optional<String> obstacle() {
    return (hasLarge ? tables : List.of(main))
        .stream().flatMap(table -> table.shared().obstacle().stream()).findFirst();
  }

  /** Whether {@link #tick} is needed at its full rate. */
  boolean isBusy() {
    return !main.shared().isGossiped()
        || obstacle().isPresent()
        || tables.stream().anyMatch(table -> !table.local().entries().isEmpty());
  }

  void tick() {
    tables.forEach(table -> table.shared().tick());
    hasLarge = main.local().pools().stream().anyMatch(pool -> isLarge(pool.name()));
  }

  void stop() {
    tables.forEach(table -> table.shared().stop());
  }
}
