package io.ringdaemon.lock.internal;

import io.ringdaemon.kv.EntryMap;
import io.ringdaemon.kv.Totals;

/**
 * How much strong locks may take. Plain writes are refused beyond {@link #bytes}. Sessions and
 * acquisitions may use a quarter more, so that no client's keys keep others from electing a leader.
 */
public enum Capacity {
  /** A voter may write the whole table for each change, or take no more than one message. */
  SMALL(256 << 10, "256 KiB"),

  /** All voters and possible leaders have {@code table_log}. */
  LARGE(4 << 20, "4 MiB");

  private final int bytes;
  private final String text;

  Capacity(int bytes, String text) {
    this.bytes = bytes;
    this.text = text;
  }

  static Capacity of(boolean large) {
    return large ? LARGE : SMALL;
  }

  /** Of all sessions and keys, without tombstones. */
  public int bytes() {
    return bytes;
  }

  public String text() {
    return text;
  }

  /** Whether a plain write may lead to this table. */
  public boolean fits(EntryMap<?, ?> table) {
    return isWithin(table, bytes);
  }

  /**
   * Whether a session or an acquisition may lead from {@code before} to {@code after}. They go on
   * in a large table even if a daemon has lost its option, because that must stop no elections.
   */
  public boolean fitsWithReserve(EntryMap<?, ?> before, EntryMap<?, ?> after) {
    Capacity used = before.totals().bytes() > SMALL.withReserve() ? LARGE : this;
    return isWithin(after, used.withReserve());
  }

  private long withReserve() {
    return bytes * 5L / 4;
  }

  /** Tombstones may add a quarter. */
  private static boolean isWithin(EntryMap<?, ?> table, long limit) {
    Totals sum = table.totals();
    return sum.bytes() <= limit && sum.bytes() + sum.tombstoneBytes() <= limit + limit / 4;
  }
}
