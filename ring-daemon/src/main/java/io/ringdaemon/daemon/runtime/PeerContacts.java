package io.ringdaemon.daemon.runtime;

import io.ringdaemon.gossip.mesh.Mesh;
import io.ringdaemon.gossip.mesh.Peer;
import io.ringdaemon.model.InstanceDesc.Origin;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.web.LastContact;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * When the mesh last heard of the nodes behind instances, as of one moment. Any thread: what is
 * looked up is worked out when first asked for; the race is harmless.
 */
final class PeerContacts implements LastContact {
  private final NodeLife self;
  private final Instant now;
  private final List<Peer> peers;
  private volatile @Nullable Map<NodeLife, Instant> contacts;

  PeerContacts(Mesh mesh, Instant now) {
    self = mesh.self().id();
    peers = mesh.peers();
    this.now = now;
  }

  @Override
  public Optional<Instant> withNode(Instance instance) {
    Origin origin = instance.desc().origin();
    return origin.known() ? Optional.ofNullable(contacts().get(origin.node())) : Optional.empty();
  }

  private Map<NodeLife, Instant> contacts() {
    Map<NodeLife, Instant> known = contacts;
    if (known == null) {
      known = new HashMap<>();
      for (Peer peer : peers) {
        known.put(peer.id(), peer.lastContact());
      }
      known.put(self, now);
      contacts = known;
    }
    return known;
  }
}
