package io.ringdaemon.gossip.replica;

import io.ringdaemon.node.NodeLife;
import java.time.Duration;
import java.util.List;

/** An action that a {@link Replica} asks its caller to execute. */
public sealed interface Directive {
  /** Send a message to a peer. */
  record Send(NodeLife to, Message message) implements Directive {}

  /** The value of a key changed: notify its watchers. */
  record NotifyWatchers(String key) implements Directive {}

  /** There are new changes: broadcast soon, without waiting for the next gossip round. */
  record BroadcastSoon() implements Directive {}

  /** A state exchange is complete: everything newer on the peer has arrived. */
  record Contacted(NodeLife peer) implements Directive {}

  /** A peer sent entries with timestamps more than a day ahead; they were refused. */
  record RefusedDates(NodeLife peer, String key, List<String> ids) implements Directive {}

  /** A beacon arrived after this delay. */
  record Delayed(Duration delay) implements Directive {}
}
