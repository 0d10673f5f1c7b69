package io.ringdaemon.lock;

import io.ringdaemon.ring.Ring;
import io.ringdaemon.table.CopyAge;
import io.ringdaemon.table.LeaderTable;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/**
 * The sessions and keys that a node had on its disk when it started. With them, locks in gossip
 * survive a restart of all nodes.
 */
public record SavedLocks(LockTable table, CopyAge age) {
  public static final SavedLocks NONE =
      new SavedLocks(LockTable.EMPTY, new CopyAge(Instant.EPOCH, Duration.ZERO));

  /** A node that was off for longer has failed, even if no other node was there to see it. */
  private static final Duration MAX_RESTART = Duration.ofMinutes(1);

  /**
   * See {@link CopyAge#isSuperseded}. A peer that has restored the same copy has added one index.
   */
  boolean isSuperseded(LockTable known, Ring ring, String node, Instant now) {
    return age.isSuperseded(known.index() > table.index() + 1, ring, node, now);
  }

  /**
   * The entries to merge into {@code known}, which is what the peers have. None if the peers may
   * have dropped tombstones of these entries, because deleted keys would return.
   */
  LockTable toRestore(LockTable known, String node, Instant now, LockRules rules) {
    long index = table.index();
    Instant until = age.until();
    if (known.tombstones() >= LeaderTable.MAX_TOMBSTONES
        && known.entries().stream().noneMatch(one -> one.isTombstone() && one.index() <= index)) {
      return LockTable.EMPTY;
    }
    if (now.isBefore(until.plus(MAX_RESTART))) {
      return table;
    }
    List<String> ended =
        table.sessions().stream()
            .filter(one ->
                one.content() instanceof Session session
                    && session.tied()
                    && session.node().equals(node))
            .map(LockEntry::name)
            .toList();
    // With this index, whatever happened to their keys since then wins.
    return rules.invalidate(table, ended, index + 1, until.toEpochMilli()).table();
  }
}
