package io.ringdaemon.gossip.mesh.peers;

import io.ringdaemon.gossip.mesh.MeshProblem;
import io.ringdaemon.gossip.mesh.wire.Address;
import io.ringdaemon.gossip.mesh.wire.MeshMetrics;
import io.ringdaemon.gossip.mesh.wire.TaskRunner;
import io.ringdaemon.gossip.mesh.wire.Wire;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The protocol of a {@link PeerMesh}: talks to peers and detects failures. It reports what it
 * learns to the mesh's {@link PeerMesh.Events}. Confined to the loop, unless noted.
 */
public interface MeshEngine {
  /** What an engine shares with its mesh. */
  record Context(
      MeshConfig config,
      World world,
      MeshMetrics metrics,
      TaskRunner tasks,
      PeerTable peers,
      Problems problems,
      RoundTrips roundTrips,
      PeerMesh.Events events) {}

  /** Listens on an IP literal, and completes with the port. May block; not on the loop. */
  CompletionStage<Integer> bind(String host, int port);

  /** Starts to answer and to connect to peers, as the node at this address. */
  void introduce(Address advertised);

  /** Changes the cluster label. With {@code any}, nodes with other labels are accepted too. */
  void label(String label, boolean any);

  /** Starts to detect failures. {@code seeds} are addresses of nodes to contact first. */
  void start(List<String> seeds);

  /** Called every second while the mesh runs. */
  void check();

  /** Introduces this node to the node at an address, and requests the members that it knows. */
  void contact(String address, Wire.Delivery delivery);

  /**
   * Completes on the loop with whether the node at an address has this name, without introducing
   * this node. An empty name stands for a peer that an earlier version saved. An engine with
   * {@linkplain HostIdentities identities} also takes any other saved peer.
   */
  CompletionStage<Boolean> hasName(String address, String name, Duration timeout);

  /** Sends a message of the application. */
  void send(String address, byte[] message);

  /** See {@link PeerMesh#sendBulk}. An engine that keeps no connections open just sends it. */
  default CompletionStage<Boolean> sendBulk(String address, byte[] message) {
    send(address, message);
    return CompletableFuture.completedFuture(true);
  }

  /** Makes {@link #send} use a new connection, if this engine keeps connections open. */
  default void reconnect(String address) {}

  /** See {@link Mesh#testPath}. */
  default void testPath(String address) {}

  /** Completes with whether this process answers at the address in time. */
  CompletionStage<Boolean> probe(NodeLife peer, String address, Duration timeout);

  /** Tells all peers that this node leaves. Completes when that is sent, or can't be. */
  CompletionStage<Void> sendGoodbyes(Set<String> addresses);

  /** Closes all connections and stops to detect failures. */
  void stop();

  /** The problems that only this engine knows. Any thread. */
  default List<MeshProblem> problems() {
    return List.of();
  }

  /** See {@link PeerMesh#relayTo}. Any thread. */
  default Optional<String> relayTo(String address) {
    return Optional.empty();
  }

  /** See {@link PeerMesh#unreachable}. Any thread. */
  default Optional<String> unreachable() {
    return Optional.empty();
  }

  /** See {@link Mesh#oneWay}. */
  default Optional<String> oneWay() {
    return Optional.empty();
  }

  /** Whether peers have said that they can't call this node, whoever's fault that is. */
  default boolean missesCalls() {
    return unreachable().isPresent();
  }
}
