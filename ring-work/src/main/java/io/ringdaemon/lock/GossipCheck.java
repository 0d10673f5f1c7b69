package io.ringdaemon.lock;

import io.ringdaemon.kv.Difference;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Finds the entries in which the strong locks and their gossiped copy differ. It compares only
 * those that have changed since the last time, or differed then.
 *
 * <p>Confined to the loop. <b>Bounds:</b> the last version of both tables.
 */
final class GossipCheck {
  private final Set<String> suspects = new TreeSet<>();
  private LockTable lastStrong = LockTable.EMPTY;
  private LockTable lastGossiped = LockTable.EMPTY;

  /** Their IDs, sorted. */
  List<String> differing(LockTable strong, LockTable gossiped) {
    suspect(lastStrong.differenceTo(strong));
    suspect(lastGossiped.differenceTo(gossiped));
    lastStrong = strong;
    lastGossiped = gossiped;
    suspects.removeIf(id -> agree(strong.entry(id), gossiped.entry(id)));
    return List.copyOf(suspects);
  }

  private void suspect(Difference<LockTable> difference) {
    suspects.addAll(difference.entries().content());
    suspects.addAll(difference.dropped());
  }

  /** The two tables drop tombstones at different times. */
  private static boolean agree(Optional<LockEntry> strong, Optional<LockEntry> gossiped) {
    return (strong.isPresent() && gossiped.isPresent())
        ? strong.equals(gossiped)
        : strong.or(() -> gossiped).map(LockEntry::isTombstone).orElse(true);
  }
}
