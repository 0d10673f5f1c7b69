package io.ringdaemon.daemon.assembly;

import io.ringdaemon.client.internal.SocketOwners;
import io.ringdaemon.daemon.local.PeerUsers;
import io.ringdaemon.gossip.mesh.security.PeerCheck;
import java.net.InetSocketAddress;
import java.util.concurrent.CompletionStage;

/** Lets only root and the daemon's user gossip without a key, because a peer can do everything. */
final class OwnUsersOnly implements PeerCheck {
  private final PeerUsers peers;
  private final long ownUser = SocketOwners.ownUser();

  OwnUsersOnly(PeerUsers peers) {
    this.peers = peers;
  }

  @Override
  public CompletionStage<Verdict> of(InetSocketAddress own, InetSocketAddress peer) {
    return peers.find(own, peer).thenApply(user -> user.map(this::verdict).orElse(Verdict.GONE));
  }

  private Verdict verdict(long user) {
    if (user == SocketOwners.NOT_ACCEPTED) {
      return Verdict.ASK_AGAIN;
    }
    boolean isOwn = user == ownUser && !SocketOwners.isOverflow(user);
    return user == 0 || isOwn ? Verdict.ALLOWED : Verdict.OTHER_USER;
  }
}
