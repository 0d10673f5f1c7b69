package io.ringdaemon.pool;

import io.ringdaemon.command.Result;
import io.ringdaemon.pool.Pool.Items;
import io.ringdaemon.proto.PoolEdit;
import io.ringdaemon.proto.PoolRecord;
import io.ringdaemon.proto.PoolResult;
import io.ringdaemon.proto.PoolWorker;
import io.ringdaemon.table.SharedTable;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Keeps the pools whose list doesn't fit into their entry, or has data. Such a pool has three
 * parts, each in a table of its own:
 *
 * <ol>
 *   <li>Its names and data, in {@link Pieces}. A move of an item doesn't touch them.
 *   <li>Its entry, which names the pieces. An older leader would drop those names.
 *   <li>A <i>placeholder</i> in the table of pools. It says that the entry counts, and keeps an
 *       older leader from giving out items under that name.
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

  /** The ID of a placeholder's workers begins with this. */
  private static final String ABSENT_WORKER = "needs a newer release ";

  /** Longer than any lease, and than gossip needs for the other parts of a pool. */
  private static final long LEFTOVER = Duration.ofMinutes(12).toMillis();

  private final World world;
  private final StoredTable main;
  private final StoredTable entries;
  private final StoredTable pieceTable;
  private final Pieces pieces;
  private final Joined local = new Joined();
  private final Joined latest = new Joined();

  /** Since when a placeholder has lacked its entry or pieces, or an entry its placeholder. */
  private final Map<String, Long> brokenSince = new HashMap<>();

  /** A table in which each placeholder is replaced by its pool. It reuses what hasn't changed. */
  private static final class Joined {
    private List<PoolTable> parts = List.of();
    private PoolTable table = PoolTable.EMPTY;
    private Set<String> incomplete = Set.of(); // these look like removed pools

    @SuppressWarnings("ReferenceEquality") // tables are immutable, and slow to compare
    PoolTable of(PoolTable main, PoolTable entries, PoolTable pieces) {
      if (!parts.isEmpty()
          && parts.get(0) == main
          && parts.get(1) == entries
          && parts.get(2) == pieces) {
        return table;
      }
      PoolTable joined = main;
      Set<String> lacking = new HashSet<>();
      for (Pool placeholder : main.pools().stream().filter(LargePools::isPlaceholder).toList()) {
        Pool entry = entries.pool(placeholder.name());
        Optional<Pool> pool = entry.isRemoved() ? Optional.empty() : named(entry.record(), pieces);
        if (pool.isEmpty() && !(entry.isRemoved() && entry.version() > 0)) {
          lacking.add(entry.name());
        }
        joined = joined.with(new PoolEntry(pool.orElseGet(() -> removed(placeholder, entry))));
      }
      parts = List.of(main, entries, pieces);
      table = joined;
      incomplete = lacking;
      return joined;
    }

    @SuppressWarnings("ReferenceEquality")
    private Optional<Pool> named(PoolRecord entry, PoolTable pieces) {
      Pool last = table.pool(entry.getName());
      return last.record() == entry
          ? Optional.of(last)
          : items(last, entry.getPiecesList(), entry.getUnlistedPiecesList(), pieces)
              .filter(
                  it ->
                      it.size() == entry.getCount()
                          && it.listed().names().size() == entry.getListed())
              .map(it -> new Pool(entry, it));
    }

    private static Pool removed(Pool placeholder, Pool entry) {
      PoolRecord other = entry.record();
      return new Pool(
          other.getRemoved() && other.getIndex() > placeholder.version()
              ? other
              : placeholder
                  .next(other.getTerm(), other.getIndex(), other.getTimestamp())
                  .setRemoved(true)
                  .build());
    }
  }

  LargePools(World world, StoredTable main, StoredTable entries, StoredTable pieceTable) {
    this.world = world;
    this.main = main;
    this.entries = entries;
    this.pieceTable = pieceTable;
    this.pieces = new Pieces(world, pieceTable, entries);
  }

  /** Reads the pieces, unless {@code last} has the same. */
  private static Optional<Items> items(
      Pool last, List<String> listed, List<String> unlisted, PoolTable pieces) {
    Optional<ItemList> list =
        !listed.isEmpty() && listed.equals(last.record().getPiecesList())
            ? Optional.of(last.known().listed())
            : ItemList.ofPieces(listed, pieces);
    Optional<ItemList> rest =
        !unlisted.isEmpty() && unlisted.equals(last.record().getUnlistedPiecesList())
            ? Optional.of(last.known().unlisted())
            : ItemList.ofPieces(unlisted, pieces);
    return list.flatMap(first -> rest.map(second -> new Items(first, second)));
  }

  StoredTable entries() {
    return entries;
  }

  /** All pools, from this node's copies. */
  PoolTable local() {
    return local.of(main.local(), entries.local(), pieceTable.local());
  }

  /** All pools, with the changes that this leader hasn't stored yet. */
  PoolTable latest() {
    return latest.of(main.latest(), entries.latest(), pieceTable.latest());
  }

  /** The large pools of which this node's copies lack a part. */
  Set<String> incomplete() {
    local();
    return local.incomplete;
  }

  boolean has(String name) {
    return isPlaceholder(main.latest().pool(name));
  }

  /** Why this leader can't change a pool now. One that lacks a part for long counts as removed. */
  Optional<String> whyUnavailable(String name) {
    if (!has(name)) {
      return Optional.empty();
    }
    latest();
    if (!entries.isWritable() || !pieceTable.isWritable()) {
      return Optional.of(
          "The leader is waiting for the voters' copies of the pool %s.".formatted(name));
    }
    return latest.incomplete.contains(name) && !isLeftover(name)
        ? Optional.of("The leader lacks a part of the pool %s.".formatted(name))
        : Optional.empty();
  }

  /** The list that a client's daemon has stored in pieces. Empty if this leader lacks one. */
  Optional<ItemList> uploaded(List<String> ids) {
    return ItemList.ofPieces(ids, pieceTable.latest());
  }

  /** The items that an answer names by position. Empty if this node lacks a piece. */
  Optional<Items> localItems(String name, List<String> listed, List<String> unlisted) {
    return items(local().pool(name), listed, unlisted, pieceTable.local());
  }

  CompletionStage<PoolResult> store(List<PoolEdit> more) {
    return pieces.store(more, false);
  }

  /** Stores the pieces of {@code next}, except for those that {@code before} names. */
  CompletionStage<PoolResult> storePieces(Items next, Pool before) {
    Set<String> named = Set.copyOf(Pieces.of(before).toList());
    return pieces.store(
        Stream.of(next.listed(), next.unlisted())
            .flatMap(list -> list.pieces().stream())
            .filter(piece -> !named.contains(ItemList.idOf(piece)))
            .toList(),
        true);
  }

  boolean hasPieces(Pool pool) {
    PoolTable stored = pieceTable.latest();
    return pieceTable.isWritable() && Pieces.of(pool).noneMatch(id -> stored.pool(id).isRemoved());
  }

  /**
   * Stores the placeholder of an entry that has been stored. Each leader does that once, because
   * one that it has found may exist on too few voters. The result is false if the pool has changed
   * in the main table since the version {@code before}.
   */
  CompletionStage<Result<Boolean>> storePlaceholder(Pool before, Pool entry) {
    return main.shared()
        .applyTo(
            entry.name(),
            state -> {
              Pool stored = state.table().pool(entry.name());
              if (isPlaceholder(stored)
                  ? stored.record().getTerm() >= state.votedEpoch()
                  : !stored.isSameVersion(before)) {
                return SharedTable.Outcome.unchanged(isPlaceholder(stored), state);
              }
              PoolRecord.Builder head =
                  stored.next(state.votedEpoch(), entry.version(), entry.record().getTimestamp());
              return StoredTable.writing(List.of(placeholder(head)), true, state);
            });
  }

  /**
   * To an older leader this is a pool that is being removed, but whose only item is never released.
   * Its workers never expire, and leave no room for a real one even if somebody gives it a list.
   */
  private static Pool placeholder(PoolRecord.Builder head) {
    long forever = Duration.ofDays(36_500).toMillis();
    for (int i = 0; i < PoolLimits.MAX_WORKERS; i++) {
      head.addWorkers(
          PoolWorker.newBuilder()
              .setId(ABSENT_WORKER + "%02d".formatted(i))
              .setIncarnation("-")
              .setLease(forever));
    }
    return new Pool(head.setClosing(true).setCount(1).addHolders(1).addEpochs(1).build());
  }

  /** No request can ask for so long a lease. An older leader keeps it, whatever else it changes. */
  private static boolean isPlaceholder(Pool pool) {
    return !pool.workers().isEmpty()
        && pool.workers().get(0).getLease() > LEFTOVER
        && pool.workers().get(0).getId().startsWith(ABSENT_WORKER);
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
    Set<String> broken = new HashSet<>(latest.incomplete);
    orphans.forEach(entry -> broken.add(entry.name()));
    brokenSince.keySet().retainAll(broken);
    broken.forEach(name -> brokenSince.putIfAbsent(name, millis()));
    orphans.stream()
        .filter(entry -> complete && isLeftover(entry.name()) && !busy.test(entry.name()))
        .forEach(entry -> entries.remove(entry, 0, timestamp));
    for (Pool stored : main.latest().pools()) {
      Pool pool = all.pool(stored.name());
      if (pool.isRemoved() && !broken.contains(pool.name()) && !busy.test(pool.name())) {
        main.remove(stored, pool.version() + 1, timestamp);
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
