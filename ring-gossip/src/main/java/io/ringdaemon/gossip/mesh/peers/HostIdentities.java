package io.ringdaemon.gossip.mesh.peers;

import io.ringdaemon.collect.BoundedMap;
import io.ringdaemon.gossip.mesh.Mesh;
import io.ringdaemon.proto.Hello;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * Tells a former peer from another cluster's host that has its name and address now. One contact
 * with that host would join the two clusters.
 *
 * <p>Each host has a random number, its <i>identity</i>. A caller says which identity it last knew
 * at the address that it calls, and a host with another one closes the connection, unless the
 * caller was its peer. The caller expects none if an operator has chosen the address: as a seed,
 * with {@code join}, or by sharing a store.
 *
 * <p>A host that has lost its disk has a new identity. If it has seeds, it calls them, and they
 * learn it. Otherwise it {@linkplain #accepts accepts} any caller until it has met a peer.
 *
 * <p>Confined to the loop. <b>Bounds:</b> twice {@link Mesh#MAX_MEMBERS} addresses.
 */
final class HostIdentities {
  /** Of a host whose identity isn't known, or that runs a release without identities. */
  static final long UNKNOWN = 0;

  /** Longer than it takes to connect. */
  private static final long INVITATION = Duration.ofSeconds(2).toNanos();

  private final World world;
  private final Map<String, Long> byAddress = BoundedMap.lru(2 * Mesh.MAX_MEMBERS);
  private final Map<String, Long> invitedAt = BoundedMap.lru(Mesh.MAX_MEMBERS); // by address
  private Set<Long> savedPeers = Set.of();
  private long own = UNKNOWN;
  private boolean keepsOwn; // only once it has met a peer, so that an image of a new host has none

  HostIdentities(World world) {
    this.world = world;
  }

  void load(PeerMemory.Identities saved) {
    keepsOwn = saved.own() != UNKNOWN;
    own = keepsOwn ? saved.own() : world.chance().nextLong() | 1;
    byAddress.putAll(saved.peers());
    savedPeers = Set.copyOf(saved.peers().values());
  }

  /** Whether that host was a peer before this start. All may have got other addresses since. */
  boolean isSavedPeer(long identity) {
    return savedPeers.contains(identity);
  }

  long own() {
    return own;
  }

  /**
   * The host at this address has introduced itself, or a peer has introduced it. Returns whether
   * that is news.
   */
  boolean onIntroduced(String address, long identity) {
    return !Long.valueOf(identity).equals(byAddress.put(address, identity));
  }

  /** This host has met a peer. */
  void onMet() {
    keepsOwn = true;
  }

  /** An operator has chosen this address, so the next call is for whoever answers there. */
  void invite(String address) {
    invitedAt.put(address, world.nanoTime());
  }

  /** The host that a call to this address is for; {@link #UNKNOWN} stands for any. */
  long expectedAt(String address) {
    Long invited = invitedAt.get(address);
    return invited != null && world.nanoTime() - invited < INVITATION
        ? UNKNOWN
        : byAddress.getOrDefault(address, UNKNOWN);
  }

  /**
   * Whether this host takes a call.
   *
   * @param hasNoCluster it has neither seeds, nor a store, nor has it ever had peers
   */
  boolean accepts(Hello caller, boolean hasNoCluster) {
    long expected = caller.getExpected();
    return expected == UNKNOWN
        || expected == own
        || isSavedPeer(caller.getIdentity())
        || hasNoCluster;
  }

  /** With the identities of the peers at these addresses. */
  PeerMemory.Identities toSave(Collection<String> addresses) {
    Map<String, Long> peers = new HashMap<>();
    addresses.forEach(address -> peers.put(address, byAddress.getOrDefault(address, UNKNOWN)));
    peers.values().removeIf(identity -> identity == UNKNOWN);
    return new PeerMemory.Identities(keepsOwn ? own : UNKNOWN, peers);
  }
}
