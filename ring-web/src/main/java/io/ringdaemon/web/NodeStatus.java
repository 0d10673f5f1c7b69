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
 * @param notReady why this node isn't ready; empty if it is ready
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
    List<NotReady> notReady,
    Optional<String> incomplete) {
  /**
   * One reason why the node isn't ready.
   *
   * @param isListed whether it is also one of the node's problems
   */
  public record NotReady(String text, boolean isListed) {}

  public String release() {
    return build.version();
  }
}
