package io.ringdaemon.feature.targets;

import io.ringdaemon.internal.ProtocolLevel;
import io.ringdaemon.kv.Hashes;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Operation;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.TreeMap;

/**
 * Finds the servers whose daemons have other targets in one list than this daemon. Nobody scrapes a
 * target that its owner's list lacks. Each daemon announces a digest of its list in its instance
 * (docs/dev/formats.md).
 *
 * <p>Hosts read a change at different times. So a difference counts only once it has lasted for
 * {@link #PATIENCE}, and one of the two lists hasn't changed in that time.
 *
 * <p><b>Threading:</b> any thread. <b>Bounds:</b> one entry for each instance.
 */
final class ListDifferences {
  /** Twice the time between two readings of a URL. */
  private static final Duration PATIENCE = Duration.ofMinutes(1);

  /** The digest of a daemon that doesn't have the list, or hasn't read it yet. */
  private static final long NO_LIST = 0;

  /** {@code count} of its targets; empty if its daemon doesn't have the list. */
  record Server(String id, OptionalInt count) {}

  /** A server's digest, and since when it has had it while the two lists differed. */
  private record Difference(long digest, long digestSince, long since, boolean isLasting) {}

  private final long component;
  private final String selfId;
  private List<Target> targets = List.of();
  private long digest = NO_LIST;
  private long digestSince;
  private Map<String, Difference> differences = Map.of();

  ListDifferences(String list, String selfId) {
    this.component =
        InstanceDesc.TARGET_DIGEST << 32 | Integer.toUnsignedLong(Hashes.scattered(list));
    this.selfId = selfId;
  }

  long component() {
    return component;
  }

  synchronized long announcement() {
    return digest;
  }

  /** To be called once the sources have been read. */
  @SuppressWarnings("ReferenceEquality") // targets are the same object until they change
  synchronized void update(Shares shares, long now) {
    if (digest == NO_LIST || shares.targets() != targets) {
      targets = shares.targets();
      long next = digestOf(targets);
      digestSince = next == digest ? digestSince : now;
      digest = next;
    }
    Map<String, Difference> found = new TreeMap<>();
    if (shares.ring().instance(selfId).filter(it -> hasShare(it, shares)).isPresent()) {
      for (Instance other : shares.ring().instances()) {
        long heard = other.desc().versions().getOrDefault(component, NO_LIST);
        if (heard != digest && !other.id().equals(selfId) && isComparable(other, shares)) {
          found.put(other.id(), difference(other.id(), heard, now));
        }
      }
    }
    differences = found;
  }

  private static boolean hasShare(Instance instance, Shares shares) {
    return instance.serves(Operation.LIVE) && !shares.skipped().contains(instance.id());
  }

  private static boolean isComparable(Instance instance, Shares shares) {
    return hasShare(instance, shares)
        && ProtocolLevel.RELEASE_0_13.isSupportedBy(instance.desc().protocol());
  }

  private Difference difference(String id, long heard, long now) {
    Difference known = differences.getOrDefault(id, new Difference(heard, now, now, false));
    long heardSince = known.digest == heard ? known.digestSince : now;
    long unchanged = Math.max(now - heardSince, now - digestSince);
    boolean hasLasted = Math.min(now - known.since, unchanged) >= PATIENCE.toNanos();
    return new Difference(heard, heardSince, known.since, known.isLasting || hasLasted);
  }

  /**
   * The order of the targets doesn't count. Nor do their labels, which can rightly differ between
   * hosts, as {@code __meta_filepath} does.
   */
  private static long digestOf(List<Target> targets) {
    int sum = 0;
    for (Target target : targets) {
      long address = Hashes.fnv64(target.address().getBytes(StandardCharsets.UTF_8));
      sum += (int) Hashes.mixed(address + target.point());
    }
    return (targets.size() + 1L) << 32 | Integer.toUnsignedLong(sum);
  }

  /** The servers whose lists have differed for long, in the order of their IDs. */
  synchronized List<Server> lasting() {
    return differences.entrySet().stream()
        .filter(it -> it.getValue().isLasting)
        .map(it -> new Server(it.getKey(), countOf(it.getValue().digest)))
        .toList();
  }

  private static OptionalInt countOf(long digest) {
    return digest == NO_LIST ? OptionalInt.empty() : OptionalInt.of((int) (digest >>> 32) - 1);
  }
}
