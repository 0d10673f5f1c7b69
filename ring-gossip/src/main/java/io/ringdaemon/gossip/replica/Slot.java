package io.ringdaemon.gossip.replica;

import io.ringdaemon.gossip.replica.Message.KeySum;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.Mergeable;
import io.ringdaemon.kv.Quota;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A key with its value and digest. Confined to its replica. */
final class Slot<V extends Mergeable<V>> {
  final Key<V> key;
  private V value;
  private long generation;
  private long version;
  private long tombstonesSince; // Unix seconds; earlier ones count as expired
  private Instant updated;
  private boolean refusedEntries; // since the last purge
  private boolean refusedBefore; // in the interval before the last purge
  private @Nullable KeySum sum; // of the current value; computed on demand

  Slot(Key<V> key, Instant now) {
    this.key = key;
    this.value = key.codec().empty();
    this.updated = now;
  }

  Quota quota() {
    return key.codec().quota();
  }

  V value() {
    return value;
  }

  /** Unix milliseconds of the key's last deletion, 0 if never. */
  long generation() {
    return generation;
  }

  void set(V changed, Instant now) {
    value = changed;
    version++;
    updated = now;
    sum = null;
  }

  /** Drops an entry without a tombstone. */
  void drop(String id, Instant now) {
    set(value.only(value.content().stream().filter(other -> !other.equals(id)).toList()), now);
  }

  /** There was no room for entries that arrived. */
  void refusedEntries() {
    refusedEntries = true;
  }

  /**
   * Whether to request an entry from a peer. After a refusal, new entries must wait for a purge.
   */
  boolean hasRoomFor(String id) {
    return !refusedEntries
        || id.equals(Slots.GENERATION)
        || !value.only(List.of(id)).content().isEmpty();
  }

  /** Called by a purge: there may be room again. */
  void resetRefusedEntries() {
    refusedBefore = refusedEntries;
    refusedEntries = false;
  }

  /** Whether its tombstones last so long that their age is no useful limit. */
  boolean hasLastingTombstones() {
    return !key.codec().minTombstoneAge(key.name()).isZero();
  }

  long tombstonesSince() {
    return tombstonesSince;
  }

  void expireTombstonesBefore(long second) {
    tombstonesSince = second;
  }

  /** Replaces the value by one without expired tombstones. */
  void purged(V left) {
    value = left;
    sum = null;
  }

  /** Starts a new generation: everything written before is deleted. */
  void startGeneration(long newGeneration, Instant now) {
    generation = newGeneration;
    set(value.afterDeletion(), now);
  }

  /** Keeps the value as if the key had never been deleted. */
  void forgetGeneration() {
    generation = 0;
    sum = null;
  }

  /** Whether the key never had a value. */
  boolean neverUsed() {
    return generation == 0 && value.content().isEmpty();
  }

  Replica.KeyValue<V> keyValue() {
    return new Replica.KeyValue<>(
        key, value, version, updated, generation, refusedEntries || refusedBefore);
  }

  KeySum sum() {
    KeySum known = sum;
    if (known == null) {
      SumReader reader = new SumReader();
      value.eachEntry(reader);
      known = new KeySum(key.name(), key.codec().id(), generation, reader.entries, reader.content);
      sum = known;
    }
    return known;
  }

  private static final class SumReader implements Mergeable.EntryReader {
    private int entries;
    private long content;

    @Override
    public void entry(String id, long timestamp, long hash) {
      entries++;
      content += Digests.ofContent(hash);
    }
  }

  /** Digests of the entries, by bucket. */
  long[] buckets(int bits) {
    long[] sums = new long[1 << bits];
    value.eachEntry(
        (id, timestamp, hash) -> sums[Digests.bucket(id, bits)] += Digests.ofContent(hash));
    return sums;
  }

  /** The versions of the entries in some buckets, by bucket. */
  Map<Integer, List<Stamp>> stamps(int bits, List<Integer> buckets) {
    Map<Integer, List<Stamp>> stamps = new HashMap<>();
    buckets.forEach(bucket -> stamps.put(bucket, new ArrayList<>()));
    value.eachEntry((id, timestamp, hash) -> {
      List<Stamp> inBucket = stamps.get(Digests.bucket(id, bits));
      if (inBucket != null) {
        inBucket.add(new Stamp(id, timestamp, hash));
      }
    });
    return stamps;
  }

  /** The named entries as an update; entries that don't exist are left out. */
  Update<V> only(List<String> ids) {
    return new Update<>(key, generation, value.only(ids));
  }
}
