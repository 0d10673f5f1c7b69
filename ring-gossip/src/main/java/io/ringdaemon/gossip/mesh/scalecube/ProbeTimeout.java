package io.ringdaemon.gossip.mesh.scalecube;

import io.ringdaemon.collect.BoundedMap;
import io.ringdaemon.gossip.mesh.peers.HealthScore;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.Comparator;
import java.util.Map;
import java.util.function.BooleanSupplier;

/**
 * How long this node waits for the answer to a probe. That is {@link MeshTiming#pingTimeout} while
 * all is well, and up to eight times as long in two cases:
 *
 * <ul>
 *   <li>This node's own threads are late ({@link HealthScore}).
 *   <li>Among {@linkplain Fanout#many many} members, at least two have lately needed longer than
 *       that to answer. Then this node waits twice as long as the second slowest took. Only answers
 *       count, so a crash, a silent host or a cut never makes it wait longer.
 * </ul>
 *
 * <p>Confined to the loop. <b>Bounds:</b> one answer of each of 16 peers.
 */
final class ProbeTimeout {
  private static final int MAX_FACTOR = 8;
  private static final int MAX_PEERS = 16;

  /** An answer counts for so many ping intervals. */
  private static final int INTERVALS = 10;

  /** Times in nanoseconds: how long the answer took, and when it arrived. */
  private record SlowAnswer(long took, long at) {}

  private final World world;
  private final long usual;
  private final long window;
  private final HealthScore health;
  private final BooleanSupplier followsPeers;
  private final Map<String, SlowAnswer> slowAnswers = BoundedMap.lru(MAX_PEERS); // by address

  /** {@code followsPeers}: whether slow answers count now. */
  ProbeTimeout(World world, MeshTiming timing, HealthScore health, BooleanSupplier followsPeers) {
    this.world = world;
    this.usual = timing.pingTimeout().toNanos();
    this.window = timing.pingInterval().toNanos() * INTERVALS;
    this.health = health;
    this.followsPeers = followsPeers;
  }

  /** A peer has answered a probe or a handshake, which began at this {@link World#nanoTime}. */
  void onAnswer(String address, long began) {
    long now = world.nanoTime();
    if (now - began > usual) {
      slowAnswers.put(address, new SlowAnswer(now - began, now));
    }
  }

  Duration get() {
    long own = usual * (1 + health.value());
    return Duration.ofNanos(Math.min(MAX_FACTOR * usual, Math.max(own, 2 * secondSlowest())));
  }

  private long secondSlowest() {
    long now = world.nanoTime();
    slowAnswers.values().removeIf(answer -> now - answer.at > window);
    if (slowAnswers.size() < 2 || !followsPeers.getAsBoolean()) {
      return 0;
    }
    return slowAnswers.values().stream()
        .map(SlowAnswer::took)
        .sorted(Comparator.reverseOrder())
        .toList()
        .get(1);
  }
}
