package io.ringdaemon.table;

import io.ringdaemon.ring.Ring;
import java.time.Duration;
import java.time.Instant;

/**
 * The age of a gossiped value that a node had on its disk when it started. A copy that is older
 * than the tombstones could bring back what others have deleted, so it is used only if they have
 * nothing better. Pure.
 *
 * @param until when the node last ran
 * @param retention how long nodes remember a deletion
 */
public record CopyAge(Instant until, Duration retention) {
  /**
   * Before an old copy is judged, peers that have started too get this long to bring theirs. A new
   * leader waits longer for this node's table.
   */
  public static final Duration WAIT_FOR_PEERS = Duration.ofSeconds(2);

  public boolean isOld(Instant now) {
    return until.plus(retention).isBefore(now);
  }

  /**
   * Whether the copy must not be used: it is old, and the others have a later change or may have
   * forgotten one.
   *
   * @param peersAreLater whether they have a change that is later than all of the copy's
   */
  public boolean isSuperseded(boolean peersAreLater, Ring ring, String node, Instant now) {
    long forgotten = now.minus(retention).getEpochSecond();
    return isOld(now)
        && (peersAreLater
            || ring.instances().stream()
                .filter(it -> !it.health().down() && !it.host().equals(node))
                .anyMatch(it -> it.desc().registered() < forgotten));
  }
}
