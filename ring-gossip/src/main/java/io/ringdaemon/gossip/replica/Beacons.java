package io.ringdaemon.gossip.replica;

import io.ringdaemon.collect.BoundedMap;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Beacons measure how long changes take to spread. They wait in the same queue as changes and go to
 * the same peers. Each replica adds the time a beacon waited there and half a round trip, so clocks
 * are never compared. The whole cluster sends about one beacon per {@link #PERIOD}: a node that has
 * seen one recently sends none.
 *
 * <p>Pure; confined to its replica. <b>Bounds:</b> one beacon for each of {@link #MAX} nodes.
 */
final class Beacons {
  static final Duration PERIOD = Duration.ofSeconds(10);

  /** The key of beacons in the broadcast queue; values never have it. */
  static final String KEY = "";

  private static final int MAX = 1_000;
  private static final long OLDEST_MICROS = TimeUnit.MINUTES.toMicros(10);

  private record Received(Beacon beacon, long arrivedAt) {}

  private final Map<String, Received> newest = BoundedMap.lru(MAX);
  private boolean seen;
  private long lastSeen;
  private long sequence;

  /** Creates a beacon unless one was seen recently. Returns its id in the queue. */
  Optional<String> create(String node, long life, long nanos) {
    if (seenRecently(nanos)) {
      return Optional.empty();
    }
    return Optional.of(store(new Beacon(node, life, ++sequence, 0), nanos));
  }

  /**
   * Limits beacons when many nodes start at the same time: otherwise 1,000 nodes would each relay
   * 1,000 beacons.
   */
  private boolean seenRecently(long nanos) {
    return seen && nanos - lastSeen < PERIOD.toNanos();
  }

  /** Handles a beacon from a peer. Returns its id in the queue if it must be relayed. */
  Optional<String> receive(Beacon beacon, Duration travelTime, long nanos) {
    Received known = newest.get(beacon.node());
    boolean isNew =
        known == null
            || known.beacon.life() < beacon.life()
            || (known.beacon.life() == beacon.life()
                && known.beacon.sequence() < beacon.sequence());
    if (!isNew || beacon.ageMicros() > OLDEST_MICROS || seenRecently(nanos)) {
      return Optional.empty();
    }
    long age = beacon.ageMicros() + TimeUnit.NANOSECONDS.toMicros(travelTime.toNanos());
    return Optional.of(
        store(new Beacon(beacon.node(), beacon.life(), beacon.sequence(), age), nanos));
  }

  private String store(Beacon beacon, long nanos) {
    newest.put(beacon.node(), new Received(beacon, nanos));
    seen = true;
    lastSeen = nanos;
    return beacon.node();
  }

  /** This node has no peer. The time until one returns says nothing about the speed of gossip. */
  void dropAll() {
    newest.clear();
  }

  /** The age of the beacon on arrival. */
  Duration age(String name) {
    Received received = newest.get(name);
    return received == null
        ? Duration.ZERO
        : Duration.ofNanos(TimeUnit.MICROSECONDS.toNanos(received.beacon.ageMicros()));
  }

  /** The named beacons with their current age, without those that are too old. */
  List<Beacon> toSend(List<String> names, long nanos) {
    return names.stream()
        .flatMap(name -> Optional.ofNullable(newest.get(name)).stream())
        .map(received ->
            new Beacon(
                received.beacon.node(),
                received.beacon.life(),
                received.beacon.sequence(),
                received.beacon.ageMicros()
                    + TimeUnit.NANOSECONDS.toMicros(nanos - received.arrivedAt)))
        .filter(beacon -> beacon.ageMicros() <= OLDEST_MICROS)
        .toList();
  }
}
