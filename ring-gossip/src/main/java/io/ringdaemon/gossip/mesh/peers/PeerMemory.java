package io.ringdaemon.gossip.mesh.peers;

import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Remembers the addresses of peers over a restart, so that a node finds its cluster even if its
 * seeds are gone. Both methods may block; they are called off the loop, one at a time. Exceptions
 * are logged, and a failed save is repeated.
 */
public interface PeerMemory {
  /**
   * What is remembered.
   *
   * @param cluster see {@link ClusterMembership#record}
   * @param addresses {@code host:port} of peers; at most 256, sorted
   * @param names the node names of these peers, by address. Earlier versions saved none
   * @param seeds with which this node found these peers. Earlier versions saved none
   * @param former the names of the peers in the cluster that this node has left, by address
   */
  record Saved(
      Optional<String> cluster,
      List<String> addresses,
      Map<String, String> names,
      Optional<List<String>> seeds,
      Map<String, String> former,
      Identities identities) {
    public static final Saved NOTHING = new Saved(Optional.empty(), List.of(), Map.of());

    public Saved {
      addresses = List.copyOf(addresses);
      names = Map.copyOf(names);
      former = Map.copyOf(former);
    }

    /** Without seeds, former peers and identities. */
    public Saved(Optional<String> cluster, List<String> addresses, Map<String, String> names) {
      this(cluster, addresses, names, Optional.empty(), Map.of(), Identities.NONE);
    }

    public Saved withCluster(String label) {
      return new Saved(Optional.of(label), addresses, names, seeds, former, identities);
    }

    Saved withIdentities(Identities known) {
      return new Saved(cluster, addresses, names, seeds, former, known);
    }
  }

  /**
   * See {@link HostIdentities}. Earlier versions saved none.
   *
   * @param own 0 until this host has met a peer
   * @param peers by address
   */
  record Identities(long own, Map<String, Long> peers) {
    public static final Identities NONE = new Identities(0, Map.of());

    public Identities {
      peers = Map.copyOf(peers);
    }
  }

  /** Remembers nothing. */
  PeerMemory NONE =
      new PeerMemory() {
        @Override
        public Saved load() {
          return Saved.NOTHING;
        }

        @Override
        public void save(Saved saved) {}
      };

  /** What was saved last. */
  Saved load();

  /** Replaces what was saved. */
  void save(Saved saved);
}
