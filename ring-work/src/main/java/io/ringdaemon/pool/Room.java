package io.ringdaemon.pool;

import io.ringdaemon.proto.PoolRecord;
import io.ringdaemon.proto.PoolResult;
import io.ringdaemon.proto.PoolResult.Decision;
import io.ringdaemon.proto.PoolWorker;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.stream.DoubleStream;

/**
 * What the other entries of a table leave of the {@link PoolLimits} for the next version of one
 * pool or election, and whether its list then needs pieces. Pure.
 *
 * <p>A full table must not keep work from stopping or from going on. So an edit that adds nothing
 * always fits, lists and workers are counted apart, and the first workers of a pool always fit.
 */
final class Room {
  /** A leader and two that can follow it. */
  private static final int FIRST_WORKERS = 3;

  private final PoolTable table;
  private final String name;
  private boolean large; // once a pool is, it stays so until it is removed

  /** {@code table} includes the entry {@code name}, unless that is new. */
  Room(PoolTable table, String name, boolean large) {
    this.table = table;
    this.name = name;
    this.large = large;
  }

  /** How much of their nearest limit all pools or all elections take together. */
  static double fullness(PoolKind kind, List<Pool> all) {
    if (kind == PoolKind.ELECTION) {
      List<Pool> used = all.stream().filter(pool -> !pool.isRemnant()).toList();
      return Math.max(
          (double) used.size() / PoolLimits.MAX_ELECTIONS,
          (double) sum(used, Pool::bytes) / PoolLimits.MAX_ELECTIONS_BYTES);
    }
    // Small pools have no limit of their own here, because further ones become large.
    List<Pool> large = all.stream().filter(Pool::isLarge).toList();
    return DoubleStream.of(
            (double) sum(large, pool -> pool.known().bytes()) / PoolLimits.MAX_LISTS_BYTES,
            (double) sum(large, Room::listBytes) / PoolLimits.MAX_LARGE_TABLE_BYTES,
            (double) sum(all, pool -> bytes(pool.workers())) / PoolLimits.MAX_WORKERS_BYTES)
        .max()
        .orElseThrow();
  }

  /** The names of the remnants beyond their limit: those whose last term began first. */
  static List<String> excessRemnants(List<Pool> all) {
    return all.stream()
        .filter(Pool::isRemnant)
        .sorted(Comparator.comparingLong(Pool::lastEpoch).reversed())
        .skip(PoolLimits.MAX_REMNANTS)
        .map(Pool::name)
        .toList();
  }

  /** The version that the next one replaces. */
  Pool before() {
    return table.pool(name);
  }

  List<Pool> others() {
    return table.pools().stream().filter(pool -> !pool.name().equals(name)).toList();
  }

  /** Whether the next version must be stored as a large pool. */
  boolean isLarge() {
    return large;
  }

  /** Takes room for the items {@code next} in place of {@code now}, or says why there is none. */
  Optional<PoolResult> takeForList(Items now, Items next, Collection<PoolWorker> workers) {
    if (!large && EntrySize.fitsInline(next.listed()) && fitsSmall(next, workers)) {
      return Optional.empty();
    }
    Optional<PoolResult> refusal = forLargeList(now, next);
    large |= refusal.isEmpty();
    return refusal;
  }

  /** Adds the items to a record, or the IDs of their pieces. */
  PoolRecord.Builder addItems(PoolRecord.Builder head, Items items) {
    if (large) {
      return head.setCount(items.size())
          .addAllPieces(items.listed().pieceIds())
          .addAllUnlistedPieces(items.unlisted().pieceIds());
    }
    List<String> all = items.all();
    int counted = EntrySize.counted(all);
    return head.setCount(counted).addAllNames(all.subList(counted, all.size()));
  }

  private static int sum(List<Pool> pools, ToIntFunction<Pool> size) {
    return pools.stream().mapToInt(size).sum();
  }

  private static int bytes(Collection<PoolWorker> workers) {
    return workers.stream().mapToInt(EntrySize::ofWorker).sum();
  }

