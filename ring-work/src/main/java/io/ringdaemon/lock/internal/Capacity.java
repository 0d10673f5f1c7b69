package io.ringdaemon.lock.internal;

import io.ringdaemon.kv.EntryMap;
import io.ringdaemon.kv.Totals;

/**
 * How much strong locks may take. Plain writes are refused beyond {@link #BYTES}. Sessions and
 * acquisitions may use a quarter more, so that no client's keys keep others from electing a leader.
 */
public final class Capacity {
  /** Of all sessions and keys, without tombstones. */
  public static final int BYTES = 8 << 20;

  public static final String TEXT = (BYTES >> 20) + " MiB";

  /** The largest message that daemons accept. */
  public static final int MESSAGE_BYTES = 2 * BYTES;

  private Capacity() {}

  /** Whether a plain write may lead to this table. */
  public static boolean fits(EntryMap<?, ?> table) {
    return isWithin(table, BYTES);
  }

  /** Whether a session or an acquisition may lead to this table. */
  public static boolean fitsWithReserve(EntryMap<?, ?> table) {
    return isWithin(table, BYTES * 5L / 4);
  }

  /** Tombstones may add a quarter. */
  private static boolean isWithin(EntryMap<?, ?> table, long limit) {
    Totals sum = table.totals();
    return sum.bytes() <= limit && sum.bytes() + sum.tombstoneBytes() <= limit + limit / 4;
  }
}
