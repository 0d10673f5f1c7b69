package io.ringdaemon.lock;

import io.ringdaemon.kv.EntryMap;
import io.ringdaemon.kv.SharedList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** All sessions and keys, and the tombstones of removed ones. Immutable. */
public final class LockTable extends EntryMap<LockEntry, LockTable> {
  public static final LockTable EMPTY =
      new LockTable(new String[0], SharedList.of(List.of()), null);

  private LockTable(String[] ids, SharedList<LockEntry> entries, @Nullable String version) {
    super(ids, entries, version);
  }

  /** Creates a table with the given entries. If several have the same id, the last one is used. */
  public static LockTable of(Collection<LockEntry> entries) {
    return EMPTY.holding(entries);
  }

  @Override
  protected LockTable create(
      String[] ids, SharedList<LockEntry> entries, @Nullable String version) {
    return new LockTable(ids, entries, version);
  }

  /** The session with this id; empty if there is none or it has ended. */
  public Optional<Session> session(String id) {
    return entry(LockEntry.session(id))
        .map(LockEntry::content)
        .filter(Session.class::isInstance)
        .map(Session.class::cast);
  }

  /** The key with this name; empty if it doesn't exist. */
  public Optional<LockedKey> key(String name) {
    return entry(LockEntry.key(name))
        .map(LockEntry::content)
        .filter(LockedKey.class::isInstance)
        .map(LockedKey.class::cast);
  }

  /** All entries of keys that begin with {@code prefix}, including removed ones, sorted by name. */
  public List<LockEntry> keys(String prefix) {
    return range(LockEntry.key(prefix));
  }

  /** All entries of sessions, including ended ones. */
  public List<LockEntry> sessions() {
    return range(LockEntry.session(""));
  }

  List<LockEntry> range(String prefix) {
    List<String> ids = content();
    int found = Collections.binarySearch(ids, prefix);
    int from = found < 0 ? -found - 1 : found;
    // It finds no equal id, but the place after all that begin with the prefix.
    int to =
        -Collections.binarySearch(
                ids, prefix, (id, start) -> id.startsWith(start) ? -1 : id.compareTo(start))
            - 1;
    return entries().subList(from, to);
  }

  /** The largest index of any entry; 0 if there is none. */
  public long index() {
    long largest = 0;
    for (LockEntry entry : entries()) {
      largest = Math.max(largest, entry.index());
    }
    return largest;
  }
}
