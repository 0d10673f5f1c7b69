package io.ringdaemon.lock;

import com.google.protobuf.ByteString;
import io.ringdaemon.kv.Hashes;

/**
 * A key and its value. Immutable.
 *
 * @param flags a number that clients can set, without a meaning here
 * @param session id of the session that holds it; empty if none does
 * @param lockIndex how many times it was acquired
 * @param createIndex index of its creation
 * @param delayedUntil when it can be acquired again after its session was invalidated, in Unix ms
 */
public record LockedKey(
    ByteString value,
    long flags,
    String session,
    long lockIndex,
    long createIndex,
    long delayedUntil)
    implements LockEntry.Content {
  boolean isHeld() {
    return !session.isEmpty();
  }

  LockedKey with(ByteString newValue, long newFlags) {
    return new LockedKey(newValue, newFlags, session, lockIndex, createIndex, delayedUntil);
  }

  LockedKey acquiredBy(String holder) {
    return new LockedKey(value, flags, holder, lockIndex + 1, createIndex, 0);
  }

  LockedKey released(long delayed) {
    return new LockedKey(value, flags, "", lockIndex, createIndex, delayed);
  }

  @Override
  public int size() {
    return 64 + value.size() + session.length();
  }

  @Override
  public long hash() {
    long hash = Hashes.mixed(value.hashCode() ^ ((long) value.size() << 32));
    for (long number :
        new long[] {flags, LockEntry.textHash(session), lockIndex, createIndex, delayedUntil}) {
      hash = Hashes.mixed(hash ^ number);
    }
    return hash;
  }

  /** Without the value, because readers see this text on the page of gossip. */
  @Override
  public String toString() {
    return "LockedKey[value=%d bytes, flags=%d, session=%s, lockIndex=%d, createIndex=%d, delayedUntil=%d]"
        .formatted(value.size(), flags, session, lockIndex, createIndex, delayedUntil);
  }
}
