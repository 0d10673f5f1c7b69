package io.ringdaemon.hatracker;

import java.util.Comparator;

/**
 * The elected replica of a cluster, as Cortex and Mimir describe it. Times are Unix milliseconds.
 *
 * @param receivedAt when samples of the replica last arrived, as of the last write
 * @param deletedAt when the cluster was removed; 0 if it exists
 * @param electedChanges how many elections chose another replica than before
 */
public record ReplicaDesc(
    String replica, long receivedAt, long deletedAt, long electedAt, long electedChanges) {

  /** Breaks ties between entries with the same timestamp. */
  static final Comparator<ReplicaDesc> ORDER =
      Comparator.comparingLong(ReplicaDesc::deletedAt)
          .thenComparingLong(ReplicaDesc::electedAt)
          .thenComparingLong(ReplicaDesc::electedChanges)
          .thenComparing(Comparator.comparing(ReplicaDesc::replica).reversed())
          .thenComparingLong(ReplicaDesc::receivedAt);
}
