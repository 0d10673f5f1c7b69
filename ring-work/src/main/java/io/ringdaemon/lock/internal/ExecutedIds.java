package io.ringdaemon.lock.internal;

import java.util.Arrays;
import java.util.Collection;
import java.util.List;

/**
 * The IDs of the latest transactions, the oldest first. They are kept in an array, because each
 * change of a lock searches and copies all of them. Immutable.
 */
public final class ExecutedIds {
  public static final ExecutedIds NONE = new ExecutedIds(new long[0]);

  /** A request is repeated for a few seconds after its leader has failed. */
  private static final int MAX_SIZE = 2_048;

  private final long[] ids;

  private ExecutedIds(long[] ids) {
    this.ids = ids;
  }

  /** Drops the oldest if there are too many. */
  public ExecutedIds with(Collection<Long> more) {
    return keeping(Math.max(0, Math.min(ids.length, MAX_SIZE - more.size())), more);
  }

  /** The latest {@code kept} of these, followed by {@code more}. */
  ExecutedIds keeping(int kept, Collection<Long> more) {
    long[] all = Arrays.copyOfRange(ids, ids.length - kept, ids.length + more.size());
    int at = kept;
    for (long id : more) {
      all[at++] = id;
    }
    return new ExecutedIds(at <= MAX_SIZE ? all : Arrays.copyOfRange(all, at - MAX_SIZE, at));
  }

  boolean contains(long id) {
    return lastIndexOf(id) >= 0;
  }

  private int lastIndexOf(long id) {
    int at = ids.length - 1;
    while (at >= 0 && ids[at] != id) {
      at--;
    }
    return at;
  }

  int size() {
    return ids.length;
  }

  /** How many of the last of these are the first of {@code next}. */
  int overlap(ExecutedIds next) {
    int size = ids.length;
    int count = size == 0 ? 0 : next.lastIndexOf(ids[size - 1]) + 1;
    return count <= size && Arrays.equals(ids, size - count, size, next.ids, 0, count) ? count : 0;
  }

  /** All but the first {@code skipped}. */
  public List<Long> after(int skipped) {
    return Arrays.stream(ids, skipped, ids.length).boxed().toList();
  }
}
