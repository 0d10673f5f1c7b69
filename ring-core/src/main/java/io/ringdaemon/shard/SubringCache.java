package io.ringdaemon.shard;

import io.ringdaemon.ring.Ring;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Caches the shards of one ring. The cache stores which instances a shard has. It is emptied when a
 * view arrives whose instances, zones, tokens, registration times or read-only flags differ. If
 * only heartbeats, states or health differ, each shard gets a new subring that reuses the sorted
 * tokens.
 *
 * <p>A shard with lookback is valid for later windows until the earliest change of a member leaves
 * the window. Only a shard for a later window replaces it.
 *
 * <p><b>Differs</b> from dskit, which updates a cached subring while callers still use it: here a
 * returned subring never changes.
 *
 * <p><b>Threading:</b> any thread; a hit takes no lock. <b>Time:</b> passed in. <b>Bounds:</b> the
 * tokens of all cached shards together are at most {@code maxTokens}, about 20 bytes each once a
 * shard was asked for owners; the number of shards has the same limit. Shards that weren't used
 * lately are removed first.
 *
 * <p><b>Plumbing of the daemon, not for applications.</b>
 */
public final class SubringCache {
  private final long maxTokens;
  private volatile @Nullable Generation generation;

  /**
   * @param maxTokens how many tokens all cached shards may have together; 0 disables the cache
   */
  public SubringCache(long maxTokens) {
    if (maxTokens < 0) {
      throw new IllegalArgumentException("maxTokens must be 0 or more, not " + maxTokens);
    }
    this.maxTokens = maxTokens;
  }

  /** As {@link ShuffleShard#pick(String, int)} on {@code ring}. */
  public Ring shard(Ring ring, String identifier, int size) {
    return shard(ring, new Name(identifier, size, Duration.ZERO), 0);
  }

  /** As {@link ShuffleShard#pick(String, int, Lookback)} on {@code ring}. */
  public Ring shard(Ring ring, String identifier, int size, Lookback lookback) {
    return shard(ring, new Name(identifier, size, lookback.period()), lookback.since());
  }

  /** Drops the shards of {@code identifier}. */
  public void forget(String identifier) {
    Generation current = generation;
    if (current != null) {
      current.forget(identifier);
    }
  }

  /** The number of cached shards. */
  public int size() {
    Generation current = generation;
    return current == null ? 0 : current.shards.size();
  }

  private Ring shard(Ring ring, Name name, long since) {
    Generation current = generationFor(ring);
    Shard held = current.shards.get(name);
    if (held != null && held.validFor(since)) {
      return held.of(ring);
    }
    Optional<int[]> members =
        name.lookback()
            ? current.shuffle.members(name.identifier, name.size, since)
            : current.shuffle.members(name.identifier, name.size);
    if (members.isEmpty()) {
      return ring;
    }
    long until =
        name.lookback() ? current.shuffle.validUntil(members.get(), since) : Long.MAX_VALUE;
    Shard made = new Shard(members.get(), since, until, ring);
    current.keep(name, made);
    return made.of(ring);
  }

  /**
   * The cached shards for the topology of {@code ring}. Starts with none if the topology is new.
   */
  private Generation generationFor(Ring ring) {
    Generation current = generation;
    if (current != null) {
      if (current.lastSeen == ring) {
        return current;
      }
      if (ShuffleShard.sameTopology(current.lastSeen, ring)) {
        current.lastSeen = ring;
        return current;
      }
    }
    Generation next = new Generation(ring, maxTokens);
    generation = next;
    return next;
  }

  /** A cache key. A period of 0 means no lookback. */
  private record Name(String identifier, int size, Duration period) {
    boolean lookback() {
      return !period.isZero();
    }
  }

  /** A shard's members, and its subring of the most recent view. */
  private static final class Shard {
    private final int[] members;
    private final long since;
    private final long until;
    private final int weight;
    private volatile boolean used;
    private volatile View view;

    private record View(Ring parent, Ring subring) {}

    Shard(int[] members, long since, long until, Ring parent) {
      this.members = members;
      this.since = since;
      this.until = until;
      this.view = new View(parent, parent.subring(members));
      int tokens = 1;
      for (int member : members) {
        tokens += parent.instances().get(member).owned().size();
      }
      this.weight = tokens;
    }

    boolean validFor(long window) {
      return since <= window && window <= until;
    }

    Ring of(Ring parent) {
      if (!used) {
        used = true;
      }
      View current = view;
      if (current.parent == parent) {
        return current.subring;
      }
      Ring fresh = parent.subring(members, current.subring);
      view = new View(parent, fresh);
      return fresh;
    }
  }

  /** The shards of one topology. */
  private static final class Generation {
    private final ShuffleShard shuffle;
    private final long maxTokens;
    private final Map<Name, Shard> shards = new ConcurrentHashMap<>();
    private final ArrayDeque<Name> queue = new ArrayDeque<>(); // guarded by this, as are writes
    private long tokens;
    private volatile Ring lastSeen;

    Generation(Ring ring, long maxTokens) {
      this.shuffle = ShuffleShard.of(ring);
      this.maxTokens = maxTokens;
      this.lastSeen = ring;
    }

    synchronized void keep(Name name, Shard made) {
      Shard held = shards.get(name);
      if (held != null && held.since >= made.since) {
        return;
      }
      if (made.weight > maxTokens) {
        return;
      }
      if (held == null) {
        queue.add(name);
      } else {
        tokens -= held.weight;
      }
      shards.put(name, made);
      tokens += made.weight;
      evict(name);
    }

    private void evict(Name justKept) {
      int chances = queue.size(); // readers may go on using them all meanwhile
      while (tokens > maxTokens) {
        Name oldest = queue.remove();
        Shard shard = shards.get(oldest);
        if (shard == null) {
          continue;
        }
        if (oldest.equals(justKept) || (shard.used && chances-- > 0)) {
          shard.used = false;
          queue.add(oldest);
        } else {
          shards.remove(oldest);
          tokens -= shard.weight;
        }
      }
    }

    synchronized void forget(String identifier) {
      queue.removeIf(name -> {
        if (!name.identifier.equals(identifier)) {
          return false;
        }
        Shard shard = shards.remove(name);
        tokens -= shard == null ? 0 : shard.weight;
        return true;
      });
    }
  }
}
