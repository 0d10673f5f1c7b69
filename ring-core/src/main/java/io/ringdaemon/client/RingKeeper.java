package io.ringdaemon.client;

import io.ringdaemon.model.InstanceState;
import io.ringdaemon.ring.Health;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Operation;
import io.ringdaemon.ring.Ring;
import java.time.Duration;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the last usable view of a ring while the daemon sends views that aren't usable, as it does
 * when daemons stop and start. docs/clients.md, "While daemons restart" states the rule.
 *
 * <p><b>Threading:</b> one thread. <b>Time:</b> passed in. <b>Bounds:</b> one view.
 */
final class RingKeeper {
  /** How long the daemon may send views that aren't usable. Time without a daemon doesn't count. */
  private static final long MAX_KEPT = Duration.ofSeconds(30).toNanos();

  /** A usable view, and when the daemon last confirmed it. */
  static final class Usable {
    final Ring ring;
    final long confirmed;

    /** Whether a lookup for a quorum had to use it. Any thread. */
    volatile boolean needed;

    private Usable(Ring ring, long confirmed) {
      this.ring = ring;
      this.confirmed = confirmed;
    }
  }

  private final Predicate<Ring> isUsable;
  private @Nullable Usable last; // null before the first, and once it is given up
  private boolean keeping; // a later view than the last usable one has arrived
  private long kept; // nanoseconds with a connection since that view
  private long heard;

  private RingKeeper(Predicate<Ring> isUsable) {
    this.isUsable = isUsable;
  }

  /** Keeps a view in which every key has an owner. */
  static RingKeeper forOwners() {
    return new RingKeeper(RingKeeper::hasOwners);
  }

  /** Keeps a view in which every key has a quorum. */
  static RingKeeper forQuorums() {
    return new RingKeeper(RingKeeper::hasQuorums);
  }

  /**
   * Takes the daemon's view after an event or a sign of life. Returns the older view that is kept,
   * if there is one.
   *
   * @param first whether it is the first view of a connection
   */
  Optional<Usable> update(Ring view, boolean first, long nanos) {
    if (isUsable.test(view)) {
      last = new Usable(view, nanos);
      keeping = false;
      kept = 0;
    } else if (last != null) {
      kept += keeping && !first ? nanos - heard : 0;
      // After a start, checks fail until their first result.
      keeping = keeping || first || !beganToFail(last.ring, view);
      if (!keeping || kept >= MAX_KEPT) {
        last = null;
      }
    }
    heard = nanos;
    return keeping ? Optional.ofNullable(last) : Optional.empty();
  }

  /** Whether an instance serves, so that every key has an owner. */
  static boolean hasOwners(Ring view) {
    return view.instances().stream().anyMatch(RingKeeper::serves);
  }

  private static boolean serves(Instance instance) {
    return instance.owned().size() > 0 && instance.serves(Operation.LIVE);
  }

  /** Counts instead of looking up all keys, so it can deny what lookups would still achieve. */
  private static boolean hasQuorums(Ring view) {
    Set<String> zones = new HashSet<>();
    int serving = 0;
    int missing = 0;
    for (Instance instance : view.instances()) {
      if (!serves(instance)) {
        missing += instance.owned().size() > 0 ? 1 : 0;
      } else if (!view.options().zoneAware()
          || instance.zone().isEmpty()
          || zones.add(instance.zone())) {
        serving++;
      }
    }
    int replicas = view.options().replicationFactor();
    return serving > replicas / 2 && missing <= (replicas - 1) / 2;
  }

  private static boolean beganToFail(Ring before, Ring view) {
    return view.instances().stream()
        .filter(one -> one.state() == InstanceState.ACTIVE)
        .filter(one -> one.health().reason().equals(Optional.of(Health.Reason.CHECK)))
        .anyMatch(one -> before.instance(one.id()).filter(RingKeeper::serves).isPresent());
  }
}
