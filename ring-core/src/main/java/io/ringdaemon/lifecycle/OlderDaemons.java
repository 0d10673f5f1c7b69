package io.ringdaemon.lifecycle;

import io.ringdaemon.internal.ProtocolLevel;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.model.RingDesc;
import io.ringdaemon.node.Liveness;
import io.ringdaemon.ring.Ring;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The running daemons of a ring that are older than the last release. This daemon can't work with
 * them. Gossip refuses them, but a store or a daemon of the last release can still connect the two,
 * so the ring's entries count too.
 *
 * <p>A daemon stays out of such a ring, unless the upgrade has arrived there before. Otherwise a
 * single forgotten host would keep every daemon that restarts out of a working cluster. Pure.
 *
 * @param hosts their names, sorted; not empty
 * @param upgraded whether this release has arrived in the ring: one of its daemons is running
 *     there, or an earlier process of this release wrote this daemon's entry
 */
public record OlderDaemons(List<String> hosts, boolean upgraded) {
  private static final int MAX_NAMED = 5;

  /**
   * Finds them among the entries of {@code ring} and the peers that gossip refuses.
   *
   * @param view says which entries are down. One that it doesn't have yet counts as running
   * @param selfId this daemon's instance id
   */
  public static Optional<OlderDaemons> find(
      RingDesc ring, Ring view, Liveness liveness, String selfId) {
    Stream<String> registered =
        ring.instances().stream()
            .filter(entry -> ProtocolLevel.isTooOld(entry.protocol()))
            .filter(entry -> !entry.id().equals(selfId) && isRunning(entry, view))
            .map(entry -> entry.origin().known() ? entry.origin().node().name() : entry.id());
    List<String> hosts =
        Stream.concat(registered, liveness.olderDaemons().stream()).distinct().sorted().toList();
    if (hosts.isEmpty()) {
      return Optional.empty();
    }
    boolean upgraded =
        ring.instances().stream()
            .filter(entry -> ProtocolLevel.latest().isSupportedBy(entry.protocol()))
            .anyMatch(entry -> entry.id().equals(selfId) || isRunning(entry, view));
    return Optional.of(new OlderDaemons(hosts, upgraded));
  }

  /** A daemon that has stopped in order leaves its entry LEAVING, or with an announced restart. */
  private static boolean isRunning(InstanceDesc entry, Ring view) {
    return entry.state() != InstanceState.LEAVING
        && entry.origin().restart().isEmpty()
        && view.instance(entry.id()).filter(it -> it.health().down()).isEmpty();
  }

  /** Such as "a release before 0.12.0 is running on host-1, host-2". */
  public String describe() {
    int unnamed = hosts.size() - MAX_NAMED;
    return "a release before %s is running on %s%s"
        .formatted(
            ProtocolLevel.OLDEST_RELEASE,
            String.join(", ", hosts.subList(0, Math.min(hosts.size(), MAX_NAMED))),
            unnamed > 0 ? " and " + unnamed + " more" : "");
  }

  /** Which hosts run an older daemon, and what to do about it. */
  public String advice() {
    return describe() + ". Stop the daemon there, and start it with this release.";
  }

  /** Why a daemon stays out of the ring, and what to do; empty if it needn't. */
  public Optional<String> reasonToStayOut() {
    return upgraded
        ? Optional.empty()
        : Optional.of(advice() + " This daemon joins by itself as soon as no older one is running");
  }
}
