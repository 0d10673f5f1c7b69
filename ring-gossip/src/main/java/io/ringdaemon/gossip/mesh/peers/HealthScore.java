package io.ringdaemon.gossip.mesh.peers;

/**
 * How much this node doubts itself, from 0 to 7. It grows when expected answers are missing or
 * others suspect this node. The higher it is, the longer this node waits before it suspects others
 * (Lifeguard, Dadgar et al. 2018). Confined to the loop, except {@link #value}.
 */
public final class HealthScore {
  private static final int MAX = 7;
  private volatile int value;

  public void add(int change) {
    value = Math.clamp(value + change, 0, MAX);
  }

  public int value() {
    return value;
  }
}
