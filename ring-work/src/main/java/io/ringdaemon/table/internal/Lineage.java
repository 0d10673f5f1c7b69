package io.ringdaemon.table.internal;

/**
 * Remembers which history a table's copy belongs to, and keeps a copy that the cluster has left
 * behind. Confined to the loop.
 */
public interface Lineage<V> {
  /** Whether a damaged copy was set aside, which shows that the cluster isn't new. */
  boolean hasDamagedCopy();

  /**
   * The epoch of the latest leader that began with an empty table, although an absent node may have
   * had entries; 0 if none is known. Each message of the table carries it.
   */
  long founded();

  void setFounded(long epoch);

  /** For a table in etcd or Consul: the head of the copy from the start, or the last one set. */
  TableHead head();

  /** Sets the head of the copies that are saved from now on. */
  void setHead(TableHead head);

  /** Keeps a table that a leader has gone on without. */
  void keepReplaced(V table);
}
