package io.ringdaemon.feature.pairs;

import io.ringdaemon.hatracker.HaTracker.ClusterStatus;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.api.Json;
import io.ringdaemon.web.http.Response;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Prometheus pairs as JSON. */
final class HaApi {
  private record Cluster(
      String tenant,
      String cluster,
      String replica,
      String electedAt,
      long changeCount,
      String lastSeenAt,
      @Nullable String standby,
      @Nullable String standbyLastSeenAt,
      long duplicateCount) {
    static Cluster of(ClusterStatus cluster, HaStatus status) {
      boolean standby = !cluster.standby().isEmpty();
      return new Cluster(
          cluster.id().tenant(),
          cluster.id().cluster(),
          cluster.replica(),
          Json.time(cluster.electedAt()),
          cluster.changes(),
          Json.time(status.now().minus(cluster.lastSeen())),
          Json.orNull(cluster.standby()),
          standby ? Json.time(status.now().minus(cluster.standbySeen())) : null,
          cluster.duplicates());
    }
  }

  private record Clusters(
      List<Cluster> clusters, @Nullable String alert, @Nullable String deliveryAlert) {}

  private HaApi() {}

  static Response clusters(HaStatus status) {
    return Json.withList(
        new Clusters(
            List.of(),
            status.trouble().map(trouble -> trouble.sentence(status.now())).orElse(null),
            status.undelivered().map(Finding::what).orElse(null)),
        status.clusters(),
        one -> Cluster.of(one, status));
  }
}
