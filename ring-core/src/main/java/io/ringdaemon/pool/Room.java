package io.ringdaemon.pool;

import io.ringdaemon.pool.Pool.Items;
import io.ringdaemon.proto.PoolResult;
import io.ringdaemon.proto.PoolResult.Decision;
import io.ringdaemon.proto.PoolWorker;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.ToIntFunction;

/**
 * What the other entries of a table leave of the {@link PoolLimits} for one pool or election. Pure.
 *
 * <p>A full table must not keep work from stopping or from going on. So an edit that adds nothing
 * always fits, lists and workers are counted apart, and the first workers of a pool always fit.
 *
 * @param table includes the entry {@code name}, unless that is new
 */
record Room(PoolTable table, String name) {
  /** A leader and two that can follow it. */
  private static final int FIRST_WORKERS = 3;

  private List<Pool> others() {
    return table.pools().stream().filter(pool -> !pool.name().equals(name)).toList();
  }

  private static int sum(List<Pool> pools, ToIntFunction<Pool> size) {
    return pools.stream().mapToInt(size).sum();
  }

  private static int bytes(Collection<PoolWorker> workers) {
    return workers.stream().mapToInt(PoolLimits::workerBytes).sum();
  }

  private static Optional<PoolResult> full(String why) {
    return Optional.of(PoolDraft.result(Decision.FULL, why));
  }

  /** Whether a pool with these items and workers can be a small one. */
  boolean fitsSmall(Items items, Collection<PoolWorker> workers) {
    Pool before = table.pool(name);
    int bytes = PoolLimits.poolBytes(items, false, workers);
    int list = bytes - bytes(workers);
    return bytes <= Math.max(PoolLimits.MAX_POOL_BYTES, before.bytes())
        && (list <= listBytes(before)
            || list + sum(others(false), Room::listBytes) <= PoolLimits.MAX_TABLE_BYTES);
  }

  private List<Pool> others(boolean large) {
    return others().stream().filter(pool -> pool.isLarge() == large).toList();
  }

  private static int listBytes(Pool pool) {
    return pool.bytes() - bytes(pool.workers());
  }

  /** Why a pool that has the items {@code now} can't be a large one with {@code next}. */
  Optional<PoolResult> forLargeList(Items now, Items next) {
    List<Pool> others = others(true);
    if (bytes(next) > bytes(now)
        && bytes(next) + sum(others, pool -> bytes(pool.known())) > PoolLimits.MAX_LISTS_BYTES) {
      return full(
          "The names and data of all pools together would exceed 13 MiB. Remove a pool, or shorten a list.");
    }
    int entries = PoolLimits.poolBytes(next, true, List.of()) + sum(others, Room::listBytes);
    boolean isNew = table.pool(name).isRemoved();
    if ((!isNew && next.size() <= now.size()) || entries <= PoolLimits.MAX_LARGE_TABLE_BYTES) {
      return Optional.empty();
    }
    int items = next.size() + sum(others, pool -> pool.known().size());
    int heads = (others.size() + 1) * PoolLimits.poolBytes(Items.NONE, true, List.of());
    return full(
        heads > entries / 2
            ? "There are too many pools for this list: each of the %d others takes the room of about 280 items. Remove a pool, or join several into one."
                .formatted(others().size())
            : "The %d large pools would have too many items: %d. The limit is about 60,000, less 280 for each pool. Remove a pool, or shorten a list."
                .formatted(others.size() + 1, items));
  }

  private static int bytes(Items items) {
    return items.listed().bytes() + items.unlisted().bytes();
  }

  /**
   * Why a pool can't take another worker.
   *
   * @param bytes the size of the entry with that worker
   */
  Optional<PoolResult> forWorker(Collection<PoolWorker> workers, int bytes, boolean large) {
    if (!large && bytes > PoolLimits.MAX_POOL_BYTES) {
      return full(
          "The pool %s would exceed 64 KiB. Use shorter IDs for its workers.".formatted(name));
    }
    return workers.size() < FIRST_WORKERS
            || bytes(workers) + sum(others(), pool -> bytes(pool.workers()))
                < PoolLimits.MAX_WORKERS_BYTES
        ? Optional.empty()
        : full(
            "The %d workers of all pools together have reached the limit of 1 MiB. Use fewer workers, and give each more items."
                .formatted(workers.size() + sum(others(), pool -> pool.workers().size())));
  }

  /** The same for an election. A candidate beyond the first ones isn't needed yet, and waits. */
  Optional<PoolResult> forCandidate(Collection<PoolWorker> candidates, int bytes) {
    if (table.pool(name).isRemoved() && others().size() >= PoolLimits.MAX_ELECTIONS) {
      return full(
          "The cluster has no room for another election: the limit is %d. Use fewer names. An election is removed 10 minutes after its last candidate."
              .formatted(PoolLimits.MAX_ELECTIONS));
    }
    String why;
    if (candidates.size() >= PoolLimits.MAX_WORKERS || bytes > PoolLimits.MAX_POOL_BYTES) {
      why = "The election %s is full, with %d candidates.".formatted(name, candidates.size());
    } else if (candidates.size() >= FIRST_WORKERS
        && bytes + sum(others(), Pool::bytes) > PoolLimits.MAX_ELECTIONS_BYTES) {
      why = "The candidates of all elections together have reached the limit of 1 MiB.";
    } else {
      return Optional.empty();
    }
    return Optional.of(
        PoolDraft.result(Decision.WAIT, why + " This one joins when another leaves."));
  }
}
