package io.ringdaemon.daemon.assembly;

import io.ringdaemon.daemon.config.Defaults;
import io.ringdaemon.daemon.node.NodeContext;
import io.ringdaemon.daemon.runtime.PartitionRuntime;
import io.ringdaemon.daemon.runtime.RingRuntime;
import io.ringdaemon.daemon.runtime.RingStore;
import io.ringdaemon.kv.Key;
import io.ringdaemon.member.RingMember;
import io.ringdaemon.partition.OwnerDesc;
import io.ringdaemon.partition.PartitionRingCodec;
import io.ringdaemon.partition.PartitionRingDesc;
import io.ringdaemon.web.Pairing;
import java.lang.System.Logger.Level;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/**
 * Shows a discovered partition ring, and finds the ring of its owners, which it doesn't store. That
 * is the first of these:
 *
 * <ol>
 *   <li>The one that {@code discovered_rings} names.
 *   <li>The one whose key fits, such as {@code ring} for {@code ingester-partitions}.
 *   <li>The one that was chosen before. Otherwise, when an owner leaves, another ring of its host
 *       would make it look healthy.
 *   <li>The one with the most owners.
 * </ol>
 *
 * <p><b>Threading:</b> confined to the loop.
 */
final class DiscoveredPartitions {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon");

  private final NodeContext node;
  private final Daemon daemon;
  private final RingStore place;
  private final Supplier<RingMember> emptyRing;
  private Optional<RingMember> chosen = Optional.empty();

  /** {@code emptyRing} stands in while the ring of the owners is unknown. */
  DiscoveredPartitions(
      NodeContext node, Daemon daemon, RingStore place, Supplier<RingMember> emptyRing) {
    this.node = node;
    this.daemon = daemon;
    this.place = place;
    this.emptyRing = emptyRing;
  }

  void update() {
    PartitionRingDesc value =
        place.store().get(new Key<>(place.key(), PartitionRingCodec.INSTANCE));
    if (isUnread(place)
        || daemon.rings().values().stream()
            .map(RingRuntime::store)
            .anyMatch(ring -> ring.store().equals(place.store()) && isUnread(ring))) {
      return;
    }
    List<RingMember> rings = daemon.rings().values().stream().map(RingRuntime::member).toList();
    String given = node.config().assumed(place.ring()).ring();
    Optional<RingMember> named =
        rings.stream()
            .filter(ring ->
                given.isEmpty()
                    ? fits(place.key(), ring.config().key())
                    : ring.ring().name().equals(given))
            .findFirst();
    List<RingMember> candidates =
        named.isEmpty() && given.isEmpty() ? withOwners(value, rings) : List.of();
    chosen = named.or(() -> chosen).or(() -> candidates.stream().findFirst());

    RingMember instances = chosen.orElseGet(emptyRing);
    List<RingMember> others = candidates.stream().filter(ring -> !ring.equals(instances)).toList();
    Pairing pairing = others.isEmpty() ? Pairing.FOUND : Pairing.GUESSED;
    PartitionRuntime runtime = runtimeWith(instances);
    runtime.setPairing(chosen.isEmpty() ? Pairing.UNKNOWN : pairing, others);
    daemon.add(place.ring(), runtime);
  }

  private static boolean isUnread(RingStore ring) {
    return ring.trouble().filter(trouble -> trouble.lastContact().isEmpty()).isPresent();
  }

  /** Tempo has {@code livestore-partitions} beside {@code live-store}, so dashes don't count. */
  static boolean fits(String partitionsKey, String ringKey) {
    String owners = partitionsKey.replaceFirst("-partitions(-key)?$", "");
    return ringKey.equals(owners.replaceFirst("ingester$", "ring"))
        || ringKey.replace("-", "").equals(owners.replace("-", ""));
  }

  /** The one with the most owners comes first. */
  private static List<RingMember> withOwners(PartitionRingDesc value, List<RingMember> rings) {
    List<String> owners = value.owners().stream().map(OwnerDesc::instance).distinct().toList();
    ToLongFunction<RingMember> count =
        ring -> owners.stream().filter(ring.ring()::hasInstance).count();
    return rings.stream()
        .filter(ring -> count.applyAsLong(ring) > 0)
        .sorted(Comparator.comparingLong(count).reversed())
        .toList();
  }

  private PartitionRuntime runtimeWith(RingMember instances) {
    PartitionRuntime before = daemon.partitionRings().get(place.ring());
    if (before != null) {
      if (before.member().instances().equals(instances)) {
        return before;
      }
      before.member().stop();
    }
    LOG.log(
        Level.INFO,
        "A partition ring was found. partition_ring={0} key={1} ring={2}",
        place.ring(),
        place.key(),
        chosen.isEmpty() ? "unknown" : instances.ring().name());
    return new PartitionRuntime(
        node, place, Defaults.observedPartitionRing(node.config(), place.key()), instances);
  }
}
