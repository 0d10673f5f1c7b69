package io.ringdaemon.gossip.replica;

import io.ringdaemon.collect.BoundedMap;
import io.ringdaemon.node.NodeLife;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * State exchanges that this replica started. Measures round trips, and finds out when an exchange
 * is complete. Confined to its replica. <b>Bounds:</b> {@link #MAX} exchanges, each for a minute;
 * the oldest are dropped.
 */
final class Exchanges {
  private static final int MAX = 64;
  private static final long MAX_AGE = Duration.ofMinutes(1).toNanos();

  /** The number of messages about a key is unknown until the first one arrives. */
  private static final Set<Integer> UNKNOWN = Set.of(-1);

  private static final class Exchange {
    private final NodeLife peer;
    private final long startedAt;
    private final Map<String, Set<Integer>> due = new HashMap<>(); // outstanding messages, by key
    private final Set<BroadcastQueue.Name> entries = new HashSet<>();
    private boolean answered;

    private Exchange(NodeLife peer, long startedAt) {
      this.peer = peer;
      this.startedAt = startedAt;
    }

    private boolean completed() {
      return answered && entries.isEmpty() && due.values().stream().allMatch(Set::isEmpty);
    }
  }

  private final Map<Long, Exchange> open = BoundedMap.fifo(MAX);
  private long last;

  /** Starts an exchange and returns its id. */
  long start(NodeLife peer, long nanos) {
    open.values().removeIf(exchange -> nanos - exchange.startedAt > MAX_AGE);
    open.put(++last, new Exchange(peer, nanos));
    return last;
  }

  /** Whether the peer has yet to answer the latest exchange with it. */
  boolean awaitsAnswer(NodeLife peer, long nanos) {
    return open.values().stream()
        .filter(exchange -> exchange.peer.equals(peer) && nanos - exchange.startedAt <= MAX_AGE)
        .reduce((earlier, later) -> later)
        .filter(exchange -> !exchange.answered)
        .isPresent();
  }

  /**
   * The peer sent the keys that differ. Returns the round trip, or -1 if there is no such exchange.
   */
  long onSummary(long number, NodeLife peer, Collection<String> differing, long nanos) {
    Exchange exchange = open.get(number);
    if (exchange == null || !exchange.peer.equals(peer) || exchange.answered) {
      return -1;
    }
    exchange.answered = true;
    differing.forEach(key -> exchange.due.putIfAbsent(key, UNKNOWN));
    return nanos - exchange.startedAt;
  }

  /**
   * Message {@code piece} of {@code messages} about a key arrived; the peer has newer versions of
   * {@code wanted}.
   */
  @SuppressWarnings("ReferenceEquality") // UNKNOWN is a marker
  void onStamps(
      long number, NodeLife peer, String key, int piece, int messages, List<String> wanted) {
    Exchange exchange = open.get(number);
    if (exchange == null || !exchange.peer.equals(peer)) {
      return;
    }
    Set<Integer> due = exchange.due.get(key);
    if (due == null || due == UNKNOWN) {
      due = IntStream.range(0, messages).boxed().collect(Collectors.toCollection(HashSet::new));
      exchange.due.put(key, due);
    }
    due.remove(piece);
    wanted.forEach(id -> exchange.entries.add(new BroadcastQueue.Name(key, id)));
  }

  /** Entries arrived, from any peer. */
  void onEntries(String key, Collection<String> ids) {
    if (open.values().stream().anyMatch(exchange -> !exchange.entries.isEmpty())) {
      Set<BroadcastQueue.Name> names =
          ids.stream().map(id -> new BroadcastQueue.Name(key, id)).collect(Collectors.toSet());
      open.values().forEach(exchange -> exchange.entries.removeAll(names));
    }
  }

  /** Peers whose newer entries have all arrived. Their exchanges end. */
  List<NodeLife> completed() {
    if (open.isEmpty()) {
      return List.of();
    }
    List<NodeLife> peers =
        open.values().stream().filter(Exchange::completed).map(exchange -> exchange.peer).toList();
    open.values().removeIf(exchange -> peers.contains(exchange.peer));
    return peers;
  }
}
