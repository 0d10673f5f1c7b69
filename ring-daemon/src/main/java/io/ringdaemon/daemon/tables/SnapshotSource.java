package io.ringdaemon.daemon.tables;

import io.ringdaemon.snapshot.internal.SnapshotPort;
import java.util.List;

/** A feature that has data for snapshots. Any thread. */
public interface SnapshotSource {
  /**
   * Where this daemon keeps a table.
   *
   * @param table its name in a snapshot
   * @param only the entries that stay in this ring, if another one has the rest of the table;
   *     otherwise empty
   */
  record Place(String table, String ring, List<String> only, SnapshotPort.Steps port) {}

  /**
   * Empty if this daemon is set up without the table. Throws a problem if it can't tell where the
   * table is.
   */
  List<Place> snapshotPlaces();

  /** Whether this source has pools, and every daemon that could lead knows their settings. */
  default boolean restoresPoolSettings() {
    return false;
  }
}
