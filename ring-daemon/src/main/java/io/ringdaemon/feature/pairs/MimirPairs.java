package io.ringdaemon.feature.pairs;

import io.ringdaemon.gossip.replica.Replica.KeyValue;
import io.ringdaemon.hatracker.ClusterId;
import io.ringdaemon.hatracker.ElectedReplica;
import io.ringdaemon.hatracker.ElectedReplicas;
import io.ringdaemon.hatracker.HaTracker.ClusterStatus;
import io.ringdaemon.hatracker.MimirElectionsCodec;
import io.ringdaemon.hatracker.ReplicaDesc;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/** The Prometheus pairs of Mimir, as it gossips them. */
final class MimirPairs {
  /** Mimir's default. Each tenant can have another one, but gossip doesn't tell. */
  private static final Duration FAILOVER_TIMEOUT = Duration.ofSeconds(30);

  private MimirPairs() {}

  /** Empty if there are none. */
  static Optional<HaStatus> status(Collection<KeyValue<?>> gossiped, Instant now) {
    List<ClusterStatus> clusters =
        gossiped.stream()
            .filter(found -> found.key().equals(MimirElectionsCodec.INSTANCE.key()))
            .flatMap(found -> ((ElectedReplicas) found.value()).entries().stream())
            .filter(entry -> !entry.isTombstone())
            .map(entry -> cluster(entry, now))
            .toList();
    return clusters.isEmpty()
        ? Optional.empty()
        : Optional.of(
            new HaStatus(
                clusters, FAILOVER_TIMEOUT, Optional.empty(), Optional.empty(), true, now));
  }

  /** Which samples were dropped is known only to Mimir. */
  private static ClusterStatus cluster(ElectedReplica entry, Instant now) {
    ReplicaDesc desc = entry.desc();
    return new ClusterStatus(
        ClusterId.parse(entry.id()),
        desc.replica(),
        Instant.ofEpochMilli(desc.electedAt()),
        desc.electedChanges(),
        Duration.between(Instant.ofEpochMilli(desc.receivedAt()), now),
        false,
        "",
        Duration.ZERO,
        0,
        Duration.ZERO);
  }
}
