package io.ringdaemon.lifecycle;

import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.node.NodeLife;
import java.time.Duration;
import java.util.Map;

/**
 * The settings of a {@link Lifecycler}.
 *
 * @param instanceId its key in the ring
 * @param addr address of its application, {@code host:port}
 * @param node that keeps its entry
 * @param observePeriod how long its tokens must be free of conflicts before it is ACTIVE
 * @param heartbeatPeriod how often its entry is written even if nothing changed. Zero if the mesh
 *     detects which nodes are alive; then the entry is only written again if another node has
 *     changed it
 * @param aloneAfter how long to wait for another node before it registers alone
 * @param unregisterOnShutdown whether leaving removes it from the ring
 * @param versions shown in its entry, by an id that the application chooses
 */
public record LifecyclerConfig(
    String instanceId,
    String addr,
    String zone,
    NodeLife node,
    int numTokens,
    Duration observePeriod,
    Duration heartbeatPeriod,
    Duration aloneAfter,
    boolean unregisterOnShutdown,
    Map<Long, Long> versions) {
  public LifecyclerConfig {
    versions = Map.copyOf(versions);
    if (instanceId.isEmpty()) {
      throw new IllegalArgumentException("instance_id must not be empty");
    }
    if (numTokens < 1 || numTokens > InstanceDesc.MAX_TOKENS) {
      throw new IllegalArgumentException(
          "num_tokens must be 1 to " + InstanceDesc.MAX_TOKENS + ", not " + numTokens);
    }
    if (heartbeatPeriod.isNegative()) {
      throw new IllegalArgumentException(
          "heartbeat_period must not be negative, is " + heartbeatPeriod);
    }
    if (observePeriod.isNegative()) {
      throw new IllegalArgumentException(
          "tokens_observe_period must not be negative, is " + observePeriod);
    }
  }

  /** Without versions. */
  public LifecyclerConfig(
      String instanceId,
      String addr,
      String zone,
      NodeLife node,
      int numTokens,
      Duration observePeriod,
      Duration heartbeatPeriod,
      Duration aloneAfter,
      boolean unregisterOnShutdown) {
    this(
        instanceId,
        addr,
        zone,
        node,
        numTokens,
        observePeriod,
        heartbeatPeriod,
        aloneAfter,
        unregisterOnShutdown,
        Map.of());
  }

  public LifecyclerConfig withVersions(Map<Long, Long> versions) {
    return new LifecyclerConfig(
        instanceId,
        addr,
        zone,
        node,
        numTokens,
        observePeriod,
        heartbeatPeriod,
        aloneAfter,
        unregisterOnShutdown,
        versions);
  }
}
