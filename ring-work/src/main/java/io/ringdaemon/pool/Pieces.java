package io.ringdaemon.pool;

import io.ringdaemon.proto.PoolEdit;
import io.ringdaemon.proto.PoolRecord;
import io.ringdaemon.proto.PoolResult;
import io.ringdaemon.proto.PoolResult.Decision;
import io.ringdaemon.table.SharedTable;
import io.ringdaemon.time.World;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Stores the pieces of lists on the leader, and removes those that no pool has named for a while. A
 * piece has the form of a pool without workers, so that it can use the same kind of table.
 *
 * <p>Only {@link Room} refuses a list. Pieces that no pool names, such as those of a refused
 * upload, give way as soon as others need their room.
 *
 * <p><b>Threading:</b> confined to the loop. <b>Bounds:</b> {@link PoolLimits#MAX_PIECES_BYTES},
 * and beyond that the pieces of edits that have been accepted.
 */
@SuppressWarnings("FutureReturnValueIgnored") // a removal that fails is repeated
final class Pieces {
  /** An upload that has sent no piece for this long is taken to have ended. */
  private static final long MAX_UPLOAD_PAUSE = 10_000;

  /** Of the longest list, with what its pieces take besides names and data. */
  private static final int MAX_UPLOAD_BYTES = PoolLimits.MAX_LIST_BYTES + (256 << 10);

  /** An upload has at least this long to be named by an edit. */
  private static final long MIN_UNUSED = 60_000;

  /**
   * While there is room, a piece stays longer, for a version that another side of a partition has.
   */
  private static final long MAX_UNUSED = 600_000;

  /**
   * A new leader needs less time to write each pool. Until then, a version that it doesn't know may
   * win, and name any piece.
   */
  private static final long MIN_LEAD = 10_000;

  /** What an entry of the table takes besides its record. */
  private static final int OVERHEAD = 1_000;

  private final World world;
  private final StoredTable table;
  private final StoredTable pools;
  private long leadingSince;

  /** Since when each piece has been neither named nor stored, in elapsed milliseconds. */
  private final Map<String, Long> unusedSince = new HashMap<>();

  /** The uploads that are under way, by pool. */
  private final Map<String, Arriving> uploads = new HashMap<>();

  private static final class Arriving {
    private final Set<String> pieces = new HashSet<>();
    private long lastAt;
  }

  /** {@code pools} has the entries that name the pieces. */
  Pieces(World world, StoredTable table, StoredTable pools) {
    this.world = world;
    this.table = table;
    this.pools = pools;
  }

  static Stream<String> of(Pool pool) {
    return Stream.concat(
        pool.record().getPiecesList().stream(), pool.record().getUnlistedPiecesList().stream());
  }

  /** The list that these pieces of a table make. Empty if the table lacks one. */
  static Optional<ItemList> join(List<String> ids, PoolTable table) {
    return ItemList.ofPieces(ids.stream().map(id -> table.pool(id).record()).toList());
  }

  /**
   * Stores a piece of an upload. Beside other uploads, one begins only if all of them will fit.
   * Otherwise they would push out each other's pieces, and none would end.
   */
  CompletionStage<PoolResult> upload(String pool, PoolEdit piece) {
    endSilentUploads();
    if (!uploads.isEmpty()
        && !uploads.containsKey(pool)
        && namedBytes() + (uploads.size() + 1L) * MAX_UPLOAD_BYTES > PoolLimits.MAX_PIECES_BYTES) {
      return CompletableFuture.completedFuture(
          Decisions.of(
              Decision.WAIT, "The leader is busy with the lists of other pools. Send it again."));
    }
    String id = ItemList.idOf(piece);
    Arriving upload = uploads.computeIfAbsent(pool, any -> new Arriving());
    upload.lastAt = millis();
    if (upload.pieces.size() < PoolCodec.MAX_PIECES) {
      upload.pieces.add(id);
    }
    return store(Map.of(id, piece), false);
  }

  void endUpload(String pool) {
    uploads.remove(pool);
  }

  private void endSilentUploads() {
    uploads.values().removeIf(upload -> millis() - upload.lastAt > MAX_UPLOAD_PAUSE);
  }

  private boolean isOfUpload(Pool piece) {
    return uploads.values().stream().anyMatch(upload -> upload.pieces.contains(piece.name()));
  }

  private long namedBytes() {
    return bytes(table.latest()) - unused(table.latest()).stream().mapToLong(Pieces::bytes).sum();
  }

  /**
   * Completes when most voters have these pieces.
   *
   * @param accepted whether they are those of an edit that {@link Room} allows, or of an upload
   */
  CompletionStage<PoolResult> store(Map<String, PoolEdit> pieces, boolean accepted) {
    return table
        .shared()
        .apply(state -> storing(pieces, accepted, state))
        .thenApply(result ->
            result
                .effect()
                .orElseGet(() ->
                    Decisions.of(Decision.WAIT, "The list isn't stored: " + result.why() + ".")));
  }

  private SharedTable.Outcome<PoolTable, PoolResult> storing(
      Map<String, PoolEdit> pieces, boolean accepted, SharedTable.State<PoolTable> state) {
    List<Pool> entries = new ArrayList<>();
    long bytes = bytes(state.table());
    for (Map.Entry<String, PoolEdit> byId : pieces.entrySet()) {
      PoolEdit piece = byId.getValue();
      Pool stored = state.table().pool(byId.getKey());
      unusedSince.put(stored.name(), millis());
      // A piece of an earlier leader may exist on too few voters.
      if (stored.isRemoved() || stored.record().getTerm() < state.votedEpoch()) {
        PoolRecord.Builder entry =
            stored
                .next(state.votedEpoch(), world.now().toEpochMilli(), world.now().getEpochSecond())
                .addAllNames(piece.getItemsList());
        piece.getDataList().asByteStringList().forEach(entry::addDataBytes);
        piece.getItemsList().forEach(item -> entry.addHolders(0).addEpochs(0));
        entries.add(new Pool(entry.build()));
        bytes += stored.isRemoved() ? piece.getSerializedSize() + OVERHEAD : 0;
      }
    }
    if (bytes > PoolLimits.MAX_PIECES_BYTES && !entries.isEmpty()) {
      for (Pool piece : expendable(state.table())) {
        if (bytes > PoolLimits.MAX_PIECES_BYTES && !pieces.containsKey(piece.name())) {
          PoolRecord.Builder next = piece.next(state.votedEpoch(), 0, world.now().getEpochSecond());
          entries.add(new Pool(next.setRemoved(true).build()));
          bytes -= bytes(piece);
        }
      }
      if (bytes > PoolLimits.MAX_PIECES_BYTES && !accepted) {
        return SharedTable.Outcome.unchanged(
            Decisions.of(
                Decision.WAIT, "The leader hasn't made room for the list yet. Send it again."),
            state);
      }
    }
    return StoredTable.writing(entries, Decisions.DONE, state);
  }

  /** The pieces that may be removed now. Those of the latest uploads are last. */
  private List<Pool> expendable(PoolTable pieces) {
    if (!pools.isWritable() || millis() - leadingSince < MIN_LEAD) {
      return List.of();
    }
    return unused(pieces).stream()
        .sorted(
            Comparator.comparing(this::isOfUpload)
                .thenComparingLong(it -> unusedSince.getOrDefault(it.name(), Long.MIN_VALUE)))
        .toList();
  }

  /** The stored version of a pool keeps its pieces too, because the latest may never be stored. */
  private List<Pool> unused(PoolTable pieces) {
    Set<String> named =
        Stream.of(pools.local(), pools.latest())
            .flatMap(version -> version.pools().stream())
            .flatMap(Pieces::of)
            .collect(Collectors.toSet());
    return pieces.pools().stream().filter(piece -> !named.contains(piece.name())).toList();
  }

  private static long bytes(PoolTable pieces) {
    return pieces.pools().stream().mapToLong(Pieces::bytes).sum();
  }

  private static long bytes(Pool piece) {
    return (long) piece.record().getSerializedSize() + OVERHEAD;
  }

  /**
   * On the leader, every few seconds.
   *
   * @param complete whether this node can know of every pool that names a piece
   */
  void sweep(boolean complete) {
    long now = millis();
    endSilentUploads();
    List<Pool> unused = unused(table.latest()).stream().filter(it -> !isOfUpload(it)).toList();
    unusedSince.keySet().retainAll(unused.stream().map(Pool::name).collect(Collectors.toSet()));
    boolean crowded = bytes(table.latest()) > PoolLimits.MAX_LISTS_BYTES / 3;
    for (Pool piece : unused) {
      long time = now - unusedSince.computeIfAbsent(piece.name(), any -> now);
      if (crowded ? time > MIN_UNUSED : complete && time > MAX_UNUSED) {
        table.remove(piece, world.now().getEpochSecond());
      }
    }
  }

  /** Another leader may have named any piece meanwhile. */
  void countAnew() {
    unusedSince.clear();
    leadingSince = millis();
  }

  private long millis() {
    return world.nanoTime() / 1_000_000;
  }
}
