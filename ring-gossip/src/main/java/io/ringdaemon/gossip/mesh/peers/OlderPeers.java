package io.ringdaemon.gossip.mesh.peers;

import io.ringdaemon.collect.BoundedMap;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * The daemons that this node has refused because their release is too old, for as long as they seem
 * to be running. They never become members, so no failure detector watches them. Instead this node
 * calls them again, and each refusal shows that they are still there.
 *
 * <p>Pure. <b>Bounds:</b> 64 daemons.
 */
final class OlderPeers {
  /** A daemon counts as stopped when it has missed three calls. */
  private static final Duration STOPPED_AFTER = Duration.ofSeconds(10);

  private static final Duration CALL_INTERVAL = Duration.ofSeconds(3);
  private static final int MAX = 64;

  private record Refused(String name, long at) {}

  private final Map<String, Refused> refused = BoundedMap.fifo(MAX); // by address
  private long calledAt;

  void onRefused(String address, String name, long nanos) {
    if (refused.isEmpty()) {
      calledAt = nanos;
    }
    refused.put(address, new Refused(name, nanos));
  }

  /** The daemon at this address was accepted, so it has been upgraded. */
  void onAccepted(String address) {
    refused.remove(address);
  }

  /** Must be called every second. Returns the addresses to call now. */
  List<String> check(long nanos) {
    refused.values().removeIf(daemon -> nanos - daemon.at > STOPPED_AFTER.toNanos());
    if (refused.isEmpty() || nanos - calledAt < CALL_INTERVAL.toNanos()) {
      return List.of();
    }
    calledAt = nanos;
    return List.copyOf(refused.keySet());
  }

  List<String> names() {
    return refused.values().stream().map(Refused::name).toList();
  }
}
