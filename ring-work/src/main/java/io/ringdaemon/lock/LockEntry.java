package io.ringdaemon.lock;

import io.ringdaemon.kv.DateLimit;
import io.ringdaemon.kv.EntryMap;
import io.ringdaemon.kv.Hashes;
import java.nio.charset.StandardCharsets;

/**
 * An entry of a {@link LockTable}: a session, a key, or the tombstone of a removed one. If two
 * entries have the same id, the one with the larger index wins.
 *
 * @param id see {@link #key} and {@link #session}
 * @param index index of the last change: Unix microseconds, or one more than the last index if that
 *     is later. So indexes always grow, even if the leader changes, and stay below 2^53
 */
public record LockEntry(String id, long index, Content content)
    implements EntryMap.Entry<LockEntry> {
  /** The content of an entry. */
  public sealed interface Content permits Session, LockedKey, Removed {
    /** Approximate size when encoded, in bytes. */
    int size();

    /** Hash of all fields. */
    long hash();
  }

  /** The tombstone of a removed session or key; see {@link LockedKey#delayedUntil}. */
  public record Removed(long delayedUntil) implements Content {
    @Override
    public int size() {
      return 16;
    }

    @Override
    public long hash() {
      return Hashes.mixed(delayedUntil + 1);
    }
  }

  /** Number of indexes per second. */
  static final long PER_SECOND = 1_000_000;

  private static final String KEY = "k/";
  private static final String SESSION = "s/";
  private static final int ENCODED = 24;
  private static final int MEMORY = 200;

  /** The id of a key's entry. */
  public static String key(String name) {
    return KEY + name;
  }

  /** The id of a session's entry. */
  public static String session(String id) {
    return SESSION + id;
  }

  /** The name of the key, or the id of the session. */
  public String name() {
    return id.substring(KEY.length());
  }

  @Override
  public long timestamp() {
    return index / PER_SECOND;
  }

  @Override
  public boolean isTombstone() {
    return content instanceof Removed;
  }

  @Override
  public LockEntry tombstone(long timestamp) {
    return new LockEntry(id, Math.max(index + 1, timestamp * PER_SECOND), new Removed(0));
  }

  @Override
  public LockEntry join(LockEntry other, long latest) {
    int order =
        Long.compare(
            DateLimit.rank(other.timestamp(), latest), DateLimit.rank(timestamp(), latest));
    if (order == 0) {
      order = Long.compare(other.index, index);
    }
    if (order == 0 && !equals(other)) { // written on two sides of a partition
      order = Long.compareUnsigned(other.hash(), hash());
    }
    return order > 0 ? other : this;
  }

  @Override
  public LockEntry corrected(long latest, long timestamp) {
    return timestamp() <= latest ? this : new LockEntry(id, timestamp * PER_SECOND, content);
  }

  @Override
  public long hash() {
    return Hashes.mixed(textHash(id) ^ Hashes.mixed(index ^ Hashes.mixed(content.hash())));
  }

  /** Tables are compared after each change. Nearly always the identity or the index decides. */
  @Override
  public boolean equals(Object other) {
    return this == other
        || (other instanceof LockEntry entry
            && index == entry.index
            && id.equals(entry.id)
            && content.equals(entry.content));
  }

  @Override
  public int hashCode() {
    return 31 * id.hashCode() + Long.hashCode(index);
  }

  static long textHash(String text) {
    return Hashes.fnv64(text.getBytes(StandardCharsets.UTF_8));
  }

  @Override
  public int size() {
    return ENCODED + id.getBytes(StandardCharsets.UTF_8).length + content.size();
  }

  @Override
  public int memory() {
    return MEMORY + id.length() + content.size();
  }
}
