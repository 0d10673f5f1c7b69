package io.ringdaemon.table;

import java.util.Optional;

/**
 * The copy that a ring's voters keep of a gossiped table. Only the daemon makes one; don't
 * implement this.
 */
public interface VotedCopy<V> {
  /**
   * The table that the next change would see; empty unless this node leads and the copy is in use.
   */
  Optional<V> current();
}
