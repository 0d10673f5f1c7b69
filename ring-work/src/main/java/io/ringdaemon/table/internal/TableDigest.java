package io.ringdaemon.table.internal;

import io.ringdaemon.kv.Difference;
import io.ringdaemon.kv.EntryMap;
import io.ringdaemon.kv.Hashes;

/**
 * Sums the hashes of a table's entries. Of each further version, it hashes only the entries that
 * differ. Pure.
 */
public final class TableDigest<V extends EntryMap<?, V>> {
  private V last;
  private long sum;

  public TableDigest(V empty) {
    this.last = empty;
  }

  public long update(V table) {
    Difference<V> difference = last.differenceTo(table);
    sum +=
        of(difference.entries())
            - of(last.only(difference.entries().content()))
            - of(last.only(difference.dropped()));
    last = table;
    return sum;
  }

  public static long of(EntryMap<?, ?> table) {
    return table.entries().stream().mapToLong(entry -> Hashes.mixed(entry.hash())).sum();
  }
}
