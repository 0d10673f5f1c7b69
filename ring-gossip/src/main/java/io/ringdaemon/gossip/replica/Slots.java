package io.ringdaemon.gossip.replica;

import io.ringdaemon.gossip.replica.Message.KeySum;
import io.ringdaemon.kv.DateLimit;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.Mergeable;
import io.ringdaemon.kv.Mergeable.Checked;
import io.ringdaemon.kv.Mergeable.Purged;
import io.ringdaemon.kv.Quota;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.LongStream;

/**
 * All keys of a replica. The later generation of a key replaces the earlier one; values of the same
 * generation are merged. So a deleted key stays deleted even if a peer missed the deletion, and can
 * be written again. Confined to its replica.
 *
 * <p><b>Bounds:</b> for each {@link Quota}, {@link #MAX} keys and those that this node uses;
 * further keys are refused and counted; entries by {@link Capacity}; tombstones by age and number.
 */
final class Slots {
  static final int MAX = Quota.MAX_KEYS;

  /** A reserved entry id that stands for the generation of the key. */
  static final String GENERATION = "";

  /** However many tombstones a quota has, each gets this long to reach all nodes. */
  private static final Duration MIN_TOMBSTONE_AGE = Duration.ofMinutes(1);

  /** So many tombstones of a key take too little room to be worth dropping. */
  private static final int FEW_TOMBSTONES = 1_000;

  private final Replica.Retention retention;
  private final Map<String, Slot<?>> slots = new TreeMap<>();
  private final Map<Quota, Capacity> capacities = new EnumMap<>(Quota.class);

  /**
   * Unix seconds. Earlier tombstones count as expired, because the quota had too many. Dropping
   * them isn't enough: they would come back from a node that purges later.
   */
  private final Map<Quota, Long> tombstonesSince = new EnumMap<>(Quota.class);

  private final Map<String, String> codecs =
      new HashMap<>(); // by key, for keys that this node uses
  private final LongAdder foreign = new LongAdder();
  private final LongAdder refused = new LongAdder();
  private final LongAdder forgottenTombstones = new LongAdder();

  Slots(Replica.Retention retention) {
    this.retention = retention;
    for (Quota quota : Quota.values()) {
      capacities.put(quota, new Capacity(quota.maxBytesWithTombstones()));
    }
  }

  Optional<Slot<?>> named(String key) {
    return Optional.ofNullable(slots.get(key));
  }

  @SuppressWarnings("unchecked") // a slot's value is of its key's codec, which is compared
  <V extends Mergeable<V>> Optional<Slot<V>> of(Key<V> key) {
    Slot<?> slot = slots.get(key.name());
    return slot == null || !slot.key.codec().id().equals(key.codec().id())
        ? Optional.empty()
        : Optional.of((Slot<V>) slot);
  }

  /** Registers a key that this node uses. Values of another type from peers are dropped. */
  void use(Key<?> key) {
    String codec = key.codec().id();
    codecs.put(key.name(), codec);
    if (named(key.name()).filter(slot -> !slot.key.codec().id().equals(codec)).isPresent()) {
      slots.remove(key.name());
      foreign.increment();
    }
  }

  /** Undoes {@link #use}. */
  void release(Key<?> key) {
    codecs.remove(key.name());
  }

  <V extends Mergeable<V>> Optional<Slot<V>> getOrCreate(Key<V> key, Instant now) {
    String codec = key.codec().id();
    if (!codecs.getOrDefault(key.name(), codec).equals(codec)) {
      foreign.increment();
      return Optional.empty();
    }
    if (!slots.containsKey(key.name())) {
      if (!hasRoom(key.name(), key.codec().quota())) {
        refused.increment();
        return Optional.empty();
      }
      slots.put(key.name(), new Slot<>(key, now));
    }
    return of(key);
  }

  /** Whether this key may be added. Those that this node uses always may. */
  boolean hasRoom(String key, Quota quota) {
    return slots.size() < MAX
        || codecs.containsKey(key)
        || slots.values().stream().filter(slot -> slot.quota() == quota).count() < MAX;
  }

  Collection<Slot<?>> all() {
    return slots.values();
  }

  /** The digests of all keys that have a value or were deleted. */
  List<KeySum> sums() {
    List<KeySum> sums = new ArrayList<>();
    for (Slot<?> slot : slots.values()) {
      if (!slot.neverUsed()) {
        sums.add(slot.sum());
      }
    }
    return sums;
  }

