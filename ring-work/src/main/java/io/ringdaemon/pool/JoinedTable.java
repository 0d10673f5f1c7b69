package io.ringdaemon.pool;

import io.ringdaemon.proto.PoolRecord;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The table of pools, with each placeholder replaced by its large pool. It reuses what hasn't
 * changed since the last call. Confined to the loop.
 */
final class JoinedTable {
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
    if (!parts.isEmpty()) {
      dropListsOf(parts.get(2).differenceTo(pieces).entries().pools());
    }
    Set<String> lacking = new HashSet<>();
    for (Pool placeholder : main.pools().stream().filter(Placeholders::isPlaceholder).toList()) {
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
            .filter(it ->
                it.size() == entry.getCount() && it.listed().names().size() == entry.getListed())
            .map(it -> new Pool(entry, it));
  }

  /**
   * A new leader stores equal pieces again. A list that kept the data of the old ones would double
   * its memory.
   */
  private void dropListsOf(List<Pool> newPieces) {
    for (Pool piece : newPieces) {
      for (Pool pool : table.pools()) {
        if (pool.record().getPiecesList().contains(piece.name())
            && pool.known().listed().duplicates(piece.record())) {
          table = table.without(pool.name());
        }
      }
    }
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

  /** The large pools of which the tables of the last call lacked a part. */
  Set<String> incomplete() {
    return incomplete;
  }

  /** Reads the pieces, unless {@code last} has the same. */
  static Optional<Items> items(
      Pool last, List<String> listed, List<String> unlisted, PoolTable pieces) {
    Optional<ItemList> list =
        !listed.isEmpty() && listed.equals(last.record().getPiecesList())
            ? Optional.of(last.known().listed())
            : Pieces.join(listed, pieces);
    Optional<ItemList> rest =
        !unlisted.isEmpty() && unlisted.equals(last.record().getUnlistedPiecesList())
            ? Optional.of(last.known().unlisted())
            : Pieces.join(unlisted, pieces);
    return list.flatMap(first -> rest.map(second -> new Items(first, second)));
  }
}
