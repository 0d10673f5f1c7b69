package io.ringdaemon.node;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Tells whether the nodes behind a ring's instances are alive. Users are notified of changes, see
 * {@link io.ringdaemon.ring.RingWatcher#refresh}. Confined to the loop.
 */
public interface Liveness {
  /** The states of a node. */
  enum State {
    /** The node was never seen. */
    UNKNOWN,
    ALIVE,
    SUSPECT,
    DEAD,
    LEFT
  }

  /** A state, and since when by this node's wall clock. */
  record Report(State state, Instant since) {
    public static final Report UNKNOWN = new Report(State.UNKNOWN, Instant.EPOCH);
  }

  /** The state of a node; {@link Report#UNKNOWN} if it was never seen. */
  Report of(NodeLife node);

  /** Whether this node has seen the latest known process of a node leave in order. */
  default boolean hasLeft(String node) {
    return false;
  }

  /**
   * Whether an instance is alive as long as its node is, so that heartbeats of ring-daemons don't
   * count.
   */
  default boolean replacesHeartbeats() {
    return false;
  }

  /**
   * For a ring in etcd or Consul: whether gossip beside the store has seen this node fail or leave.
   * That counts only while the store delivers no heartbeats.
   */
  default boolean isLostByGossip(NodeLife node) {
    return false;
  }

  /** What gossip knows of the latest process with this node name. */
  default Report ofLatestProcess(String node) {
    return Report.UNKNOWN;
  }

  /**
   * For a ring in etcd or Consul with {@code health_from_mesh}: what gossip beside the store knows.
   */
  default Optional<Liveness> healthMesh() {
    return Optional.empty();
  }

  /** Whether an unknown node may be alive, because no more nodes can be remembered. */
  default boolean full() {
    return false;
  }

  /**
   * Whether this node reaches most of the nodes that it has known lately. If not, instances that
   * seem dead may be alive.
   */
  default boolean reachesMost() {
    return true;
  }

  /** Why most other nodes can't reach this node; empty if they can. They take it for dead. */
  default Optional<String> unreachable() {
    return Optional.empty();
  }

  /**
   * Why this node is behind a one-way firewall; empty if it isn't. Its messages arrive, but those
   * of applications may not. This is no stable API.
   */
  default Optional<String> oneWay() {
    return Optional.empty();
  }

  /**
   * When something last arrived from another program, at or before {@code nanos}, which is now.
   * While nothing arrives, its instances may be alive.
   */
  default long heardOtherProgramsAt(long nanos) {
    return nanos;
  }

  /**
   * How many live nodes come before this one, by name. If several nodes could do the same work, the
   * first one does it.
   */
  default int nodesBefore() {
    return 0;
  }

  /** By how many seconds the clock of a node is ahead of this node's; empty if unknown. */
  default OptionalLong clockAhead(String node) {
    return OptionalLong.empty();
  }

  /** The same for the time that the node uses, which differs while its clock counts as wrong. */
  default OptionalLong timeAhead(String node) {
    return clockAhead(node);
  }

  /** How long ago a process announced its restart; empty if that isn't known. */
  default Optional<Duration> restartAge(NodeLife process) {
    return Optional.empty();
  }

  /**
   * The peers that this node had before its start, each as its latest known process. The life of a
   * peer that it hasn't heard of since is 0.
   */
  default List<NodeLife> savedPeers() {
    return List.of();
  }

  /** Whether this node has ever belonged to a cluster, even if all its peers have left since. */
  default boolean hasHadPeers() {
    return false;
  }

  /** The names of the running daemons that gossip refuses, because their release is too old. */
  default List<String> olderDaemons() {
    return List.of();
  }

  /** For stores without a mesh, where only heartbeats count. */
  static Liveness unknown() {
    return node -> Report.UNKNOWN;
  }
}
