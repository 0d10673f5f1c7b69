package io.ringdaemon.pool;

import io.ringdaemon.pool.internal.Lists;
import io.ringdaemon.proto.PoolEdit;
import io.ringdaemon.proto.PoolRequest;
import io.ringdaemon.proto.PoolResult;
import io.ringdaemon.proto.PoolResult.Decision;
import java.util.List;
import java.util.Optional;

/** When an edit is allowed, and what it makes of a pool's items. Pure. */
final class ListEdits {
  static final PoolResult STALE =
      PoolResult.newBuilder()
          .setDecision(Decision.REFUSED)
          .setStale(true)
          .setReason(Lists.STALE)
          .build();

  private ListEdits() {}

  static boolean replaces(PoolEdit edit) {
    return edit.getVerb() == PoolEdit.Verb.SET || edit.getVerb() == PoolEdit.Verb.CREATE;
  }

  /** Whether an edit only asks if the pool exists, as that of a starting worker does. */
  static boolean isProbe(PoolEdit edit) {
    return edit.getVerb() == PoolEdit.Verb.ADD
        && edit.getItemsCount() + edit.getPiecesCount() == 0
        && !edit.hasSettings();
  }

  /** All items that are taken off the list become unlisted, whether they are held or not. */
  static Items apply(PoolEdit edit, Items before) {
    return unlisting(before.listed().edited(edit), before);
  }

  static Items unlisting(ItemList listed, Items before) {
    return new Items(listed, ItemList.of(before.all()).without(listed));
  }

  /** Whether the request has no condition, or one that holds. */
  static boolean matches(PoolRequest request, boolean poolIsOpen, ItemList list) {
    List<String> tags = request.getIfMatchList();
    return tags.isEmpty() || (poolIsOpen && (tags.contains("*") || tags.contains(list.tag())));
  }

  static Optional<PoolResult> refusalOfRestart(PoolEdit restart, ItemList list) {
    return Lists.refusalOfRestart(list.asMap(), restart.getItemsList())
        .map(why -> Decisions.of(Decision.REFUSED, why));
  }
}