  private static Optional<PoolResult> full(String why) {
    return Optional.of(Decisions.of(Decision.FULL, why));
  }

  /** Whether a pool with these items and workers can be a small one. */
  private boolean fitsSmall(Items items, Collection<PoolWorker> workers) {
    Pool before = before();
    int bytes = EntrySize.of(items, false, workers);
    int list = bytes - bytes(workers);
    return bytes <= Math.max(PoolLimits.MAX_POOL_BYTES, before.bytes())
        && (list <= listBytes(before)
            || list + sum(others(pool -> !pool.isLarge()), Room::listBytes)
                <= PoolLimits.MAX_TABLE_BYTES);
  }

  private List<Pool> others(Predicate<Pool> kind) {
    return others().stream().filter(kind).toList();
  }

  private static int listBytes(Pool pool) {
    return pool.bytes() - bytes(pool.workers());
  }

  /** Why a pool that has the items {@code now} can't be a large one with {@code next}. */
  private Optional<PoolResult> forLargeList(Items now, Items next) {
    List<Pool> others = others(Pool::isLarge);
    if (next.bytes() > now.bytes()
        && next.bytes() + sum(others, pool -> pool.known().bytes()) > PoolLimits.MAX_LISTS_BYTES) {
      return full(
          "The names and data of all pools together would exceed 13 MiB. Remove a pool, or shorten a list.");
    }
    int entries = EntrySize.of(next, true, List.of()) + sum(others, Room::listBytes);
    boolean isNew = before().isRemoved();
    if ((!isNew && next.size() <= now.size()) || entries <= PoolLimits.MAX_LARGE_TABLE_BYTES) {
      return Optional.empty();
    }
    int items = next.size() + sum(others, pool -> pool.known().size());
    int heads = (others.size() + 1) * EntrySize.of(Items.NONE, true, List.of());
    return full(
        heads > entries / 2
            ? "There are too many pools for this list: each of the %d others takes the room of about 280 items. Remove a pool, or join several into one."
                .formatted(others().size())
            : "The %d large pools would have too many items: %d. The limit is about 60,000, less 280 for each pool. Remove a pool, or shorten a list."
                .formatted(others.size() + 1, items));
  }

  /** Why a pool with these items and workers can't take another worker. */
  Optional<PoolResult> forWorker(Items items, Collection<PoolWorker> workers, PoolWorker asking) {
    if (workers.size() >= PoolLimits.MAX_WORKERS) {
      return full(
          "The pool %s has %d workers, which is the limit. Give each worker more items."
              .formatted(name, workers.size()));
    }
    if (!large && bytesWith(items, workers, asking) > PoolLimits.MAX_POOL_BYTES) {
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
  Optional<PoolResult> forCandidate(
      Items items, Collection<PoolWorker> candidates, PoolWorker asking) {
    int bytes = bytesWith(items, candidates, asking);
    List<Pool> used = others(pool -> !pool.isRemnant());
    if ((before().isRemoved() || before().isRemnant()) && used.size() >= PoolLimits.MAX_ELECTIONS) {
      return full(
          "The cluster has no room for another election: the limit is %d. Use fewer names. An election is removed 10 minutes after its last candidate."
              .formatted(PoolLimits.MAX_ELECTIONS));
    }
    String why;
    if (candidates.size() >= PoolLimits.MAX_WORKERS || bytes > PoolLimits.MAX_POOL_BYTES) {
      why = "The election %s is full, with %d candidates.".formatted(name, candidates.size());
    } else if (candidates.size() >= FIRST_WORKERS
        && bytes + sum(used, Pool::bytes) > PoolLimits.MAX_ELECTIONS_BYTES) {
      why = "The candidates of all elections together have reached the limit of 1 MiB.";
    } else {
      return Optional.empty();
    }
    return Optional.of(Decisions.of(Decision.WAIT, why + " This one joins when another leaves."));
  }

  private int bytesWith(Items items, Collection<PoolWorker> workers, PoolWorker asking) {
    return EntrySize.of(items, large, workers) + EntrySize.ofWorker(asking);
  }
}
