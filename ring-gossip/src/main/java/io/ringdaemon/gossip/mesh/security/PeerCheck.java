package io.ringdaemon.gossip.mesh.security;

import java.net.InetSocketAddress;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Decides who may gossip on loopback without TLS or keys. Any thread; never blocks. */
public interface PeerCheck {
  PeerCheck ANYBODY = (own, peer) -> CompletableFuture.completedFuture(Verdict.ALLOWED);

  enum Verdict {
    ALLOWED,
    /** The peer hasn't accepted the connection yet. */
    ASK_AGAIN,
    /** The peer has closed the connection. */
    GONE,
    OTHER_USER
  }

  CompletionStage<Verdict> of(InetSocketAddress own, InetSocketAddress peer);
}
