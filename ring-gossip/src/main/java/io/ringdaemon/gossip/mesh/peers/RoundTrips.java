package io.ringdaemon.gossip.mesh.peers;

import io.ringdaemon.collect.BoundedMap;
import io.ringdaemon.gossip.mesh.Mesh;
import io.ringdaemon.gossip.mesh.Peer;
import io.ringdaemon.time.GoDuration;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * How long each peer takes to answer a ping. A busy host delays only some answers, and distance
 * delays all. So a peer is distant if none has been quick for a minute and the latest are alike, or
 * if none has been quick for ten minutes. Late answers count too.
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

  /** How long slow answers count as overload: if they take about equally long, and if they vary. */
  private static final Duration STEADY_OVERLOAD = Duration.ofMinutes(1);

  private static final Duration VARYING_OVERLOAD = Duration.ofMinutes(10);

  /**
   * @param times the latest first; that one has arrived at {@code lastAt}
   * @param quickAt when the last answer arrived that didn't take longer than a ping waits
   */
  private record Answers(List<Duration> times, long lastAt, OptionalLong quickAt) {
    Duration shortest() {
      return Collections.min(times);
    }

    boolean showDistance() {
      boolean areAlike = Collections.max(times).toNanos() <= shortest().toNanos() * 5 / 4;
      Duration overload = areAlike ? STEADY_OVERLOAD : VARYING_OVERLOAD;
      return quickAt.stream().allMatch(at -> lastAt - at >= overload.toNanos());
    }
  }

  private final World world;
  private final long timeout; // of a ping, in milliseconds
  private final Map<Long, Ping> pings = BoundedMap.fifo(MAX_PINGS);
  private final Map<String, Answers> answers = new ConcurrentHashMap<>(); // by address

  public RoundTrips(World world, Duration pingInterval) {
    this.timeout = pingInterval.toMillis() / 2;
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
    Answers known =
        answers.getOrDefault(
            ping.address, new Answers(List.of(), ping.sentAt, OptionalLong.empty()));
    // A host that has stalled answers many pings at once. Only the first of them counts.
    if (ping.sentAt - known.lastAt >= 0) {
      long now = world.nanoTime();
      Duration took = Duration.ofNanos(now - ping.sentAt);
      Stream<Duration> times = Stream.concat(Stream.of(took), known.times.stream());
      OptionalLong quickAt = took.toMillis() <= timeout ? OptionalLong.of(now) : known.quickAt;
      answers.put(ping.address, new Answers(times.limit(SAMPLES).toList(), now, quickAt));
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

  /** Names the slowest peer if all its latest answers came after the timeout of a ping. */
  Optional<String> problem(List<Peer> peers) {
    if (peers.stream().anyMatch(peer -> Mesh.isOtherProgram(peer.id()))) {
      return Optional.empty(); // their timeouts apply, and the setting would change nothing
    }
    return peers.stream()
        .flatMap(peer -> answersOf(peer).map(it -> Map.entry(peer.id().name(), it)).stream())
        .filter(slow -> slow.getValue().times.size() == SAMPLES)
        .filter(slow -> slow.getValue().shortest().toMillis() > timeout)
        .max(Comparator.comparing(slow -> slow.getValue().shortest()))
        .map(slowest -> describe(slowest.getKey(), slowest.getValue()));
  }

  private String describe(String peer, Answers latest) {
    long roundTrip = latest.shortest().toMillis();
    return latest.showDistance()
        ? advice(peer, roundTrip)
        : "%s needs at least %d ms to answer a ping, but was quicker a short while ago. Its host or the network is overloaded: check their load"
            .formatted(peer, roundTrip);
  }

  private String advice(String peer, long roundTrip) {
    long interval = Math.min(10_000, (ROUND_TRIPS_PER_INTERVAL * roundTrip + 99) / 100 * 100);
    return "the round trip to %s takes %d ms, but pings wait only %d ms, so healthy nodes may be suspected. Set memberlist.ping_interval: %s on all nodes, and restart them: see docs/peers.md, \"Several sites\""
        .formatted(peer, roundTrip, timeout, GoDuration.print(Duration.ofMillis(interval)));
  }
}
