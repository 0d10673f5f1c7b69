package io.ringdaemon.lock;

import java.time.Duration;

/**
 * A session with which a client holds keys. The client loses them when the session ends. Immutable.
 *
 * @param name a label chosen by the client
 * @param node the daemon that received the request to create it
 * @param lockDelay how long nobody can acquire its keys after it was invalidated
 * @param deletes whether its keys are deleted when it ends; otherwise they are released
 * @param ttl how long it lives at least without a renewal; zero if it doesn't expire
 * @param tied whether it ends when its node fails
 * @param createIndex index of its creation
 * @param renewed when it was last renewed, in Unix milliseconds; not updated in gossip
 */
public record Session(
    String name,
    String node,
    Duration lockDelay,
    boolean deletes,
    Duration ttl,
    boolean tied,
    long createIndex,
    long renewed)
    implements LockEntry.Content {
  /** The longest lock-delay that is applied. */
  static final Duration MAX_LOCK_DELAY = Duration.ofSeconds(60);

  Session created(long index, long now) {
    return new Session(name, node, lockDelay, deletes, ttl, tied, index, now);
  }

  Session renewed(long now) {
    return new Session(name, node, lockDelay, deletes, ttl, tied, createIndex, now);
  }

  /** When its keys can be acquired again if it is invalidated at {@code now}, both in Unix ms. */
  long delayedUntil(long now) {
    Duration delay = lockDelay.compareTo(MAX_LOCK_DELAY) > 0 ? MAX_LOCK_DELAY : lockDelay;
    return delay.isZero() ? 0 : now + delay.toMillis();
  }

  @Override
  public long hash() {
    return LockEntry.textHash(toString());
  }

  @Override
  public int size() {
    return 64 + 2 * (name.length() + node.length());
  }
}
