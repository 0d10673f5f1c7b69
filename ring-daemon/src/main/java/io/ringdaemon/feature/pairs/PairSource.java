package io.ringdaemon.feature.pairs;

import io.ringdaemon.hatracker.ClusterId;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.http.HttpProblem;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Who elects the replicas that are shown: this daemon, or Mimir. Any thread; nothing blocks. */
interface PairSource {
  /** Empty if nobody does. */
  Optional<HaStatus> status();

  /**
   * The problems of elections and delivery; empty if {@link #status} is. Can be cheaper than that.
   */
  default Optional<List<Finding>> problems() {
    return status().map(it -> PairsPage.problems(it.trouble(), it.undelivered(), it.now()));
  }

  /**
   * Asks the other daemons which samples they have seen. Completes soon, with whether {@link
   * #status} then knows that.
   */
  default CompletionStage<Boolean> refresh() {
    return CompletableFuture.completedFuture(true);
  }

  /**
   * Elects a replica, or forgets the cluster if it is empty. Completes with whether the cluster
   * exists.
   */
  default CompletionStage<Boolean> change(ClusterId cluster, String replica) {
    throw new HttpProblem(409, "Mimir elects these replicas; nothing was changed");
  }

  default CompletionStage<Void> stop() {
    return CompletableFuture.completedFuture(null);
  }
}
