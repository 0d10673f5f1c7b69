package io.ringdaemon.gossip.mesh.peers;

import io.ringdaemon.collect.BoundedMap;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Addresses and names of peers that disappeared without a goodbye, to be contacted again. Without
 * this, two halves of a cluster that removed each other would never meet again. Also knows whether
 * a third of the peers was lost within a minute lately, as in a split. Pure. <b>Bounds:</b> the
 * newest 256, for 24 hours.
 */
final class LostPeers {
  static final int MAX = 256;
  private static final long RETENTION = Duration.ofHours(24).toNanos();
  private static final long MINUTE = Duration.ofMinutes(1).toNanos();

  /** A split of five minutes still counts as recent when it is repaired. */
  private static final long RECENT = Duration.ofMinutes(6).toNanos();

  private record Lost(String name, long since) {}

  private final Map<String, Lost> byAddress = BoundedMap.fifo(MAX); // oldest first
  private final Deque<Long> losses = new ArrayDeque<>(); // of the last minute
  private long lostManyUntil;
  private boolean everLostMany;

  /** A peer disappeared. {@code left} others can still be reached. */
  void lost(String address, String name, int left, long now) {
    byAddress.remove(address);
    byAddress.put(address, new Lost(name, now));
    losses.add(now);
    while (losses.size() > MAX || now - losses.peek() > MINUTE) {
      losses.remove();
    }
    if (losses.size() * 3 >= losses.size() + left) {
      everLostMany = true;
      lostManyUntil = now + RECENT;
    }
  }

  /** The peer is back, or has left. */
  void remove(String address) {
    byAddress.remove(address);
  }

  boolean lostMany(long now) {
    return everLostMany && now < lostManyUntil;
  }

  boolean isRecent(String address, long now) {
    Lost lost = byAddress.get(address);
    return lost != null && now - lost.since < RECENT;
  }

  /** The names of the nodes, by address. */
  Map<String, String> names(long now) {
    byAddress.values().removeIf(peer -> now - peer.since > RETENTION);
    Map<String, String> names = new LinkedHashMap<>();
    byAddress.forEach((address, peer) -> names.put(address, peer.name));
    return names;
  }
}
