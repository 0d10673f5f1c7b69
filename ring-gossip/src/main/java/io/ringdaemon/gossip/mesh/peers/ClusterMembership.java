package io.ringdaemon.gossip.mesh.peers;

import java.util.Optional;

/**
 * Whether this node is known to belong to its cluster. A node that has seeds but has met no peer
 * since it started can't know: its seeds may be wrong, and the cluster may have a leader. Then it
 * belongs to the cluster only if a record on disk says so, and no seed refuses it. The record is
 * made when the first peer is met, and outlives all peers. So after a power failure, or when the
 * other node of two is gone, a node can lead alone. Pure.
 */
public final class ClusterMembership {
  private String label;
  private Optional<String> recorded = Optional.empty();
  private boolean met;

  /** {@code label}: the cluster's. */
  public ClusterMembership(String label) {
    this.label = label;
  }

  /** The label that an earlier process recorded, if there is one. */
  public void load(Optional<String> saved) {
    recorded = recorded.or(() -> saved);
  }

  /** A peer was met. */
  public void met() {
    met = true;
    recorded = Optional.of(label);
  }

  /** The cluster's label was changed while this node is running. */
  public void rename(String now) {
    if (recorded.equals(Optional.of(label))) {
      recorded = Optional.of(now);
    }
    label = now;
  }

  /** What is to be saved for the next start. */
  public Optional<String> record() {
    return recorded;
  }

  /** The trouble of a node that a seed has {@code refused}, unless it has met a peer. */
  Optional<String> refusal(boolean refused) {
    return refused && !met
        ? Optional.of("every seed that answers refuses this node")
        : Optional.empty();
  }

  /**
   * Why this node may not belong to its cluster; empty if it does, or if it has no seeds and so
   * begins a cluster of its own.
   *
   * @param refused whether a seed refused this node when it was last contacted
   */
  public Optional<String> trouble(boolean hasSeeds, boolean refused) {
    if (met || !hasSeeds) {
      return Optional.empty();
    }
    if (refused) {
      return refusal(true);
    }
    return recorded.equals(Optional.of(label))
        ? Optional.empty()
        : Optional.of("no node of cluster \"" + label + "\" has ever answered this node");
  }
}
