package io.ringdaemon.gossip.store;

import io.ringdaemon.gossip.mesh.Mesh;
import io.ringdaemon.gossip.mesh.Peer;
import io.ringdaemon.gossip.store.GossipConfig.ZoneRouting;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.time.World;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Chooses the peers that this node gossips with. Without zones: random peers. With zones: peers in
 * its own zone and, if this node is a bridge, also the bridges of other zones. Bridges are the
 * {@link #BRIDGES} reachable nodes with the lowest names in each zone, and nodes configured as
 * bridges. Each node computes this itself, so no zone is without a bridge. Peers without a zone
 * belong to every zone.
 *
 * <p>Confined to the loop.
 */
final class Routing {
  /** So many peers can all call each other at once. */
  static final int FEW = 8;

  private static final int BRIDGES = 2;

  /** The limit of retransmissions lets a change go to at least this many peers. */
  private static final int MIN_RECEIVERS = 3;

  /**
   * In a large cluster this number of comparisons in a row go to the same peer, because each
   * further peer costs two connections.
   */
  private static final int COMPARISONS_WITH_ONE = 4;

  private final World world;
  private final Mesh mesh;
  private final int fanout;
  private final ZoneRouting options;
  private List<NodeLife> reachable = List.of();
  private List<NodeLife> zonePeers = List.of();
  private List<NodeLife> remoteBridges = List.of();
  private Map<NodeLife, String> zones = Map.of();
  private boolean outdated = true;
  private Optional<NodeLife> comparedWith = Optional.empty();
  private long comparisons;

  Routing(World world, Mesh mesh, int fanout, ZoneRouting options) {
    this.world = world;
    this.mesh = mesh;
    this.fanout = fanout;
    this.options = options;
  }

  /** Peers or their zones may have changed. */
  void changed() {
    outdated = true;
  }

  private void refresh() {
    if (!outdated) {
      return;
    }
    outdated = false;
    List<Peer> peers = new ArrayList<>(mesh.peers());
    peers.removeIf(peer -> !peer.state().reachable());
    List<NodeLife> ids = new ArrayList<>(peers.size());
    peers.forEach(peer -> ids.add(peer.id()));
    reachable = ids;
    zonePeers = reachable;
    remoteBridges = List.of();
    if (options.enabled() && !options.zone().isEmpty()) {
      zones = new TreeMap<>();
      peers.forEach(peer -> zones.put(peer.id(), peer.zone()));
      zonePeers = reachable.stream().filter(peer -> !inOtherZone(peer)).toList();
      Map<String, List<NodeLife>> bridges = bridges();
      boolean bridge =
          options.bridge()
              || bridges.getOrDefault(options.zone(), List.of()).contains(mesh.self().id());
      bridges.remove(options.zone());
      remoteBridges =
          bridge ? bridges.values().stream().flatMap(Collection::stream).toList() : List.of();
    }
  }

  private Map<String, List<NodeLife>> bridges() {
    Map<String, List<NodeLife>> byZone = new TreeMap<>();
    zones.forEach((peer, zone) -> {
      if (!zone.isEmpty()) {
        byZone.computeIfAbsent(zone, key -> new ArrayList<>()).add(peer);
      }
    });
    byZone.computeIfAbsent(options.zone(), key -> new ArrayList<>()).add(mesh.self().id());
    byZone.replaceAll((zone, peers) -> peers.stream().sorted().limit(BRIDGES).toList());
    return byZone;
  }

  /** Whether a peer is in another zone. False if its zone is unknown. */
  boolean inOtherZone(NodeLife peer) {
    if (!options.enabled()) {
      return false;
    }
    refresh();
    String zone = zones.getOrDefault(peer, "");
    return !zone.isEmpty() && !zone.equals(options.zone());
  }

  List<NodeLife> reachable() {
    refresh();
    return reachable;
  }

  /** Whether this node gossips with the peer. */
  boolean gossipsWith(NodeLife peer) {
    return !inOtherZone(peer) || remoteBridges.contains(peer);
  }

  /** The number of peers that this node gossips with. */
  int peerCount() {
    refresh();
    return zonePeers.size() + remoteBridges.size();
  }

  /** Whether the cluster is so small that one gossip round of any node reaches all others. */
  boolean oneRoundReachesAll() {
    return !options.enabled() && reachable().size() <= Math.min(fanout, MIN_RECEIVERS);
  }

  /** Random peers for a gossip round. On a bridge, the first one is in another zone. */
  List<NodeLife> receivers() {
    refresh();
    List<NodeLife> chosen = new ArrayList<>();
    if (!remoteBridges.isEmpty()
        && (fanout > 1 || zonePeers.isEmpty() || world.chance().nextBoolean())) {
      chosen.addAll(randomPeers(remoteBridges, 1));
    }
    chosen.addAll(randomPeers(zonePeers, fanout - chosen.size()));

    return chosen;
  }

  /** A random peer that this node gossips with. On a bridge, every other one is in another zone. */
  Optional<NodeLife> randomPeer() {
    refresh();
    boolean inOtherZone =
        zonePeers.isEmpty() || (!remoteBridges.isEmpty() && world.chance().nextBoolean());

    return randomPeers(ringDaemons(inOtherZone ? remoteBridges : zonePeers), 1).stream()
        .findFirst();
  }

  /** The peer for the next of the comparisons that follow a change. */
  Optional<NodeLife> peerToCompareWith() {
    boolean stays =
        comparisons++ % COMPARISONS_WITH_ONE != 0
            && reachable().size() > Mesh.MAX_SMALL_CLUSTER
            && comparedWith.filter(reachable::contains).isPresent();
    comparedWith = stays ? comparedWith : randomPeer();
    return comparedWith;
  }

  /** A random peer in any zone. */
  Optional<NodeLife> randomReachablePeer() {
    return randomPeers(ringDaemons(reachable()), 1).stream().findFirst();
  }

  /**
   * A peer to ask for the first values. Nodes that start together wait for the oldest ({@link
   * FirstContact}), so among many a random one would seldom answer.
   */
  Optional<NodeLife> peerForFirstValues() {
    List<NodeLife> daemons = ringDaemons(reachable());
    return randomPeers(daemons, daemons.size() > FEW ? FEW : 1).stream()
        .min(Comparator.comparingLong(NodeLife::life));
  }

  /** Other programs receive changes, but can't compare values with this node. */
  private static List<NodeLife> ringDaemons(List<NodeLife> peers) {
    return peers.stream().filter(peer -> !Mesh.isOtherProgram(peer)).toList();
  }

  private List<NodeLife> randomPeers(List<NodeLife> peers, int most) {
    List<NodeLife> shuffled = new ArrayList<>(peers);
    int count = Math.min(most, shuffled.size());
    for (int i = 0; i < count; i++) {
      int index = i + world.chance().nextInt(shuffled.size() - i);
      NodeLife swap = shuffled.get(i);
      shuffled.set(i, shuffled.get(index));
      shuffled.set(index, swap);
    }
    return shuffled.subList(0, count);
  }
}
