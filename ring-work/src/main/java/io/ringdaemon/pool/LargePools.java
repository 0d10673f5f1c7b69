package io.ringdaemon.pool;

import io.ringdaemon.proto.PoolEdit;
import io.ringdaemon.proto.PoolPositions;
import io.ringdaemon.proto.PoolRequest;
import io.ringdaemon.proto.PoolResult;
import io.ringdaemon.proto.PoolResult.Decision;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Keeps the pools whose list doesn't fit into their entry, or has data. Such a pool has three
 * parts, each in a table of its own:
 *
 * <ol>
 *   <li>Its names and data, in {@link Pieces}. A move of an item doesn't touch them.
 *   <li>Its entry, which names the pieces.
 *   <li>A <i>placeholder</i> in the table of pools ({@link Placeholders}).
 * </ol>
 *
 * <p>They are stored in this order, and no worker is answered before the last is. So the table of
 * pools alone decides where a pool is, and other pools work while these two tables don't.
 *
 * <p><b>Threading:</b> confined to the loop. <b>Bounds:</b> {@link PoolLimits}.
 */
@SuppressWarnings("FutureReturnValueIgnored") // a removal that fails is repeated
final class LargePools {
  static final String ENTRIES = "large-pools";
  static final String PIECES = "pool-pieces";

  /** Longer than any lease, and than gossip needs for the other parts of a pool. */
  private static final long LEFTOVER = Duration.ofMinutes(12).toMillis();

  private final World world;
  private final StoredTable main;
  private final StoredTable entries;
  private final StoredTable pieceTable;
  private final Pieces pieces;
  private final JoinedTable local = new JoinedTable();
  private final JoinedTable latest = new JoinedTable();

  /** Since when a placeholder has lacked its entry or pieces, or an entry its placeholder. */
  private final Map<String, Long> brokenSince = new HashMap<>();

  LargePools(World world, StoredTable main, StoredTable entries, StoredTable pieceTable) {
    this.world = world;
    this.main = main;
    this.entries = entries;
    this.pieceTable = pieceTable;
    this.pieces = new Pieces(world, pieceTable, entries);
  }

  StoredTable entries() {
    return entries;
  }

  /** All pools, from this node's copies. */
  PoolTable local() {
    return local.of(main.local(), entries.local(), pieceTable.local());
  }

  /** All pools, from the disk. */
  PoolTable atStart() {
    return new JoinedTable().of(main.atStart(), entries.atStart(), pieceTable.atStart());
  }

  /** All pools, with the changes that this leader hasn't stored yet. */
  PoolTable latest() {
    return latest.of(main.latest(), entries.latest(), pieceTable.latest());
  }

  /** The large pools of which this node's copies lack a part. */
  Set<String> incomplete() {
    local();
    return local.incomplete();
  }

  boolean has(String name) {
    return Placeholders.isPlaceholder(main.latest().pool(name));
  }

  /**
   * Why this leader can't change a pool now. One that lacks a part for long counts as removed.
   *
   * <p>Taking over the pieces of all lists can last longer than a lease. Workers needn't wait for
   * that if this node has their list, because a piece is named by its content, and was stored
   * before the entry that names it.
   */
  Optional<String> whyUnavailable(String name, boolean changesList) {
    if (!has(name)) {
      return Optional.empty();
    }
    latest();
    boolean needsPieces = changesList || latest.incomplete().contains(name);
    if (!entries.isWritable() || (needsPieces && !pieceTable.isWritable())) {
      return Optional.of(
          "The leader hasn't taken over the pool %s yet%s."
              .formatted(
                  name,
                  entries
                      .shared()
                      .obstacle()
                      .or(pieceTable.shared()::obstacle)
                      .map(why -> ": " + why)
                      .orElse("")));
    }
    return latest.incomplete().contains(name) && !isLeftover(name)
        ? Optional.of("The leader lacks a part of the pool %s.".formatted(name))
        : Optional.empty();
  }

  /** Stores a piece of an upload, or passes the edit that names the pieces to {@code writer}. */
  CompletionStage<PoolResult> receive(
      PoolRequest request, Function<PoolRequest, CompletionStage<PoolResult>> writer) {
    if (request.hasPiece()) {
      return pieces.upload(request.getPool(), request.getPiece());
    }
    Optional<ItemList> list = Pieces.join(request.getEdit().getPiecesList(), pieceTable.latest());
    if (list.isEmpty()) {
      return CompletableFuture.completedFuture(
          Decisions.of(
              Decision.WAIT, "The leader lacks a piece of the list. Send the list again."));
    }
    PoolEdit.Builder edit =
        request.getEdit().toBuilder()
            .clearPieces()
            .clearItems()
            .clearData()
            .mergeFrom(list.get().asEdit());
    return writer
        .apply(request.toBuilder().setEdit(edit).build())
        .whenComplete((result, failure) -> pieces.endUpload(request.getPool()));
  }

  /** The items that an answer names by position. Empty if this node lacks a piece. */
  Optional<Items> localItems(String name, PoolPositions positions) {
    return JoinedTable.items(
        local().pool(name),
        positions.getPiecesList(),
        positions.getUnlistedPiecesList(),
        pieceTable.local());
  }

  /** Stores the pieces of {@code next}, except for those that {@code before} names. */
  CompletionStage<PoolResult> storePieces(Items next, Pool before) {
    Set<String> named = Set.copyOf(Pieces.of(before).toList());
    Map<String, PoolEdit> further = next.listed().piecesById();
    further.putAll(next.unlisted().piecesById());
    further.keySet().removeAll(named);
    return pieces.store(further, true);
  }

  /** Whether {@code pool}, the version after {@code before}, names only pieces that are stored. */
  boolean hasPieces(Pool pool, Pool before) {
    PoolTable stored = pieceTable.latest();
    return (pieceTable.isWritable()
            || Set.copyOf(Pieces.of(before).toList()).containsAll(Pieces.of(pool).toList()))
        && Pieces.of(pool).noneMatch(id -> stored.pool(id).isRemoved());
  }

  void countAnew() {
    brokenSince.clear();
    pieces.countAnew();
  }

  /**
   * Removes the parts of pools that are gone. On the leader, every few seconds.
   *
   * @param busy whether a pool is being written
   * @param complete whether this node can know of every pool
   */
  void sweep(Predicate<String> busy, boolean complete) {
    if (!entries.isWritable() || !pieceTable.isWritable()) {
      return;
    }
    PoolTable all = latest();
    long timestamp = world.now().getEpochSecond();
    List<Pool> orphans =
        entries.latest().pools().stream().filter(entry -> !has(entry.name())).toList();
    Set<String> broken = new HashSet<>(latest.incomplete());
    orphans.forEach(entry -> broken.add(entry.name()));
    brokenSince.keySet().retainAll(broken);
    broken.forEach(name -> brokenSince.putIfAbsent(name, millis()));
    orphans.stream()
        .filter(entry -> complete && isLeftover(entry.name()) && !busy.test(entry.name()))
        .forEach(entry -> entries.remove(entry, timestamp));
    for (Pool stored : main.latest().pools()) {
      Pool pool = all.pool(stored.name());
      if (pool.isRemoved() && !broken.contains(pool.name()) && !busy.test(pool.name())) {
        main.remove(stored, pool, timestamp);
      }
    }
    pieces.sweep(complete);
  }

  private boolean isLeftover(String name) {
    return millis() - brokenSince.getOrDefault(name, millis()) > LEFTOVER;
  }

  private long millis() {
    return world.nanoTime() / 1_000_000;
  }
}
