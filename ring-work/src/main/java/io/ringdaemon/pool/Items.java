package io.ringdaemon.pool;

import java.util.List;
import java.util.stream.Stream;

/**
 * A pool's list, and the items that were taken off it. Those stay for as long as any of them is
 * held. Free ones stay too, so that a shorter count remains a run of numbers, which takes no room.
 */
record Items(ItemList listed, ItemList unlisted) {
  static final Items NONE = new Items(ItemList.EMPTY, ItemList.EMPTY);

  /** Of names and data. */
  int bytes() {
    return listed.bytes() + unlisted.bytes();
  }

  int size() {
    return listed.names().size() + unlisted.names().size();
  }

  String at(int position) {
    int count = listed.names().size();
    return position < count ? listed.names().get(position) : unlisted.names().get(position - count);
  }

  List<String> all() {
    return Stream.concat(listed.names().stream(), unlisted.names().stream()).toList();
  }
}
