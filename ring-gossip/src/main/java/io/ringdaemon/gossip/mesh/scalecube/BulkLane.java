package io.ringdaemon.gossip.mesh.scalecube;

import io.ringdaemon.gossip.mesh.scalecube.link.Link;
import io.ringdaemon.gossip.mesh.scalecube.link.Links;
import io.ringdaemon.gossip.mesh.wire.Wire;
import io.ringdaemon.proto.Frame;
import io.ringdaemon.proto.Probe;
import io.ringdaemon.proto.ProbeReply;
import io.ringdaemon.time.Loop;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Sends large messages on a connection of their own, and learns when they have arrived. A probe
 * follows each message, and every release answers it on the same connection.
 *
 * <p>Confined to the loop. <b>Bounds:</b> the caller limits how many messages are under way.
 */
final class BulkLane {
  /**
   * A connection is closed if a message takes this much longer than at {@link
   * #MIN_BYTES_PER_MILLI}.
   */
  private static final Duration TIMEOUT = Duration.ofSeconds(4);

  private static final int MIN_BYTES_PER_MILLI = 20;

  private record Sent(Link link, CompletableFuture<Boolean> arrived, Loop.Timer timeout) {}

  private final Loop loop;
  private final Links links;
  private final Map<Long, Sent> underWay = new LinkedHashMap<>(); // by the id of the probe
  private long lastId;

  BulkLane(Loop loop, Links links) {
    this.loop = loop;
    this.links = links;
  }

  /** Completes with whether the peer has confirmed the message. */
  CompletionStage<Boolean> send(String address, Frame message) {
    Link link = links.prepare(address, Link.Lane.BULK).orElse(null);
    if (link == null) {
      return CompletableFuture.completedFuture(false);
    }
    links.send(address, Link.Lane.BULK, message, Wire.Delivery.IGNORED);
    Duration limit = TIMEOUT.plusMillis(message.getSerializedSize() / MIN_BYTES_PER_MILLI);
    long id = ++lastId;
    Runnable giveUp =
        () -> {
          links.drop(address, Link.Lane.BULK);
          end(link, id, false); // a connection that the peer has made stays open
        };
    Sent sent = new Sent(link, new CompletableFuture<>(), loop.after(limit, giveUp));
    underWay.put(id, sent);
    Frame probe = Frame.newBuilder().setProbe(Probe.newBuilder().setId(id)).build();
    links.send(address, Link.Lane.BULK, probe, Wire.Delivery.IGNORED);
    return sent.arrived;
  }

  /** Returns false if the reply is to another kind of probe. */
  boolean onReply(Link link, ProbeReply reply) {
    return end(link, reply.getId(), true);
  }

  void onClosed(Link link) {
    List.copyOf(underWay.keySet()).forEach(id -> end(link, id, false));
  }

  private boolean end(Link link, long id, boolean hasArrived) {
    Sent sent = underWay.get(id);
    if (sent == null || sent.link != link) {
      return false;
    }
    underWay.remove(id);
    sent.timeout.cancel();
    sent.arrived.complete(hasArrived);
    return true;
  }
}
