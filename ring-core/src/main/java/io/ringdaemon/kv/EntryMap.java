package io.ringdaemon.kv;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A map of entries, sorted by id, that are merged individually. Removed entries are kept as
 * tombstones, so that a replica that missed the removal can't restore them. Entries with timestamp
 * 0 that aren't tombstones are dropped, as in dskit.
 *
 * <p>When entries are replaced, the new map shares the ids and all other entries with the old one.
 * So the cost of a heartbeat barely depends on the size of the map.
 *
 * <p><b>Threading:</b> immutable except for the cached version and totals; any thread.
 *
 * @param <V> the map itself, as in {@code class Things extends EntryMap<Thing, Things>}
 */
@SuppressWarnings(
    "ReferenceEquality") // versions of a map share the ids and entries that are unchanged
public abstract class EntryMap<E extends EntryMap.Entry<E>, V extends EntryMap<E, V>>
    implements Mergeable<V> {
  /** An entry of a map. Immutable. */
  public interface Entry<E extends Entry<E>> {
    String id();

    /** Unix seconds of the latest change. */
    long timestamp();

    boolean isTombstone();

    /** The tombstone that replaces this entry when it is removed. */
    E tombstone(long timestamp);

    /**
     * Merges {@code other}, which has the same id. Returns this object if nothing in {@code other}
     * is newer. A timestamp after {@code latest} counts as the oldest.
     *
     * <p><b>Laws:</b> those of {@link Mergeable}.
     */
    E join(E other, long latest);

    /**
     * Replaces each timestamp after {@code latest} by {@code timestamp}. Returns this object if
     * nothing must or can be corrected.
     */
    E corrected(long latest, long timestamp);

    /** Hash of all fields. Two entries with the same id and hash are considered equal. */
    long hash();

    /** Hash of all fields except those that a heartbeat changes. */
    default long hashButForHeartbeat() {
      return hash();
    }

    /** Whether {@code other} is equal except for fields that a heartbeat changes. */
    default boolean sameButForHeartbeat(E other) {
      return equals(other);
    }

    /** Approximate size in an encoded map, in bytes. */
    int size();

    /** Approximate memory in bytes, including data derived from this entry for look-ups. */
    int memory();
  }

  final String[] ids;
  final SharedList<E> entries;
  private volatile @Nullable String version;
  volatile @Nullable Totals
      totals; // once they are known, the next versions of the map inherit them

  /** {@code version} is null if it has to be computed. */
  protected EntryMap(String[] ids, SharedList<E> entries, @Nullable String version) {
    this.ids = ids;
    this.entries = entries;
    this.version = version;
  }

  /** Calls the constructor of the map's own class. */
  protected abstract V create(String[] ids, SharedList<E> entries, @Nullable String version);

  /** Creates a map with the given entries. If several have the same id, the last one is used. */
  protected V holding(Collection<E> all) {
    List<E> dated = new ArrayList<>(all.size());
    for (E entry : all) {
      if (entry.timestamp() != 0 || entry.isTombstone()) {
        dated.add(entry);
      }
    }
    if (isSorted(dated)) { // usually, because they come from another map
      return sorted(dated);
    }
    TreeMap<String, E> byId = new TreeMap<>();
    dated.forEach(entry -> byId.put(entry.id(), entry));
    return sorted(List.copyOf(byId.values()));
  }

  private static boolean isSorted(List<? extends Entry<?>> all) {
    for (int i = 1; i < all.size(); i++) {
      if (all.get(i - 1).id().compareTo(all.get(i).id()) >= 0) {
        return false;
      }
    }
    return true;
  }

  private V sorted(List<E> all) {
    String[] names = new String[all.size()];
    Arrays.setAll(names, i -> all.get(i).id());
    return create(names, SharedList.of(all), null);
  }

  private V filtered(Predicate<E> kept) {
    return sorted(entries.stream().filter(kept).toList());
  }

  @SuppressWarnings("unchecked") // see the class's type parameters
  private V self() {
    return (V) this;
  }

  /** All entries, including tombstones, sorted by id. */
  public List<E> entries() {
    return entries;
  }

  /** The entry with this id, which may be a tombstone. */
  public Optional<E> entry(String id) {
    return Optional.ofNullable(find(id));
  }

  private @Nullable E find(String id) {
    int at = Arrays.binarySearch(ids, id);
    return at < 0 ? null : entries.get(at);
  }

  /** Returns a copy with {@code entry}, which replaces any entry with the same id. */
  public V with(E entry) {
    int at = Arrays.binarySearch(ids, entry.id());
    return at < 0
        ? withAll(List.of(entry))
        : inheritTotals(
            create(
                ids,
                entries.with(at, entry),
                entry.sameButForHeartbeat(entries.get(at)) ? version : null),
            List.of(entry));
  }

  /** {@code next} is this map with the {@code changed} entries. */
  private V inheritTotals(V next, List<E> changed) {
    Totals sum = totals;
    if (sum != null) {
      for (E entry : changed) {
        E held = find(entry.id());
        sum = (held == null ? sum : sum.minus(held)).plus(entry);
      }
      next.totals = sum;
    }
    return next;
  }

  /** Returns a copy without the entry. {@link #changeTo} turns the removal into a tombstone. */
  public V without(String id) {
    return find(id) == null ? self() : filtered(entry -> !entry.id().equals(id));
  }

  /** Returns a copy with {@code more} entries, which must be sorted by id. */
  private V withAll(List<E> more) {
    List<E> old = entries.toList();
    List<E> all = new ArrayList<>(ids.length + more.size());
    String[] names = new String[ids.length + more.size()];
    int from = 0;
    for (E entry : more) {
      int found = Arrays.binarySearch(ids, from, ids.length, entry.id());
      int to = found < 0 ? -found - 1 : found;
      System.arraycopy(ids, from, names, all.size(), to - from);
      all.addAll(old.subList(from, to));
      names[all.size()] = entry.id();
      all.add(entry);
      from = found < 0 ? to : to + 1;
    }
    System.arraycopy(ids, from, names, all.size(), ids.length - from);
    all.addAll(old.subList(from, ids.length));
    names = names.length == all.size() ? names : Arrays.copyOf(names, all.size());
    return inheritTotals(create(names, SharedList.of(all), null), more);
  }

  /**
   * What makes this map into {@code next}. It reads only that, unless ids were added or removed.
   */
  public Difference<V> differenceTo(V next) {
    List<E> changed = new ArrayList<>();
    List<String> dropped = new ArrayList<>(0);
    addDifferences(next, changed, gone -> dropped.add(gone.id()));
    return new Difference<>(sorted(changed), dropped);
  }

  /** The opposite of {@link #differenceTo}: it replaces, and doesn't merge. */
  public V after(Difference<V> difference) {
    Set<String> dropped = new HashSet<>(difference.dropped());
    EntryMap<E, V> next = dropped.isEmpty() ? this : filtered(it -> !dropped.contains(it.id()));
    List<E> changed = difference.entries().entries;
    if (changed.stream().anyMatch(entry -> find(entry.id()) == null)) {
      return next.withAll(changed);
    }
    for (E entry : changed) {
      next = next.with(entry);
    }
    return next.self();
  }

  /**
   * The indexes in {@link #entries} at which this map differs from {@code before}, ascending. Empty
   * if ids were added or removed in between, or if the two aren't versions of the same map.
   */
  public Optional<int[]> replacedSince(V before) {
    return ids == before.ids ? Optional.of(entries.differing(before.entries)) : Optional.empty();
  }

  /**
   * The timestamp for a write at {@code now}: the current time, or one second after the entry's
   * timestamp if that is later. An entry's timestamp beyond {@link DateLimit} is ignored. The
   * result is never beyond that limit, so it can equal the entry's timestamp. Then a removal or a
   * higher sequence wins.
   */
  public long timestampFor(String id, Instant now) {
    E held = find(id);
    long latest = DateLimit.seconds(now);
    long last = held == null ? 0 : DateLimit.rank(held.timestamp(), latest);
    return Math.max(now.getEpochSecond(), Math.min(latest, Math.max(0, last) + 1));
  }

  /**
   * Hash of all entries except tombstones, without the fields that heartbeats change. Nodes with
   * the same entries have the same version. It is a sum (docs/dev/formats.md), so that cached
   * hashes of entries can be reused.
   */
  public String version() {
    String known = version;
    if (known == null) {
      long sum = 0;
      for (E entry : entries) {
        sum += entry.isTombstone() ? 0 : Hashes.mixed(entry.hashButForHeartbeat());
      }
      known = String.format("%016x", sum);
      version = known;
    }
    return known;
  }

  @Override
  public Merged<V> merge(V other) {
    return merge(other, Long.MAX_VALUE);
  }

  @Override
  public Checked<V> merge(V other, Instant now) {
    long latest = DateLimit.seconds(now);
    List<String> refused = new ArrayList<>(0);
    for (E entry : other.entries) {
      if (isWrong(entry, latest)) {
        refused.add(entry.id());
      }
    }
    V accepted =
        refused.isEmpty()
            ? other
            : sorted(other.entries.stream().filter(entry -> !isWrong(entry, latest)).toList());
    return new Checked<>(merge(accepted, latest), refused);
  }

  private static <E extends Entry<E>> boolean isWrong(E entry, long latest) {
    return entry.corrected(latest, latest) != entry;
  }

  private Merged<V> merge(V other, long latest) {
    SharedList<E> replaced = entries;
    List<E> changed = new ArrayList<>(1);
    boolean allFromOther = true;
    boolean added = false;
    boolean onlyHeartbeats = true;
    for (int i = 0; i < other.ids.length; i++) {
      E arriving = other.entries.get(i);
      int at = ids == other.ids ? i : Arrays.binarySearch(ids, arriving.id());
      E held = at < 0 ? null : entries.get(at);
      E joined = held == null ? arriving : held.join(arriving, latest);
      if (joined == held) {
        allFromOther = false;
        continue;
      }
      changed.add(joined);
      allFromOther &= joined == arriving;
      if (held == null) {
        added = true;
      } else {
        onlyHeartbeats &= joined.sameButForHeartbeat(held);
        replaced = replaced.with(at, joined);
      }
    }
    if (changed.isEmpty()) {
      return new Merged<>(self(), Optional.empty());
    }
    V merged =
        added
            ? withAll(changed)
            : inheritTotals(create(ids, replaced, onlyHeartbeats ? version : null), changed);
    return new Merged<>(merged, Optional.of(allFromOther ? other : sorted(changed)));
  }

  @Override
  public Optional<V> changeTo(V updated, Instant now) {
    List<E> changed = new ArrayList<>();
    addDifferences(updated, changed, gone -> addRemoval(gone, now, changed));
    changed.replaceAll(entry -> corrected(entry, now));
    return changed.isEmpty() ? Optional.empty() : Optional.of(holding(changed));
  }

  /** Adds new and different entries to {@code changed}, and reports the missing ones, by id. */
  private void addDifferences(V updated, List<E> changed, Consumer<E> missing) {
    if (ids == updated.ids) {
      for (int at : updated.entries.differing(entries)) {
        if (!updated.entries.get(at).equals(entries.get(at))) {
          changed.add(updated.entries.get(at));
        }
      }
      return;
    }
    int at = 0;
    for (int i = 0; i < updated.ids.length; i++) {
      E entry = updated.entries.get(i);
      if (at < ids.length && entry == entries.get(at)) {
        int shared = entries.sameFrom(at, updated.entries, i);
        at += shared;
        i += shared - 1;
        continue;
      }
      int order = -1;
      while (at < ids.length && (order = compare(ids[at], updated.ids[i])) < 0) {
        missing.accept(entries.get(at++));
      }
      E held = order == 0 && at < ids.length ? entries.get(at++) : null;
      if (entry != held && !entry.equals(held)) {
        changed.add(entry);
      }
    }
    while (at < ids.length) {
      missing.accept(entries.get(at++));
    }
  }

  private static int compare(String id, String other) {
    return id.equals(other) ? 0 : id.compareTo(other); // usually the same object
  }

  private void addRemoval(E entry, Instant now, List<E> changed) {
    if (!entry.isTombstone()) {
      changed.add(entry.tombstone(timestampFor(entry.id(), now)));
    }
  }

  private E corrected(E entry, Instant now) {
    return entry.corrected(DateLimit.seconds(now), timestampFor(entry.id(), now));
  }

  @Override
  public V corrected(Instant now) {
    long latest = DateLimit.seconds(now);
    return entries.stream().noneMatch(entry -> isWrong(entry, latest))
        ? self()
        : sorted(entries.stream().map(entry -> corrected(entry, now)).toList());
  }

  @Override
  public Purged<V> withoutTombstones(Instant before, int limit) {
    List<E> tombstones =
        entries.stream()
            .filter(Entry::isTombstone)
            .sorted(Comparator.comparingLong(Entry::timestamp))
            .toList();
    int expired =
        (int)
            tombstones.stream()
                .filter(entry -> entry.timestamp() < before.getEpochSecond())
                .count();
    int pushedOut = Math.max(0, tombstones.size() - expired - limit);
    Set<String> dropped = new HashSet<>();
    tombstones.subList(0, expired + pushedOut).forEach(entry -> dropped.add(entry.id()));
    return new Purged<>(
        dropped.isEmpty() ? self() : filtered(entry -> !dropped.contains(entry.id())),
        expired,
        pushedOut);
  }

  @Override
  public List<Piece<V>> pieces(int maxBytes) {
    List<Piece<V>> pieces = new ArrayList<>();
    List<E> piece = new ArrayList<>();
    int bytes = 0;
    for (E entry : entries) {
      int size = entry.size();
      if (!piece.isEmpty() && bytes + size > maxBytes) {
        pieces.add(new Piece<>(sorted(piece), bytes));
        piece.clear();
        bytes = 0;
      }
      piece.add(entry);
      bytes += size;
    }
    if (!piece.isEmpty()) {
      pieces.add(new Piece<>(sorted(piece), bytes));
    }
    return pieces;
  }

  @Override
  public V only(List<String> ids) {
    return holding(ids.stream().map(this::find).filter(Objects::nonNull).toList());
  }

  @Override
  public V removed(List<String> ids, long timestamp) {
    return holding(only(ids).entries.stream().map(entry -> entry.tombstone(timestamp)).toList());
  }

  @Override
  public V afterDeletion() {
    return sorted(List.of());
  }

  @Override
  public List<String> content() {
    return Collections.unmodifiableList(Arrays.asList(ids));
  }

  @Override
  public void eachEntry(EntryReader reader) {
    for (int i = 0; i < ids.length; i++) {
      E entry = entries.get(i);
      reader.entry(ids[i], entry.timestamp(), entry.hash());
    }
  }

  @Override
  public int tombstones() {
    return totals().tombstones();
  }

  @Override
  public long memory() {
    return totals().memory() + totals().tombstoneMemory();
  }

  /** The first call reads all entries. Maps that are made from this one then inherit the sums. */
  public Totals totals() {
    Totals sum = totals;
    if (sum == null) {
      sum = Totals.NONE;
      for (E entry : entries) {
        sum = sum.plus(entry);
      }
      totals = sum;
    }
    return sum;
  }

  @Override
  @SuppressWarnings("unchecked") // entries of another type just differ
  public boolean equals(Object other) {
    return this == other
        || (other instanceof EntryMap<?, ?> map
            && (ids == map.ids || Arrays.equals(ids, map.ids))
            && Arrays.stream(entries.differing(((EntryMap<E, ?>) map).entries))
                .allMatch(at -> entries.get(at).equals(map.entries.get(at))));
  }

  @Override
  public int hashCode() {
    return entries.hashCode();
  }

  @Override
  public String toString() {
    return entries.toString();
  }
}
