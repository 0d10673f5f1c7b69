package io.ringdaemon.gossip.mesh.scalecube;

/**
 * When many members join at once, gossip misses some nodes, and scalecube compares tables only
 * every 10 s. So a node that has added several members within a second compares its table with a
 * peer in each of the next three seconds. It waits while {@link JoinBatches} arrive, because all
 * tables differ then. Pure.
 */
final class CatchUp {
  private static final int MANY = 4;
  private static final int SECONDS = 3;

  private int added; // in this second
  private int comparisonsLeft;
  private boolean hasBatch; // in this second

  void onAdded() {
    added++;
  }

  void onBatch() {
    hasBatch = true;
  }

  /** Whether this node will compare its table soon. */
  boolean isActive() {
    return added >= MANY || comparisonsLeft > 1;
  }

  /** Must be called every second. Returns whether to compare now. */
  boolean tick() {
    boolean waits = hasBatch;
    boolean busy = added >= MANY || waits;
    comparisonsLeft = busy ? SECONDS : Math.max(0, comparisonsLeft - 1);
    added = 0;
    hasBatch = false;
    return comparisonsLeft > 0 && !waits;
  }
}
