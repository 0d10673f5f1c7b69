package io.ringdaemon.gossip.store;

import io.ringdaemon.gossip.mesh.Mesh;
import java.util.random.RandomGenerator;

/**
 * Whether to exchange state with a peer that is new or has returned. In a small cluster every node
 * does. In a large one each does so with a probability of 8 in N, so about eight call a newcomer,
 * and it calls about as many. A node that has no ring yet keeps asking random peers anyway. Pure.
 */
final class NewPeerSample {
  private static final int EXCHANGES = 8;

  private NewPeerSample() {}

  static boolean includes(int reachablePeers, RandomGenerator chance) {
    return reachablePeers <= Mesh.MAX_SMALL_CLUSTER || chance.nextInt(reachablePeers) < EXCHANGES;
  }
}
