package io.ringdaemon.web;

import io.ringdaemon.internal.Build;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * The state of this node.
 *
 * @param problems of the node itself, apart from its rings and features
 * @param secondDaemon a command that starts a second daemon; empty if this one has seeds or has met
 *     another node
 * @param notReady why this node isn't ready, one line each; empty if it is ready
 * @param incomplete why it doesn't have the cluster's state yet; completes "This daemon"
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
    List<Finding> problems,
    List<String> notReady,
    Optional<String> incomplete) {
  public String release() {
    return build.version();
  }
}
