package io.ringdaemon.gossip.mesh.peers;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Keeps two clusters apart when a host moves from one to the other. One contact would join them for
 * good, and the host's former peers keep calling it.
 *
 * <p>If a node starts with a seed that it didn't have when it saved its peers, it may have moved.
 * It then neither calls these peers nor accepts their calls, until a seed turns out to be one of
 * them or leads to one. Until it has met any node, the file stays as it is, so that a typing error
 * in the seeds loses nothing.
 *
 * <p>Pure. <b>Bounds:</b> the peers of one cluster, as saved.
 */
final class FormerPeers {
  private final List<String> seeds;
  private final Map<String, String> names = new HashMap<>(); // by address
  private Optional<PeerMemory.Saved> undecided = Optional.empty();

  FormerPeers(List<String> seeds) {
    this.seeds = seeds;
  }

  void load(PeerMemory.Saved saved) {
    names.putAll(saved.former());
    boolean newSeeds = saved.seeds().filter(old -> !old.containsAll(seeds)).isPresent();
    if (newSeeds && !saved.names().isEmpty()) {
      undecided = Optional.of(saved);
      seeds.forEach(this::onSeed);
    }
  }

  /** Whether the node at this address is a former peer. An empty name stands for any. */
  boolean contains(String address, String name) {
    String former = undecided.map(PeerMemory.Saved::names).orElse(names).get(address);
    return former != null && (name.isEmpty() || name.equals(former));
  }

  /** A seed has this address. */
  void onSeed(String address) {
    if (contains(address, "")) {
      stayed();
    }
  }

  /** Nothing suggests a move: the saved peers count as before. */
  void stayed() {
    undecided = Optional.empty();
  }

  /** Seeds or other peers have led to this node. */
  void onContact(String address, String name) {
    if (!contains(address, name)) {
      names.remove(address); // another node has it now
    } else if (undecided.isPresent()) {
      stayed();
    } else {
      names.clear();
    }
  }

  /** A node has become a peer. */
  void onMet() {
    undecided.ifPresent(saved -> {
      names.clear();
      names.putAll(saved.names());
    });
    undecided = Optional.empty();
  }

  /** Why this node doesn't know which cluster it belongs to; empty if it does. */
  Optional<String> trouble() {
    return undecided.map(any ->
        "its seeds have changed and none has answered, so it stays away from its former peers"
            + " (to forget them, remove the file peers from data_dir)");
  }

  PeerMemory.Saved toSave(PeerMemory.Saved current) {
    return undecided.orElseGet(() ->
        new PeerMemory.Saved(
            current.cluster(),
            current.addresses(),
            current.names(),
            Optional.of(seeds),
            names,
            current.identities()));
  }
}
