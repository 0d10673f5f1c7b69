package io.ringdaemon.web;

import java.time.Instant;
import java.util.List;

/**
 * The state of this node.
 *
 * @param alerts problems that need attention, each with its effect and what to do
 * @param secondDaemon a command that starts a second daemon; empty if this one has seeds or has met
 *     another node
 * @param notReady why this node isn't ready, one line each; empty if it is ready
 */
public record NodeStatus(
    String name,
    Instant started,
    Build build,
    String httpAddress,
    String gossipAddress,
    String clusterLabel,
    Instant now,
    String secondDaemon,
    List<String> alerts,
    List<String> notReady) {
  public String release() {
    return build.version();
  }

  /** Why this node isn't ready, without reasons that are also alerts. */
  public List<String> notReadyBesideAlerts() {
    return notReady.stream().filter(reason -> !alerts.contains(reason)).toList();
  }
}
