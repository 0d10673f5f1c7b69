package io.ringdaemon.gossip.mesh.memberlist;

import io.ringdaemon.gossip.mesh.memberlist.StreamMessage.NodeState;
import java.time.Duration;
import java.util.List;

/** What the shell must do for {@link Swim}. */
sealed interface Directive {
  /** Send encoded messages in one packet. */
  record Send(Endpoint to, List<byte[]> messages, boolean checksum) implements Directive {}

  /** A ping with this number is being sent, so its round trip can be measured. */
  record Pinged(Endpoint to, long sequence) implements Directive {}

  /** Ping on a stream; an answer in time goes to {@link Swim#answeredOnStream}. */
  record PingOnStream(Endpoint to, Message.Ping ping, Duration timeout) implements Directive {}

  /** Exchange all nodes with this one; its answer goes to {@link Swim#merge}. */
  record Synchronize(Endpoint with) implements Directive {}

  /** A node is new, its state changed, or what it says about itself. */
  record Changed(Message.Alive node, NodeState state) implements Directive {}

  /** Another node suspects this one, or takes it for dead. That is refuted already. */
  record Refuted() implements Directive {}

  /** Two nodes have the same name. The one at {@code known} counts. */
  record NameConflict(Message.Alive ignored, Endpoint known) implements Directive {}
}
