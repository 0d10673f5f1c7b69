package io.ringdaemon.daemon.assembly;

import io.ringdaemon.gossip.mesh.JoinResult;
import io.ringdaemon.gossip.mesh.Mesh;
import io.ringdaemon.gossip.mesh.MeshProblem;
import io.ringdaemon.gossip.mesh.Peer;
import io.ringdaemon.gossip.mesh.PeerState;
import io.ringdaemon.node.NodeLife;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** A mesh with the peers that a test puts into it. Delivers nothing. */
final class FakeMesh implements Mesh {
  final List<Peer> peers = new ArrayList<>();

  void put(NodeLife node, PeerState state) {
    peers.removeIf(peer -> peer.id().equals(node));
    peers.add(peer(node, state));
  }

  private static Peer peer(NodeLife node, PeerState state) {
    return new Peer(node, node.name() + ":1", state, Instant.EPOCH, Instant.EPOCH, "", "", "");
  }

  @Override
  public Peer self() {
    return peer(new NodeLife("self", 1), PeerState.ALIVE);
  }

  @Override
  public List<Peer> peers() {
    return List.copyOf(peers);
  }

  @Override
  public CompletionStage<Void> start(Listener listener) {
    return CompletableFuture.completedFuture(null);
  }

  @Override
  public void send(NodeLife to, byte[] message) {}

  @Override
  public CompletionStage<Boolean> probe(NodeLife peer, Duration timeout) {
    return CompletableFuture.completedFuture(false);
  }

  @Override
  public CompletionStage<Map<String, JoinResult>> join(List<String> seeds) {
    return CompletableFuture.completedFuture(Map.of());
  }

  @Override
  public void forget(NodeLife peer) {
    peers.removeIf(known -> known.id().equals(peer));
  }

  @Override
  public List<MeshProblem> problems() {
    return List.of();
  }

  @Override
  public Optional<String> clusterTrouble() {
    return Optional.empty();
  }

  @Override
  public CompletionStage<Void> leave() {
    return CompletableFuture.completedFuture(null);
  }

  @Override
  public CompletionStage<Void> stop() {
    return CompletableFuture.completedFuture(null);
  }
}
