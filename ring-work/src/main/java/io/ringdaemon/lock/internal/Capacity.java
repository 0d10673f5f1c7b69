package io.ringdaemon.lock.internal;

import io.ringdaemon.kv.EntryMap;
import io.ringdaemon.kv.Totals;

/**
 * How much strong locks may take. Plain writes are refused beyond {@link #bytes}. Sessions and
 * acquisitions may use a quarter more, so that no client's keys keep others from electing a leader.
 */
public enum Capacity {
  /** Beside a daemon of 0.11.0, which accepts no larger revision than these limits allow. */
  HALF(4),
  FULL(8);

  private final int mebibytes;

  Capacity(int mebibytes) {
    this.mebibytes = mebibytes;
  }

  /** Of all sessions and keys, without tombstones. */
  public long bytes() {
    return (long) mebibytes << 20;
  }

  /** The largest message that all daemons accept. */
  public int messageBytes() {
    return (2 * mebibytes) << 20;
  }

  public String text() {
    return mebibytes + " MiB";
  }

  /** Whether a plain write may lead to this table. */
  public boolean fits(EntryMap<?, ?> table) {
    return isWithin(table, bytes());
  }

  /** Whether a session or an acquisition may lead to this table. */
  public boolean fitsWithReserve(EntryMap<?, ?> table) {
    return isWithin(table, bytes() * 5 / 4);
  }

  /** Tombstones may add a quarter. */
  private static boolean isWithin(EntryMap<?, ?> table, long limit) {
    Totals sum = table.totals();
    return sum.bytes() <= limit && sum.bytes() + sum.tombstoneBytes() <= limit + limit / 4;
  }
}
