package io.ringdaemon.table.internal;

import java.time.Duration;

/** How long an old copy of a table is accepted, and how long the table remembers deletions. */
public final class TableAges {
  /** An older copy is put on hold. This is above a year, so that a yearly job isn't forgotten. */
  public static final Duration MAX_COPY = Duration.ofDays(400);

  /** A tombstone outlasts each accepted copy that has its entry, even if clocks differ by a day. */
  public static final Duration TOMBSTONES = MAX_COPY.plusDays(1);

  private TableAges() {}
}
