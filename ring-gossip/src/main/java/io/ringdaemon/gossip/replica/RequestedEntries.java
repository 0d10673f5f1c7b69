package io.ringdaemon.gossip.replica;

import io.ringdaemon.collect.BoundedMap;
import io.ringdaemon.gossip.replica.BroadcastQueue.Name;
import io.ringdaemon.node.NodeLife;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;

/**
 * Entries that this node has just requested from a peer. Several peers offer the same new entry at
 * almost the same time, and only one has to send it.
 *
 * <p>An entry is requested again when nothing of its request has arrived for 800 ms. But while this
 * node reads one large message after the other, the answer may be waiting behind them. Then the
 * entry is only requested again if its peer has answered a later request, or after {@link
 * #MAX_WAIT}. Otherwise a slow node would ask again and again, and each answer would slow it down.
 *
 * <p>Confined to its replica. <b>Bounds:</b> {@link #MAX} entries and {@link #MAX_PEERS} peers; the
 * oldest are dropped first.
 */
final class RequestedEntries {
  private static final int MAX = 20_000;
  private static final int MAX_PEERS = 1_000;
  private static final long MAX_WAIT = TimeUnit.SECONDS.toNanos(30);
  private static final long TIMEOUT = TimeUnit.MILLISECONDS.toNanos(800);

  /** Entries that were requested together. */
  private static final class Request {
    private final NodeLife peer;
    private final long sentAt;
    private int size; // if it repeats the rest of a larger request, the size of that one
    private long activeAt; // when it was sent, or when one of its entries arrived last

    private Request(NodeLife peer, long nanos) {
      this.peer = peer;
      this.sentAt = nanos;
      this.activeAt = nanos;
    }
  }

  private final Map<Name, Request> requests = BoundedMap.lru(MAX);

  /** When the latest message that a peer has answered was sent. A connection keeps their order. */
  private final Map<NodeLife, Long> answeredUpTo = BoundedMap.lru(MAX_PEERS);

  private OptionalLong largeMessageAt = OptionalLong.empty();

  /** Returns the ids that aren't on their way, and marks them as requested from this peer. */
  List<String> toRequest(NodeLife peer, String key, Collection<String> ids, long nanos) {
    List<String> due = new ArrayList<>();
    Request request = new Request(peer, nanos);
    for (String id : ids) {
      Name name = new Name(key, id);
      Request previous = requests.get(name);
      if (previous == null || seemsLost(previous, nanos)) {
        requests.put(name, request);
        due.add(id);
        request.size = Math.max(request.size, previous == null ? 0 : previous.size);
      }
    }
    request.size = Math.max(request.size, due.size());
    return due;
  }

  private boolean seemsLost(Request request, long nanos) {
    boolean overtaken =
        answeredUpTo.getOrDefault(request.peer, request.sentAt) - request.sentAt > 0;
    return nanos - request.activeAt >= (isBusy(nanos) && !overtaken ? MAX_WAIT : TIMEOUT);
  }

  /** Whether this node has just read a large message, so that others may be waiting. */
  boolean isBusy(long nanos) {
    return largeMessageAt.isPresent() && nanos - largeMessageAt.getAsLong() < TIMEOUT;
  }

  void onLargeMessage(long nanos) {
    largeMessageAt = OptionalLong.of(nanos);
  }

  /** A peer has answered another message, which was sent at that time. */
  void onAnswer(NodeLife from, long sentAt) {
    answeredUpTo.put(from, sentAt);
  }

  /**
   * Entries arrived, from any peer. Returns how many entries were requested together with them; 0
   * if none of them was requested.
   */
  int received(String key, Collection<String> ids, long nanos) {
    int size = 0;
    for (String id : ids) {
      Request request = requests.remove(new Name(key, id));
      if (request != null) {
        request.activeAt = nanos;
        size = Math.max(size, request.size);
      }
    }
    return size;
  }
}
