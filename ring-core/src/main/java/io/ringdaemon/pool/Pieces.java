package io.ringdaemon.pool;

import io.ringdaemon.proto.PoolEdit;
import io.ringdaemon.proto.PoolRecord;
import io.ringdaemon.proto.PoolResult;
import io.ringdaemon.proto.PoolResult.Decision;
import io.ringdaemon.table.SharedTable;
import io.ringdaemon.time.World;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;

/**
 * Stores the pieces of lists on the leader, and removes those that no pool has named for a while. A
 * piece has the form of a pool without workers, so that it can use the same kind of table.
 *
 * <p><b>Threading:</b> confined to the loop. <b>Bounds:</b> {@link PoolLimits#MAX_PIECES_BYTES}.
 */
@SuppressWarnings("FutureReturnValueIgnored") // a removal that fails is repeated
final class Pieces {
  /** An upload has this long to be named by an edit. */
  private static final long MIN_UNUSED = 60_000;

  /**
   * While there is room, a piece stays longer, for a version that another side of a partition has.
   */
  private static final long MAX_UNUSED = 600_000;

  /** What an entry of the table takes besides its record. */
  private static final int OVERHEAD = 1_000;

  private final World world;
  private final StoredTable table;

  /** Since when each piece has been neither named nor stored, in elapsed milliseconds. */
  private final Map<String, Long> unusedSince = new HashMap<>();

  Pieces(World world, StoredTable table) {
    this.world = world;
    this.table = table;
  }

  /** Completes when most voters have these pieces. */
  CompletionStage<PoolResult> store(List<PoolEdit> pieces) {
    return table
        .shared()
        .apply(state -> storing(pieces, state))
        .thenApply(
            result ->
                result
                    .effect()
                    .orElseGet(
                        () ->
                            PoolDraft.result(
                                Decision.WAIT, "The list isn't stored: " + result.why() + ".")));
  }

  private SharedTable.Outcome<PoolTable, PoolResult> storing(
      List<PoolEdit> pieces, SharedTable.State<PoolTable> state) {
    List<Pool> entries = new ArrayList<>();
    long bytes = bytes(state.table());
    for (PoolEdit piece : pieces) {
      Pool stored = state.table().pool(ItemList.idOf(piece));
      unusedSince.remove(stored.name());
      // A piece of an earlier leader may exist on too few voters.
      if (stored.isRemoved() || stored.record().getTerm() < state.votedEpoch()) {
        PoolRecord.Builder entry =
            stored
                .next(state.votedEpoch(), world.now().toEpochMilli(), world.now().getEpochSecond())
                .addAllNames(piece.getItemsList())
                .addAllData(piece.getDataList());
        piece.getItemsList().forEach(item -> entry.addHolders(0).addEpochs(0));
        entries.add(new Pool(entry.build()));
        bytes += stored.isRemoved() ? piece.getSerializedSize() + OVERHEAD : 0;
      }
    }
    if (bytes > PoolLimits.MAX_PIECES_BYTES && !entries.isEmpty()) {
      return SharedTable.Outcome.unchanged(
          PoolDraft.result(
              Decision.FULL,
              "The names and data of all pools together would exceed 13 MiB. Lists that were replaced still count for a minute."),
          state);
    }
    return StoredTable.writing(entries, PoolDraft.result(Decision.DONE, ""), state);
  }

  private static long bytes(PoolTable pieces) {
    return pieces.pools().stream()
        .mapToLong(piece -> piece.record().getSerializedSize() + OVERHEAD)
        .sum();
  }

  /**
   * On the leader, every few seconds.
   *
   * @param complete whether this node can know of every pool that names a piece
   */
  void sweep(Set<String> named, boolean complete) {
    long now = world.nanoTime() / 1_000_000;
    List<Pool> unused =
        table.latest().pools().stream().filter(piece -> !named.contains(piece.name())).toList();
    unusedSince.keySet().retainAll(unused.stream().map(Pool::name).collect(Collectors.toSet()));
    boolean crowded = bytes(table.latest()) > PoolLimits.MAX_PIECES_BYTES / 3;
    for (Pool piece : unused) {
      long time = now - unusedSince.computeIfAbsent(piece.name(), any -> now);
      if (crowded ? time > MIN_UNUSED : complete && time > MAX_UNUSED) {
        table.remove(piece, 0, world.now().getEpochSecond());
      }
    }
  }

  /** Another leader may have named any piece meanwhile. */
  void countAnew() {
    unusedSince.clear();
  }
}
