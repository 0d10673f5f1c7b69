package io.ringdaemon.gossip.sim;

import io.ringdaemon.gossip.mesh.Peer;
import io.ringdaemon.gossip.mesh.PeerState;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * What must hold between running nodes that no cut has ever separated. Each check looks at one
 * node, and is meant for {@link Simulation#afterEachEvent}.
 */
final class NeverApart {
  private final Simulation sim;
  private final RealMesh mesh;

  /** For each node, the numbers of the cuts in which it was cut off. */
  private final Map<String, Set<Integer>> cuts = new HashMap<>();

  private final Map<String, List<Peer>> checkedPeers = new HashMap<>();
  private final Map<Long, Set<String>> leadersByEpoch = new HashMap<>();
  private int lastCut;

  NeverApart(Simulation sim, RealMesh mesh) {
    this.sim = sim;
    this.mesh = mesh;
  }

  /** These nodes are being separated from all others. */
  void onCut(Collection<String> names) {
    lastCut++;
    names.forEach(name -> cuts.computeIfAbsent(name, any -> new HashSet<>()).add(lastCut));
  }

  private boolean together(String a, String b) {
    return cuts.getOrDefault(a, Set.of()).equals(cuts.getOrDefault(b, Set.of()));
  }

  void suspectsNone(SimNode node) {
    listsOnlyAs(node, Set.of(PeerState.ALIVE));
  }

  /** Weaker than {@link #suspectsNone}; use only one of the two. */
  void declaresNoneDead(SimNode node) {
    listsOnlyAs(node, Set.of(PeerState.ALIVE, PeerState.SUSPECT));
  }

  @SuppressWarnings("ReferenceEquality") // another list whenever a peer changed
  private void listsOnlyAs(SimNode node, Set<PeerState> allowed) {
    List<Peer> peers = mesh.of(node.name()).peers();
    if (checkedPeers.put(node.name(), peers) == peers) {
      return;
    }
    for (Peer peer : peers) {
      if (peer.state() != PeerState.ALIVE && !allowed.contains(peer.state())) {
        SimNode other = sim.node(peer.id().name());
        if (other.staying()
            && other.life() == peer.id().life()
            && together(node.name(), other.name())) {
          throw new AssertionError(
              "%s lists %s as %s, but they were never apart".formatted(node, other, peer.state()));
        }
      }
    }
  }

  void sharesNoEpoch(SimNode node) {
    if (node.leads()) {
      long epoch = node.leadership().leaderAt(node.loop().nanoTime()).orElseThrow().epoch();
      Set<String> leaders = leadersByEpoch.computeIfAbsent(epoch, any -> new HashSet<>());
      if (leaders.add(node.name())
          && leaders.stream().filter(other -> together(node.name(), other)).count() > 1) {
        throw new AssertionError(
            "%s have led with epoch %d, but were never apart".formatted(leaders, epoch));
      }
    }
  }

  void leavesTheLeadTo(String leader, SimNode node) {
    if (node.leads() && !node.name().equals(leader) && together(node.name(), leader)) {
      throw new AssertionError(
          "%s took the lead from %s, but they were never apart".formatted(node, leader));
    }
  }
}
