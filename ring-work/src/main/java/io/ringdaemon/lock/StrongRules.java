package io.ringdaemon.lock;

import io.ringdaemon.lock.internal.Capacity;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * What strong locks add to {@link LockRules}: a smaller table, and the rules for its gossiped copy.
 * That copy only serves stale reads, wakes blocking queries, and is where advisory locks continue.
 * Pure.
 */
final class StrongRules {
  /** Tombstones without a lock-delay only keep the indexes of recent removals. */
  private static final int MAX_TOMBSTONE_BYTES = 16 << 10;

  private StrongRules() {}

  /** Refuses a change that needs more room than there is. */
  @SuppressWarnings("ReferenceEquality") // rules return the same table if nothing changed
  static LockRules.Outcome limited(
      LockTable before, LockCommand command, LockRules.Outcome outcome, long now) {
    if (outcome.table() == before) {
      return outcome;
    }
    LockTable after = trimmed(outcome.table(), now);
    boolean fits =
        LockRules.mayUseReserve(command) ? Capacity.fitsWithReserve(after) : Capacity.fits(after);
    return fits || after.totals().bytes() <= before.totals().bytes()
        ? new LockRules.Outcome(after, outcome.result())
        : new LockRules.Outcome(before, full());
  }

  private static LockResult full() {
    String text =
        "no room for more locks: with locks.strong, all sessions and keys may take %s. Remove those that nobody needs"
            .formatted(Capacity.TEXT);
    return new LockResult(
        List.of(new LockResult.Failure(0, true, text)), List.of(), LockTable.EMPTY);
  }

  /** Drops old tombstones. The latest stays, so the table's index never goes back. */
  static LockTable trimmed(LockTable table, long now) {
    if (table.totals().tombstoneBytes() <= MAX_TOMBSTONE_BYTES) {
      return table;
    }
    List<LockEntry> kept = new ArrayList<>();
    List<LockEntry> spent = new ArrayList<>();
    for (LockEntry entry : table.entries()) {
      boolean over = entry.content() instanceof LockEntry.Removed it && it.delayedUntil() <= now;
      (over ? spent : kept).add(entry);
    }
    if (LockResult.sizeOf(spent) <= MAX_TOMBSTONE_BYTES) {
      return table;
    }
    spent.sort(Comparator.comparingLong(LockEntry::index).reversed());
    int room = MAX_TOMBSTONE_BYTES / 2; // so that the next removals needn't sort them again
    for (int i = 0; (room -= spent.get(i).size()) >= 0; i++) {
      kept.add(spent.get(i));
    }
    return LockTable.of(kept);
  }

  /**
   * The entries to write again with {@code index}, because gossip has a conflicting entry that
   * isn't older, or one that the voters lack. Such entries come from nodes that return with
   * advisory locks on their disks.
   */
  static LockTable corrections(LockTable table, LockTable gossiped, long index) {
    List<LockEntry> again = new ArrayList<>();
    for (LockEntry seen : gossiped.entries()) {
      Optional<LockEntry> right = table.entry(seen.id());
      if (right
          .map(it -> !it.equals(seen) && it.index() <= seen.index())
          .orElse(!seen.isTombstone())) {
        LockEntry.Content content = right.map(LockEntry::content).orElse(new LockEntry.Removed(0));
        again.add(new LockEntry(seen.id(), index, content));
      }
    }
    return LockTable.of(again);
  }

  /** The entries that gossip lacks. Tombstones that it has dropped aren't among them. */
  static LockTable unpublished(LockTable table, LockTable gossiped) {
    return LockTable.of(
        table.entries().stream()
            .filter(entry ->
                gossiped
                    .entry(entry.id())
                    .map(seen -> seen.index() < entry.index())
                    .orElse(!entry.isTombstone()))
            .toList());
  }
}
