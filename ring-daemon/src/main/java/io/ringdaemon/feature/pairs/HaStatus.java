package io.ringdaemon.feature.pairs;

import io.ringdaemon.hatracker.HaTracker.ClusterStatus;
import io.ringdaemon.kv.StoreTrouble;
import io.ringdaemon.web.Finding;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * The Prometheus pairs at one moment.
 *
 * @param clusters in the order of their names
 * @param failoverTimeout how long an elected replica must be silent before another is elected
 * @param trouble why elections may be out of date
 * @param undelivered why no samples reach the receiver
 * @param elsewhere whether another program elects replicas, so that they can't be changed here
 */
public record HaStatus(
    List<ClusterStatus> clusters,
    Duration failoverTimeout,
    Optional<StoreTrouble> trouble,
    Optional<Finding> undelivered,
    boolean elsewhere,
    Instant now) {
  /**
   * Whether no samples arrive from the elected replica, nor from any that could replace it. Always
   * false if another program elects replicas, because it reports the arrival of samples too rarely.
   */
  public boolean isSilent(ClusterStatus cluster) {
    return !elsewhere && cluster.lastSeen().compareTo(failoverTimeout) > 0;
  }
}
