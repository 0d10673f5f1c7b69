package io.ringdaemon.pool;

import io.ringdaemon.proto.PoolEdit;
import io.ringdaemon.proto.PoolRequest;
import io.ringdaemon.proto.PoolResult;
import io.ringdaemon.proto.PoolResult.Decision;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Takes an edit to the leader that is too large for one message. It sends the list in pieces, and
 * then an edit that names them. So the list takes effect at once, as a whole.
 *
 * <p>The pieces travel in rounds, which grow while they are quick. So on a thin link or a busy
 * leader, no piece waits until its request times out.
 *
 * <p>Confined to the loop, except {@link #progress}.
 */
final class Upload {
  /**
   * Every list that fits into an entry is smaller, so only those of large pools travel in pieces.
   */
  private static final int MAX_EDIT_BYTES = 64 << 10;

  /** The leader stores pieces that arrive together with one write. */
  private static final int MAX_PIECES_PER_ROUND = 8;

  private static final long QUICK_ROUND = Duration.ofSeconds(1).toNanos();

  private final World world;
  private final Function<PoolRequest, CompletionStage<PoolResult>> send;
  private final List<PoolEdit> pieces;
  private final PoolRequest.Builder edit; // names the pieces that have been sent
  private volatile int storedPieces;

  /** {@code send} never fails. */
  Upload(
      World world, PoolRequest request, Function<PoolRequest, CompletionStage<PoolResult>> send) {
    this.world = world;
    this.send = send;
    this.pieces = ItemList.of(request.getEdit()).pieces();
    this.edit = request.toBuilder().setEdit(request.getEdit().toBuilder().clearItems().clearData());
  }

  static boolean isNeeded(PoolRequest request) {
    return request.getEdit().getSerializedSize() > MAX_EDIT_BYTES;
  }

  /** The share of the pieces that the leader has stored, from 0 to 1. */
  double progress() {
    return (double) storedPieces / pieces.size();
  }

  CompletionStage<PoolResult> start() {
    return pieces.size() > PoolCodec.MAX_PIECES
        ? CompletableFuture.completedFuture(
            Decisions.of(Decision.FULL, "These names make too many pieces. Use others."))
        : sendRound(1);
  }

  private CompletionStage<PoolResult> sendRound(int size) {
    int end = Math.min(pieces.size(), storedPieces + size);
    long began = world.nanoTime();
    CompletionStage<PoolResult> round = CompletableFuture.completedFuture(Decisions.DONE);
    for (PoolEdit piece : pieces.subList(storedPieces, end)) {
      edit.getEditBuilder().addPieces(ItemList.idOf(piece));
      round =
          round.thenCombine(
              send.apply(edit.clone().setPiece(piece).build()),
              (result, next) -> result.getDecision() == Decision.DONE ? next : result);
    }
    return round.thenCompose(result -> {
      if (result.getDecision() != Decision.DONE) {
        return CompletableFuture.completedFuture(result);
      }
      storedPieces = end;
      if (end == pieces.size()) {
        return send.apply(edit.build());
      }
      return sendRound(
          world.nanoTime() - began < QUICK_ROUND
              ? Math.min(MAX_PIECES_PER_ROUND, 2 * size)
              : Math.max(1, size / 2));
    });
  }
}
