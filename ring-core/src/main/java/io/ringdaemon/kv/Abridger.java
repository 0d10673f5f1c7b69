package io.ringdaemon.kv;

import io.ringdaemon.node.NodeLife;
import java.util.List;

/**
 * Shortens entries that have a large part which rarely changes, such as tokens. A hash takes the
 * place of that part, and a receiver that has an earlier version of the entry puts it back.
 * Stateless; any thread.
 */
public interface Abridger<V> {
  /** The ids of those {@code entries} that are worth shortening. */
  List<String> worthwhile(V entries);

  V abridge(V entries);

  /** Those of the {@code abridged} entries that can be completed from {@code held}. */
  V restore(V abridged, V held);

  /** Whether {@code value} shows that the process can restore entries. Other programs can't. */
  boolean isReadBy(NodeLife process, V value);
}
