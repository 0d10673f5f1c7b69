package io.ringdaemon.lock;

import java.util.HashSet;
import java.util.Set;

/**
 * What a leader's regular sweep needs to know of a table, so that it reads none that is unchanged.
 *
 * @param tiedNodes the nodes that sessions depend on
 * @param orphans removed sessions that still hold keys, as after a partition
 * @param latestDelay when the last lock-delay ends, in Unix milliseconds
 */
record TableSurvey(LockTable table, Set<String> tiedNodes, Set<String> orphans, long latestDelay) {
  static TableSurvey of(LockTable table) {
    Set<String> tiedNodes = new HashSet<>();
    Set<String> orphans = new HashSet<>();
    long latestDelay = 0;
    for (LockEntry entry : table.entries()) {
      latestDelay = Math.max(latestDelay, LockRules.delayedUntil(entry.content()));
      if (entry.content() instanceof Session session && session.tied()) {
        tiedNodes.add(session.node());
      } else if (entry.content() instanceof LockedKey key
          && key.isHeld()
          && table.session(key.session()).isEmpty()) {
        orphans.add(key.session());
      }
    }
    return new TableSurvey(table, tiedNodes, orphans, latestDelay);
  }

  @SuppressWarnings("ReferenceEquality") // tables are immutable
  TableSurvey next(LockTable latest) {
    return latest == table ? this : of(latest);
  }
}
