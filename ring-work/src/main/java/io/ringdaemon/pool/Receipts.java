package io.ringdaemon.pool;

import io.ringdaemon.proto.PoolChange;
import io.ringdaemon.proto.PoolEdit;
import io.ringdaemon.proto.PoolReceipt;
import io.ringdaemon.proto.PoolRequest;
import io.ringdaemon.proto.PoolResult;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * What the latest edits of a list have done. A daemon repeats an edit whose answer is lost, as in a
 * change of leader. Executed again, it would report no change, fail its own condition, or undo a
 * later edit. Few receipts are kept, so a repeated edit without one is made only if nobody has
 * edited the pool since its first attempt. Pure.
 *
 * @param latest the latest first; at most {@link #MAX}
 */
record Receipts(List<PoolReceipt> latest) {
  private static final int MAX = 4;

  /** The answer to an edit that has been executed; empty for any other request. */
  Optional<PoolResult> answerTo(PoolRequest request, ItemList list) {
    return latest.stream()
        .filter(receipt -> request.getEditId() != 0 && receipt.getEditId() == request.getEditId())
        .findFirst()
        .map(receipt -> answer(receipt, list));
  }

  /** Changes with each edit, and when the pool is removed. */
  static long digest(Pool pool) {
    return pool.isRemoved()
        ? pool.version()
        : new Receipts(pool.record().getReceiptsList()).digest();
  }

  private long digest() {
    return latest.stream().mapToLong(PoolReceipt::getEditId).reduce(1, (sum, id) -> 31 * sum + id);
  }

  /**
   * For an edit without a receipt: whether it may have had one.
   *
   * @param stored the pool before the edits that are being written together with this one
   */
  boolean mayHaveDropped(PoolRequest request, Pool stored) {
    return request.hasReceiptsBefore()
        && (request.getReceiptsBefore() != digest(stored)
            || !latest.equals(stored.record().getReceiptsList()));
  }

  private PoolResult answer(PoolReceipt receipt, ItemList list) {
    // With the tag of a later list, the client could overwrite what it has never seen.
    String tag = receipt.equals(latest.getFirst()) ? list.tag() : "";
    return Decisions.DONE.toBuilder()
        .setAdded(receipt.getAdded())
        .setRemoved(receipt.getRemoved())
        .setChange(
            PoolChange.newBuilder()
                .setChanged(receipt.getChanged())
                .setWithoutData(receipt.getWithoutData())
                .setTag(tag))
        .build();
  }

  /** An edit that has changed nothing gets no receipt, so that it causes no write. */
  Receipts after(PoolRequest request, PoolResult result) {
    PoolChange change = result.getChange();
    boolean hasEffect =
        result.getAdded() + result.getRemoved() + change.getChanged() > 0
            || change.getSettings()
            || (result.hasChange() && request.getEdit().getVerb() == PoolEdit.Verb.RESTART);
    if (!hasEffect || (request.getEditId() == 0 && latest.isEmpty())) {
      return this;
    }
    PoolReceipt receipt =
        PoolReceipt.newBuilder()
            .setEditId(request.getEditId())
            .setAdded(result.getAdded())
            .setRemoved(result.getRemoved())
            .setChanged(change.getChanged())
            .setWithoutData(change.getWithoutData())
            .build();
    return new Receipts(Stream.concat(Stream.of(receipt), latest.stream()).limit(MAX).toList());
  }
}
