package io.ringdaemon.lock;

import io.ringdaemon.kv.Difference;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * The table as one node knows it, with the indexes that its clients use to wait for changes. For
 * one entry that is its own index. In a list, a change that arrives after a later one gets a larger
 * index, because clients may already have seen the later one. Immutable, any thread.
 */
public final class LockView {
  /** The index of a key or session that never existed. */
  public static final long NOTHING = 1;

  public static final LockView EMPTY = new LockView(LockTable.EMPTY, LockTable.EMPTY, NOTHING);

  private final LockTable table;
  private final LockTable late; // only for the larger indexes of entries that have been late
  private final long latest;

  private LockView(LockTable table, LockTable late, long latest) {
    this.table = table;
    this.late = late;
    this.latest = latest;
  }

  /** The next view, and the ids of the entries that differ. */
  public record Step(LockView view, Set<String> changed) {}

  /** Creates the view that follows when the table changes to {@code next}. */
  public Step next(LockTable next) {
    Difference<LockTable> difference = table.differenceTo(next);
    List<LockEntry> newlyLate = new ArrayList<>();
    long largest = latest;
    for (LockEntry entry : difference.entries().entries()) {
      if (entry.index() <= latest) {
        newlyLate.add(new LockEntry(entry.id(), latest + 1, new LockEntry.Removed(0)));
      }
      largest = Math.max(largest, Math.max(entry.index(), latest + 1));
    }
    LockTable stillLate =
        late.after(new Difference<>(LockTable.of(newlyLate), difference.dropped()));
    Set<String> changed = new TreeSet<>(difference.entries().content());
    table.only(difference.dropped()).entries().stream() // a restored store has lost them
        .filter(entry -> !entry.isTombstone())
        .forEach(entry -> changed.add(entry.id()));
    return new Step(new LockView(next, stillLate, largest), changed);
  }

  public LockTable table() {
    return table;
  }

  /** The index with which clients wait for a change in the scope. */
  public long index(Scope scope) {
    if (!scope.prefix) {
      return table.entry(scope.id).map(LockEntry::index).orElse(NOTHING);
    }
    return table.range(scope.id).stream().mapToLong(this::indexOf).max().orElse(NOTHING);
  }

  private long indexOf(LockEntry entry) {
    return Math.max(entry.index(), late.entry(entry.id()).map(LockEntry::index).orElse(0L));
  }

  /**
   * The entries that a client requests.
   *
   * @param id id of the entry; if {@code prefix} is set, the beginning of the ids of all entries
   */
  public record Scope(String id, boolean prefix) {
    public static Scope key(String name) {
      return new Scope(LockEntry.key(name), false);
    }

    public static Scope keys(String prefix) {
      return new Scope(LockEntry.key(prefix), true);
    }

    public static Scope session(String id) {
      return new Scope(LockEntry.session(id), false);
    }

    public static Scope sessions() {
      return new Scope(LockEntry.session(""), true);
    }
  }
}
