package io.ringdaemon.gossip.mesh.peers;

import io.ringdaemon.collect.BoundedMap;
import io.ringdaemon.gossip.mesh.Mesh;
import io.ringdaemon.gossip.mesh.Peer;
import io.ringdaemon.time.GoDuration;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * How long each peer takes to answer a ping. The shortest of its latest answers counts, because a
 * busy host delays only some of them, and distance delays all. Late answers count too.
 *
 * <p>Confined to the loop, except {@link #of} and {@link #problem}. <b>Bounds:</b> {@link
 * #MAX_PINGS} unanswered pings, and {@link #SAMPLES} answers of each known peer.
 */
public final class RoundTrips {
  private static final int MAX_PINGS = 64;
  private static final int SAMPLES = 6;

  /** The advised {@code ping_interval} lets an answer take twice as long as it does now. */
  private static final int ROUND_TRIPS_PER_INTERVAL = 4;

  private record Ping(String address, long sentAt) {}

  /** The latest first; that one has arrived at {@code lastAt}. */
  private record Answers(List<Duration> times, long lastAt) {
    Duration shortest() {
      return Collections.min(times);
    }
  }

  private final World world;
  private final Map<Long, Ping> pings = BoundedMap.fifo(MAX_PINGS);
  private final Map<String, Answers> answers = new ConcurrentHashMap<>(); // by address

  public RoundTrips(World world) {
    this.world = world;
  }

  public void onPing(long id, String address) {
    pings.put(id, new Ping(address, world.nanoTime()));
  }

  public void onAnswer(long id) {
    Ping ping = pings.remove(id);
    if (ping == null) {
      return;
    }
    Answers known = answers.getOrDefault(ping.address, new Answers(List.of(), ping.sentAt));
    // A host that has stalled answers many pings at once. Only the first of them counts.
    if (ping.sentAt - known.lastAt >= 0) {
      long now = world.nanoTime();
      Stream<Duration> times =
          Stream.concat(Stream.of(Duration.ofNanos(now - ping.sentAt)), known.times.stream());
      answers.put(ping.address, new Answers(times.limit(SAMPLES).toList(), now));
    }
  }

  /** Forgets the addresses that none of these peers has. */
  void retain(List<Peer> peers) {
    if (answers.size() > peers.size()) {
      answers.keySet().retainAll(peers.stream().map(Peer::address).collect(Collectors.toSet()));
    }
  }

  /** Empty if the peer is gone, or hasn't answered a ping of this node. */
  Optional<Duration> of(Peer peer) {
    return answersOf(peer).map(Answers::shortest);
  }

  private Optional<Answers> answersOf(Peer peer) {
    return Optional.ofNullable(answers.get(peer.address())).filter(any -> peer.state().reachable());
  }

  /** Names the farthest peer if all its answers come after the timeout of a ping. */
  Optional<String> problem(List<Peer> peers, Duration pingInterval) {
    if (peers.stream().anyMatch(peer -> Mesh.isOtherProgram(peer.id()))) {
      return Optional.empty(); // their timeouts apply, and the setting would change nothing
    }
    long timeout = pingInterval.toMillis() / 2;
    return peers.stream()
        .flatMap(
            peer ->
                answersOf(peer)
                    .filter(it -> it.times.size() == SAMPLES)
                    .map(it -> Map.entry(peer.id().name(), it.shortest().toMillis()))
                    .stream())
        .max(Map.Entry.comparingByValue())
        .filter(farthest -> farthest.getValue() > timeout)
        .map(farthest -> advice(farthest.getKey(), farthest.getValue(), timeout));
  }

  private static String advice(String peer, long roundTrip, long timeout) {
    long interval = Math.min(10_000, (ROUND_TRIPS_PER_INTERVAL * roundTrip + 99) / 100 * 100);
    return "the round trip to %s takes %d ms, but pings wait only %d ms, so healthy nodes may be suspected. Set memberlist.ping_interval: %s on all nodes, and restart them: see docs/peers.md, \"Several sites\""
        .formatted(peer, roundTrip, timeout, GoDuration.print(Duration.ofMillis(interval)));
  }
}
