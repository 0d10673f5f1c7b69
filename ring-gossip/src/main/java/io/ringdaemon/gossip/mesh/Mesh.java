package io.ringdaemon.gossip.mesh;

import io.ringdaemon.node.NodeLife;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Sends messages between nodes and detects which nodes are alive. Delivery isn't guaranteed.
 *
 * <p><b>Guarantees:</b> in a snapshot, at most one process per node name and per address is {@link
 * PeerState#reachable}. A peer that disappeared without leaving is contacted again for 24 hours. A
 * peer stays listed as DEAD or LEFT until it is forgotten, or replaced by newer ones (at most
 * 1,000).
 *
 * <p><b>Threading:</b> all methods may be called from any thread, and none blocks. The listener is
 * called on the loop. Its exceptions are counted and logged.
 */
public interface Mesh {
  /** The maximum number of nodes in a mesh. Further nodes are ignored. */
  int MAX_MEMBERS = 2_000;

  /**
   * A cluster is large for a node that reaches more peers than this (docs/dev/reference/gossip.md,
   * "Large clusters").
   */
  int MAX_SMALL_CLUSTER = 50;

  /** Receives messages and changes of peers. */
  interface Listener {
    /** A peer is new or its state changed; {@code peer} has the current state. */
    void peerChanged(Peer peer);

    /** A message arrived. The listener may keep and modify {@code message}. */
    void received(NodeLife from, byte[] message);

    /**
     * A message of another program arrived, if the mesh has such members. Messages sent to them
     * must have the form that they expect. {@code from} is {@link NodeLife#UNKNOWN} if the sender
     * isn't known.
     */
    default void receivedFromOthers(NodeLife from, byte[] message) {}

    /**
     * Everything that this node shares with other programs now, in their form. The supplier may be
     * called on any thread, because encoding large rings takes long.
     */
    default Supplier<byte[]> sharedState() {
      return () -> new byte[0];
    }

    /**
     * Another program sent everything that it shares; see {@link #receivedFromOthers}. {@code
     * first}: since the start, or after some minutes without contact. Then the cluster may have
     * removed what is missing there.
     */
    default void receivedState(NodeLife from, byte[] state, boolean first) {}
  }

  /** Whether a peer is another program that has joined the mesh, not a ring-daemon. */
  static boolean isOtherProgram(NodeLife peer) {
    return peer.life() == 0;
  }

  /** This node, as its peers see it. The address is final once {@link #start} has completed. */
  Peer self();

  /**
   * All other known nodes, including DEAD and LEFT ones, sorted by name and start time. Immutable.
   */
  List<Peer> peers();

  /** The number of peers that answer. */
  default int reachablePeers() {
    return (int) peers().stream().filter(peer -> peer.state().reachable()).count();
  }

  /** The names of the peers that this node saved before its start. On the loop. */
  default List<String> savedPeers() {
    return List.of();
  }

  /** The names of the running daemons that are refused as too old. On the loop. */
  default List<String> olderDaemons() {
    return List.of();
  }

  /** Whether this node has ever met a peer, before its start or since. On the loop. */
  default boolean hasHadPeers() {
    return false;
  }

  /**
   * Binds the port and starts to contact the seeds. Completes when the port is bound. Fails with
   * {@link MeshException} if it can't be bound.
   */
  CompletionStage<Void> start(Listener listener);

  /**
   * Sends a message to a peer. Dropped and counted if the peer is unreachable or reads too slowly.
   */
  void send(NodeLife to, byte[] message);

  /**
   * Sends a message so that those of {@link #send} don't wait behind it. Completes when it is no
   * longer under way: with false if its connection has failed. On the loop; {@code message} must
   * not change.
   */
  default CompletionStage<Boolean> sendBulk(NodeLife to, byte[] message) {
    send(to, message);
    return CompletableFuture.completedFuture(true);
  }

  /** Makes {@link #send} use a new connection to the peer, because the old one may be broken. */
  default void reconnect(NodeLife peer) {}

  /** A request to the peer has got no answer, so the path to it may be broken. On the loop. */
  default void testPath(NodeLife peer) {}

  /**
   * Asks a peer directly whether it is alive. Completes with true if it answered within {@code
   * timeout}, and with false if it refused, didn't answer, or is unknown.
   */
  CompletionStage<Boolean> probe(NodeLife peer, Duration timeout);

  /**
   * Contacts additional seeds ({@code host:port}, {@code dns+name:port}, {@code dnssrv+name}), and
   * remembers them. Completes within 4 s with a result for each seed. Never fails.
   */
  CompletionStage<Map<String, JoinResult>> join(List<String> seeds);

  /** Removes a DEAD or LEFT peer from the list. Has no effect on other peers. */
  void forget(NodeLife peer);

  /** Connection problems with peers. */
  List<MeshProblem> problems();

  /**
   * Why this node may not belong to the cluster that it is configured for; empty if it does. It
   * must not lead then. On the loop.
   */
  Optional<String> clusterTrouble();

  /** Why most peers can't reach this node, although it reaches them; empty if they can. */
  default Optional<String> unreachable() {
    return Optional.empty();
  }

  /** See {@link io.ringdaemon.node.Liveness#oneWay}. Any thread. */
  default Optional<String> oneWay() {
    return Optional.empty();
  }

  /** Informs all peers that this node leaves (at most 500 ms), then stops. Idempotent. */
  CompletionStage<Void> leave();

  /** Stops without informing peers. Releases the port and threads. Idempotent. */
  CompletionStage<Void> stop();
}
