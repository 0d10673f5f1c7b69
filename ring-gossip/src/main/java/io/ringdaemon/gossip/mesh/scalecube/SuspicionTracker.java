package io.ringdaemon.gossip.mesh.scalecube;

import io.ringdaemon.gossip.mesh.Mesh;
import io.ringdaemon.gossip.mesh.PeerState;
import io.ringdaemon.gossip.mesh.peers.PeerTable;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Suspects a peer sooner than the engine does: if it closed our connection and refuses the next
 * one, it is SUSPECT on this node until it sends something. Other nodes aren't informed, so a crash
 * causes no burst of gossip. Only the engine decides that a peer is DEAD. Confined to the loop.
 * <b>Bounds:</b> 2,000 suspects.
 */
public final class SuspicionTracker {
  private final PeerTable peers;
  private final Predicate<String> suspectedByEngine;
  private final Set<String> suspects = new LinkedHashSet<>();

  /** {@code suspectedByEngine}: whether the engine suspects the member with this id. */
  public SuspicionTracker(PeerTable peers, Predicate<String> suspectedByEngine) {
    this.peers = peers;
    this.suspectedByEngine = suspectedByEngine;
  }

  /** The member can't be reached. */
  public void suspect(String memberId) {
    if (suspects.size() < Mesh.MAX_MEMBERS) {
      suspects.add(memberId);
      peers.updateState(memberId, PeerState.SUSPECT);
    }
  }

  /** The member sent something. */
  public void contact(String memberId) {
    if (suspects.remove(memberId) && !suspectedByEngine.test(memberId)) {
      peers.updateState(memberId, PeerState.ALIVE);
    }
  }

  /** The member was removed. */
  public void gone(String memberId) {
    suspects.remove(memberId);
  }
}
