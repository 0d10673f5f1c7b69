package io.ringdaemon.gossip.mesh.peers;

import io.ringdaemon.node.NodeLife;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides which of two processes with the same node name counts. A restarted node replaces its old
 * process, even at another address. But if the old process still answers, two nodes have the same
 * name, and the earlier one counts, so that a wrongly configured node can't replace a running one.
 * The earlier one is asked directly; it counts until it has been silent for 400 ms. Confined to the
 * loop.
 */
final class NameConflicts {
  /** Completes with whether this process answers at the address in time. */
  interface Probe {
    CompletionStage<Boolean> ask(NodeLife peer, String address, Duration timeout);
  }

  private static final Duration TIMEOUT = Duration.ofMillis(400);
  private static final Logger LOG = LoggerFactory.getLogger(NameConflicts.class);

  private final PeerTable peers;
  private final Probe probe;

  NameConflicts(PeerTable peers, Probe probe) {
    this.peers = peers;
    this.probe = probe;
  }

  /** There was contact with {@code member}. Must be called before the peer table learns of it. */
  void onContact(Member member) {
    NodeLife id = member.peer();
    Optional<Member> earlier = peers.earliest(id.name(), member.address());
    if (earlier.isEmpty()) {
      return;
    }
    Member other = earlier.get();
    if (id.life() < other.peer().life()) {
      peers.prefer(id.name(), member.id(), true); // it is the earlier one, and just spoke
      return;
    }
    peers.prefer(id.name(), other.id(), false);
    probe
        .ask(other.peer(), other.address(), TIMEOUT)
        .thenAccept(answered -> {
          if (answered) {
            peers.prefer(id.name(), other.id(), true);
          } else {
            LOG.info(
                "A peer has another address. peer={} address={} before={}",
                id,
                member.address(),
                other.address());
            peers.prefer(id.name(), member.id(), false);
          }
        });
  }
}
