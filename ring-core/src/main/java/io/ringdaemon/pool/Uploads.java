package io.ringdaemon.pool;

import io.ringdaemon.proto.PoolEdit;
import io.ringdaemon.proto.PoolRequest;
import io.ringdaemon.proto.PoolResult;
import io.ringdaemon.proto.PoolResult.Decision;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Takes an edit to the leader that is too large for one message. It sends the list in pieces, and
 * then an edit that names them. So the list takes effect at once, as a whole. Confined to the loop.
 *
 * @param send never fails
 */
record Uploads(Function<PoolRequest, CompletionStage<PoolResult>> send) {
  /**
   * Every list that fits into an entry is smaller, so older leaders are never sent pieces for it.
   */
  private static final int MAX_EDIT_BYTES = 64 << 10;

  /**
   * The leader stores pieces that arrive together with one write. This many are half of what a
   * connection takes.
   */
  private static final int AT_ONCE = 8;

  static boolean isNeeded(PoolRequest request) {
    return request.getEdit().getSerializedSize() > MAX_EDIT_BYTES;
  }

  CompletionStage<PoolResult> upload(PoolRequest request) {
    List<PoolEdit> pieces =
        ItemList.of(request.getEdit().getItemsList(), request.getEdit().getDataList()).pieces();
    if (pieces.size() > PoolCodec.MAX_PIECES) {
      return CompletableFuture.completedFuture(
          Decisions.of(Decision.FULL, "These names make too many pieces. Use others."));
    }
    PoolEdit.Builder edit = request.getEdit().toBuilder().clearItems().clearData();
    pieces.forEach(piece -> edit.addPieces(ItemList.idOf(piece)));
    return sendFrom(0, pieces, request.toBuilder().setEdit(edit).build());
  }

  private CompletionStage<PoolResult> sendFrom(int first, List<PoolEdit> pieces, PoolRequest edit) {
    if (first >= pieces.size()) {
      return send.apply(edit);
    }
    return pieces.stream()
        .skip(first)
        .limit(AT_ONCE)
        .map(piece -> send.apply(edit.toBuilder().setPiece(piece).build()))
        .reduce(
            (one, other) ->
                one.thenCombine(
                    other, (result, next) -> result.getDecision() == Decision.DONE ? next : result))
        .orElseThrow()
        .thenCompose(
            result ->
                result.getDecision() == Decision.DONE
                    ? sendFrom(first + AT_ONCE, pieces, edit)
                    : CompletableFuture.completedFuture(result));
  }
}
