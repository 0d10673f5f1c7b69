package io.ringdaemon.web;

import io.ringdaemon.ring.Ring;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** Reads the state of a daemon. Any thread; nothing blocks. */
public interface DaemonState {
  Snapshot snapshot();

  /** One ring of the snapshot. Cheaper than a whole snapshot. */
  Optional<RingStatus> ring(String name);

  /** The same, but an election of applications without a ring counts as an empty ring. */
  default Optional<RingStatus> ringOrElection(String name) {
    return ring(name);
  }

  /** The names for which {@link #ringOrElection} finds something. */
  default List<String> ringsAndElections() {
    return snapshot().rings().stream().map(RingStatus::name).toList();
  }

  /** One partition ring of the snapshot. Cheaper than a whole snapshot. */
  Optional<PartitionRingStatus> partitionRing(String name);

  /** Only the view of a ring, for frequent lookups. */
  Optional<Ring> view(String name);

  /**
   * Whether the view of a ring is still incomplete, because this daemon has just started or has
   * {@link #clusterTrouble(String)}.
   */
  boolean loading(String name);

  /** Why this node hasn't found the cluster that it gossips with; empty if it has. */
  Optional<String> clusterTrouble();

  /** The same for one ring, which may not depend on gossip. */
  default Optional<String> clusterTrouble(String ring) {
    return clusterTrouble();
  }

  /**
   * Waits for a change of a ring. Completes with the ring's status when its index is no longer
   * {@code index}, or after {@code wait}. All callers that wait for the same change get the same
   * object. Fails for an unknown ring. A caller that stops waiting must cancel the stage's future,
   * so that waiting requests don't accumulate.
   */
  CompletionStage<RingStatus> changed(String ring, long index, Duration wait);

  /** The rings in gossip that have this instance, and that this node doesn't show. */
  default List<OtherRing> otherRings(String instance) {
    return List.of();
  }

  /** {@code hosts}: some running daemons that have the ring with this key. */
  record OtherRing(String key, List<String> hosts) {}

  /** Why this node doesn't work although it answers HTTP requests; empty if it works. */
  Optional<String> notLive();

  Configuration configuration();

  /**
   * The configuration as YAML, secrets hidden.
   *
   * @param difference the settings that differ from the defaults
   */
  record Configuration(String whole, String difference, String defaults) {}
}
