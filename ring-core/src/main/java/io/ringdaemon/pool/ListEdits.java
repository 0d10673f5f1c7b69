package io.ringdaemon.pool;

import io.ringdaemon.proto.PoolEdit;
import java.util.List;

/** What an edit makes of a pool's items. Pure. */
final class ListEdits {
  private ListEdits() {}

  static boolean replaces(PoolEdit edit) {
    return edit.getVerb() == PoolEdit.Verb.SET || edit.getVerb() == PoolEdit.Verb.CREATE;
  }

  /** All items that are taken off the list become unlisted, whether they are held or not. */
  static Items apply(PoolEdit edit, Items before) {
    ItemList given = ItemList.of(edit.getItemsList(), edit.getDataList());
    ItemList listed =
        replaces(edit)
            ? given
            : edit.getVerb() == PoolEdit.Verb.ADD
                ? before.listed().with(given)
                : before.listed().without(given);
    return unlisting(listed, before);
  }

  static Items unlisting(ItemList listed, Items before) {
    return new Items(listed, ItemList.of(before.all(), List.of()).without(listed));
  }
}
