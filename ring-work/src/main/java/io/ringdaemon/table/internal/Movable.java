package io.ringdaemon.table.internal;

/**
 * What the owner of a table adds, so that it can move between one value and entries in etcd or
 * Consul. On the loop.
 */
public interface Movable<V> {
  /**
   * The key above the head and the entries. It must not begin with that of the value, which Consul
   * reads as a prefix.
   */
  String entriesKey();

  /** Whether all nodes have agreed to the move. */
  boolean wantsEntries();

  /**
   * The {@code entries}, with what nodes that didn't know of the move have granted from a restored
   * {@code value}.
   */
  V reconciled(V entries, V value);

  /**
   * A copy as it is written back after a restore, before its leases have ended. Its entries must
   * keep every leader from granting anything that may have a holder.
   */
  V withLeasesHeld(V copy);
}
