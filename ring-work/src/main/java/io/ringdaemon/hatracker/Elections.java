package io.ringdaemon.hatracker;

import io.ringdaemon.kv.StoreTrouble;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Elects replicas and tells {@link HaTracker} of all elections.
 *
 * <p><b>Threading:</b> confined to the loop, unless a method says otherwise.
 */
public interface Elections {
  /** Receives the clusters whose elected replica has changed. */
  @FunctionalInterface
  interface Listener {
    void changed(List<HaTracker.Change> changes);
  }

  /**
   * Tells the tracker when other nodes last saw the elected replicas, if it doesn't learn that by
   * itself. Completes with whether all of them have answered. Elects nobody.
   */
  default CompletionStage<Boolean> refresh() {
    return CompletableFuture.completedFuture(true);
  }

  /**
   * Decides about a cluster for which {@link HaTracker#check} is undecided. Completes when this
   * node knows the outcome, or gives up; then check again.
   */
  CompletionStage<Void> settle(String tenant, String cluster, String replica, Arrival arrival);

  /** Elects a replica because an operator wants it. Completes with whether the cluster exists. */
  CompletionStage<Boolean> elect(ClusterId cluster, String replica);

  /** Removes a cluster. It returns with its next samples. Completes with whether it existed. */
  CompletionStage<Boolean> forget(ClusterId cluster);

  /**
   * Why elections can't be stored or may be out of date; empty if no problem is known. Any thread.
   */
  Optional<StoreTrouble> trouble();

  /** Stops following elections. */
  void stop();
}
