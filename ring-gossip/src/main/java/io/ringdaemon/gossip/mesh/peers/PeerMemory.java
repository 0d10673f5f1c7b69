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
      Map<String, String> former) {
    public static final Saved NOTHING = new Saved(Optional.empty(), List.of(), Map.of());

    public Saved {
      addresses = List.copyOf(addresses);
      names = Map.copyOf(names);
      former = Map.copyOf(former);
    }

    /** Without seeds and former peers. */
    public Saved(Optional<String> cluster, List<String> addresses, Map<String, String> names) {
      this(cluster, addresses, names, Optional.empty(), Map.of());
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
