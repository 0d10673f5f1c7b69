package io.ringdaemon.daemon.assembly;

import io.ringdaemon.gossip.mesh.Mesh;
import io.ringdaemon.gossip.mesh.Peer;
import io.ringdaemon.gossip.mesh.PeerState;
import io.ringdaemon.member.RingMember;
import io.ringdaemon.model.InstanceDesc.Origin;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.time.Loop;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Takes peers out of the mesh that the rings have forgotten: a dead peer stays listed until its
 * last instance is forgotten; the entry of an earlier run is removed once the new run owns its
 * instances.
 *
 * <p><b>Threading:</b> confined to the loop.
 */
final class ForgottenPeers {
  /** Many changes of a moment are looked at together: that costs a look at all instances. */
  private static final Duration PAUSE = Duration.ofSeconds(1);

  private final Loop loop;
  private final Mesh mesh;
  private final Collection<RingMember> rings;
  private Set<NodeLife> nodesInRings = Set.of();
  private boolean planned;

  ForgottenPeers(Loop loop, Mesh mesh, Collection<RingMember> rings) {
    this.loop = loop;
    this.mesh = mesh;
    this.rings = rings;
  }

  /** To be called when a ring has changed. */
  void forgetSoon() {
    if (!planned) {
      planned = true;
      loop.after(PAUSE, this::forget);
    }
  }

  private void forget() {
    planned = false;
    Set<NodeLife> now =
        rings.stream()
            .flatMap(ring -> ring.ring().instances().stream())
            .map(instance -> instance.desc().origin())
            .filter(Origin::known)
            .map(Origin::node)
            .collect(Collectors.toSet());
    gone(mesh.peers(), now).forEach(mesh::forget);
    nodesInRings = now;
  }

  private List<NodeLife> gone(List<Peer> peers, Set<NodeLife> inRings) {
    Map<String, Long> latest =
        peers.stream()
            .filter(peer -> peer.state().reachable())
            .collect(
                Collectors.toMap(peer -> peer.id().name(), peer -> peer.id().life(), Math::max));
    return peers.stream()
        .filter(peer -> !peer.state().reachable() && !inRings.contains(peer.id()))
        .filter(peer ->
            latest.getOrDefault(peer.id().name(), 0L) > peer.id().life()
                || (peer.state() == PeerState.DEAD && nodesInRings.contains(peer.id())))
        .map(Peer::id)
        .toList();
  }
}
