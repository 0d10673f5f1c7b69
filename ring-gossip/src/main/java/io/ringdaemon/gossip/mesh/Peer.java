package io.ringdaemon.gossip.mesh;

import io.ringdaemon.node.NodeLife;
import java.time.Instant;
import java.util.List;

/**
 * A peer as this node sees it.
 *
 * @param address advertised gossip address, {@code host:port}
 * @param since wall time of the last change of {@code state}, by this node's clock
 * @param lastContact wall time of the last message from it, by this node's clock
 * @param zone may be empty
 * @param httpAddress address of its HTTP server; may be empty
 * @param release version of ring-daemon that it runs; may be empty
 */
public record Peer(
    NodeLife id,
    String address,
    PeerState state,
    Instant since,
    Instant lastContact,
    String zone,
    String httpAddress,
    String release) {

  /** Where {@code id} is, or would be, among peers that are sorted as in {@link Mesh#peers}. */
  public static int indexOf(List<Peer> sorted, NodeLife id) {
    int from = 0;
    int to = sorted.size();
    while (from < to) {
      int middle = (from + to) >>> 1;
      if (sorted.get(middle).id().compareTo(id) < 0) {
        from = middle + 1;
      } else {
        to = middle;
      }
    }
    return from;
  }
}