  /** The digest of the whole replica. */
  long root() {
    long root = 0;
    for (KeySum sum : sums()) {
      root += Digests.ofKey(sum);
    }
    return root;
  }

  /** The result of a merge: ids of changed entries, and of those refused for their timestamp. */
  record Merged(List<String> changed, List<String> refused) {
    private static final Merged NOTHING = new Merged(List.of(), List.of());
  }

  /** Merges an update from a peer. {@link #GENERATION} in the result stands for a deletion. */
  <V extends Mergeable<V>> Merged merge(Update<V> update, Instant now) {
    if (update.generation() > DateLimit.millis(now)) {
      return new Merged(List.of(), List.of(GENERATION));
    }
    if (of(update.key()).isEmpty() && isExpiredDeletion(update, now)) {
      return Merged.NOTHING;
    }
    Optional<Slot<V>> found = getOrCreate(update.key(), now);
    if (found.isEmpty() || update.generation() < found.get().generation()) {
      return Merged.NOTHING;
    }
    Slot<V> slot = found.get();
    List<String> changed = new ArrayList<>();
    if (update.generation() > slot.generation()) {
      slot.startGeneration(update.generation(), now);
      changed.add(GENERATION);
    }
    Capacity capacity = Objects.requireNonNull(capacities.get(slot.quota()));
    V admitted = capacity.admitted(slot, update.value(), memory(slot.quota()));
    V before = slot.value();
    Checked<V> checked = before.merge(admitted, now);
    checked
        .merged()
        .change()
        .ifPresent(change -> {
          slot.set(checked.merged().value(), now);
          changed.addAll(change.content());
          if (expires(update, now)) {
            dropExpired(slot, before, changed, now);
          }
        });
    return new Merged(changed, checked.refused());
  }

  private long memory(Quota quota) {
    long memory = 0;
    for (Slot<?> slot : slots.values()) {
      memory += slot.quota() == quota ? slot.value().memory() : 0;
    }
    return memory;
  }

  /** Tombstones older than this are dropped. */
  private Instant expiry(Key<?> key, Instant now) {
    Instant byAge = expiryByAge(key, now);
    long byNumber =
        named(key.name())
            .filter(Slot::hasLastingTombstones)
            .map(Slot::tombstonesSince)
            .orElseGet(() -> tombstonesSince.getOrDefault(key.codec().quota(), Long.MIN_VALUE));
    return byNumber > byAge.getEpochSecond() ? Instant.ofEpochSecond(byNumber) : byAge;
  }

  private Instant expiryByAge(Key<?> key, Instant now) {
    Instant usual = now.minus(key.codec().quota().tombstoneAge(retention.tombstones()));
    Duration minAge = key.codec().minTombstoneAge(key.name());
    return minAge.compareTo(retention.tombstones()) > 0 ? now.minus(minAge) : usual;
  }

  /** Lets the oldest tombstones of a quota expire if it has too many. */
  private void limitTombstones(Quota quota, Instant now) {
    List<Slot<?>> ofQuota = slots.values().stream().filter(slot -> slot.quota() == quota).toList();
    int excess =
        ofQuota.stream().mapToInt(slot -> slot.value().tombstones()).sum() - quota.maxTombstones();
    if (excess > 0) {
      long[] dates = ofQuota.stream().flatMapToLong(Slots::tombstoneDates).sorted().toArray();
      // By whole minutes, so that nodes agree although the latest ones haven't reached them all.
      tombstonesSince.put(quota, (Math.floorDiv(dates[excess - 1], 60) + 1) * 60);
    }
    long latest = now.minus(MIN_TOMBSTONE_AGE).getEpochSecond();
    tombstonesSince.computeIfPresent(quota, (any, since) -> Math.min(since, latest));
  }

  /**
   * The same for a key whose tombstones last long. While its quota is nearly full, the older half
   * also makes room for live entries, as far as it is beyond the configured age.
   */
  private void limitLastingTombstones(Slot<?> slot, Instant now) {
    int excess = slot.value().tombstones() - retention.mostTombstones();
    boolean lacksRoom =
        slot.value().tombstones() > FEW_TOMBSTONES
            && memory(slot.quota()) > slot.quota().maxBytes() * 9 / 10;
    long since = slot.tombstonesSince();
    if (excess > 0 || lacksRoom) {
      long[] dates = tombstoneDates(slot).sorted().toArray();
      since =
          Math.max(
              since,
              excess > 0
                  ? dates[excess - 1] + 1
                  : Math.min(
                      dates[dates.length / 2] + 1,
                      now.minus(retention.tombstones()).getEpochSecond()));
    }
    slot.expireTombstonesBefore(Math.min(since, now.minus(MIN_TOMBSTONE_AGE).getEpochSecond()));
  }

