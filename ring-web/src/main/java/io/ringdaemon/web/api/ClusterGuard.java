package io.ringdaemon.web.api;

import io.ringdaemon.web.DaemonState;
import io.ringdaemon.web.http.HttpProblem;
import io.ringdaemon.web.http.Request;
import io.ringdaemon.web.http.Router;
import java.util.Optional;

/**
 * Refuses what would let an application act on the view of a daemon that hasn't found its cluster.
 * Clients then keep their last ring, and try again. Pages and plain reads still answer, because
 * operators need them to find the cause.
 *
 * <p>Lookups and streams are checked by {@link RingPoll#view}. Leases and locks need no check: only
 * a leader grants them, and such a daemon doesn't lead.
 */
final class ClusterGuard {
  private final DaemonState state;

  ClusterGuard(DaemonState state) {
    this.state = state;
  }

  /** Must be called after all routes are added. */
  void protect(Router router) {
    String ring = "/api/v1/rings/{name}";
    String partitions = "/api/v1/partition-rings/{name}";
    router.checkFirst(ring + "/registrations/", this::checkRing);
    router.checkFirst(ring + "/targets/", this::checkRing);
    router.checkFirst(partitions + "/partition", this::checkPartitions); // also /partitions/
    router.checkFirst(partitions + "/shuffle-shard", this::checkPartitions);
    router.checkFirst("/api/v1/jobs/{job}/begin", request -> checkAllRings());
    router.checkFirst("/api/v1/pools/", request -> refuse(state.clusterTrouble()));
    router.checkFirst("/api/v1/elections/", request -> refuse(state.clusterTrouble()));
  }

  /** Throws a 503 with the cause, if the cluster of this ring isn't found. */
  void check(String ring) {
    refuse(state.clusterTrouble(ring));
  }

  private void checkRing(Request request) {
    check(request.pathParam("name"));
  }

  private void checkPartitions(Request request) {
    state.partitionRing(request.pathParam("name")).ifPresent(it -> check(it.instances().name()));
  }

  /** A job may be in any ring, and one in etcd or Consul works without gossip. */
  private void checkAllRings() {
    refuse(
        state
            .clusterTrouble()
            .filter(any ->
                state.snapshot().rings().stream()
                    .allMatch(ring -> state.clusterTrouble(ring.name()).isPresent())));
  }

  private static void refuse(Optional<String> trouble) {
    if (trouble.isPresent()) {
      throw new HttpProblem(
              503,
              "This daemon hasn't found its cluster: %s. See \"ring-daemon status\"."
                  .formatted(trouble.get()))
          .ofType("starting")
          .withHeader("Retry-After", "1");
    }
  }
}