  private static LongStream tombstoneDates(Slot<?> slot) {
    LongStream.Builder dates = LongStream.builder();
    slot.value()
        .eachEntry((id, timestamp, hash) -> {
          if (slot.value().only(List.of(id)).tombstones() > 0) {
            dates.add(timestamp);
          }
        });
    return dates.build();
  }

  private <V extends Mergeable<V>> boolean isExpiredDeletion(Update<V> update, Instant now) {
    Instant before = expiry(update.key(), now);
    return update.generation() > 0
        && update.generation() < before.toEpochMilli()
        && update.value().withoutTombstones(before, Integer.MAX_VALUE).value().isDeleted();
  }

  private <V extends Mergeable<V>> boolean expires(Update<V> arrived, Instant now) {
    return arrived
            .value()
            .withoutTombstones(expiry(arrived.key(), now), Integer.MAX_VALUE)
            .expired()
        > 0;
  }

  /**
   * Expired tombstones from peers are not kept, or they would never disappear. But if one removed
   * an instance here, it is kept and dated now: other nodes may have missed it, and its writer's
   * clock may be behind.
   */
  private <V extends Mergeable<V>> void dropExpired(
      Slot<V> slot, V before, List<String> changed, Instant now) {
    V kept = slot.value().withoutTombstones(expiry(slot.key, now), Integer.MAX_VALUE).value();
    V after = before.changeTo(kept, now).map(removal -> kept.merge(removal).value()).orElse(kept);
    slot.set(after, now);
    List<String> gone = new ArrayList<>(changed);
    gone.removeAll(after.equals(before) ? List.of() : after.only(changed).content());
    gone.remove(GENERATION);
    changed.removeAll(gone);
  }

  /**
   * Drops expired tombstones of entries and keys. Returns the keys whose timestamps had to be
   * corrected.
   */
  List<String> purge(Instant now) {
    for (Quota quota : Quota.values()) {
      limitTombstones(quota, now);
    }
    List<String> changed = new ArrayList<>();
    Iterator<Slot<?>> each = slots.values().iterator();
    while (each.hasNext()) {
      Slot<?> slot = each.next();
      if (correct(slot, now)) {
        changed.add(slot.key.name());
      }
      if (slot.hasLastingTombstones()) {
        limitLastingTombstones(slot, now);
      }
      purge(slot, now);
      slot.resetRefusedEntries();
      boolean remembered =
          slot.generation() >= expiry(slot.key, now).toEpochMilli() && slot.generation() > 0;
      boolean empty =
          slot.generation() > 0 ? slot.value().isDeleted() : slot.value().content().isEmpty();
      if (empty && !remembered) {
        each.remove();
      }
    }
    return changed;
  }

  /** Corrects timestamps accepted while the clock was wrong. Returns whether there were any. */
  private static <V extends Mergeable<V>> boolean correct(Slot<V> slot, Instant now) {
    if (slot.generation() > DateLimit.millis(now)) {
      slot.forgetGeneration();
    }
    V corrected = slot.value().corrected(now);
    boolean changed = !corrected.equals(slot.value());
    if (changed) {
      slot.set(corrected, now);
    }
    return changed;
  }

  private <V extends Mergeable<V>> void purge(Slot<V> slot, Instant now) {
    Purged<V> purged =
        slot.value().withoutTombstones(expiry(slot.key, now), retention.mostTombstones());
    if (purged.expired() + purged.pushedOut() > 0) {
      int old =
          slot.value().withoutTombstones(expiryByAge(slot.key, now), Integer.MAX_VALUE).expired();
      slot.purged(purged.value());
      forgottenTombstones.add((long) purged.expired() + purged.pushedOut() - old);
    }
  }

  /** Keys refused because there are too many, since the start. Any thread. */
  long refused() {
    return refused.sum();
  }

  /** Values dropped because this node uses the key for another type. Any thread. */
  long foreign() {
    return foreign.sum();
  }

  /** Entries refused because there are too many, or too much memory is used. Any thread. */
  long refusedEntries() {
    return capacities.values().stream().mapToLong(Capacity::refused).sum();
  }

  /** Tombstones dropped early because there were too many. Any thread. */
  long forgottenTombstones() {
    return forgottenTombstones.sum();
  }
}
