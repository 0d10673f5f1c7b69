package io.ringdaemon.gossip.mesh.scalecube;

import io.ringdaemon.collect.BoundedMap;
import io.ringdaemon.gossip.mesh.Mesh;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.time.internal.SilenceClock;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Finds out whether this node is {@linkplain BlockedCalls blocked}. Silence is no sign of that,
 * because a node may have nothing to ask, or only dead peers. But a peer that pings this node is
 * alive. So if no call has been answered for a moment, each such peer is called back.
 *
 * <p>The node is blocked when that has failed for ten ping intervals of its own running time. One
 * of those calls must fall into the second half, or a peer that pings and then stalls would look
 * the same.
 *
 * <p>Pure; times are milliseconds. <b>Bounds:</b> {@link Mesh#MAX_MEMBERS} callers.
 */
final class OwnCalls {
  private final long interval;
  private final SilenceClock running;
  private final Map<NodeLife, Long> callers =
      BoundedMap.lru(Mesh.MAX_MEMBERS); // when each was told

  // On the clock of the running time:
  private long answeredAt;
  private @Nullable Long firstTry;
  private @Nullable Long lateTry;

  OwnCalls(Duration pingInterval, long now) {
    interval = pingInterval.toMillis();
    running = new SilenceClock(() -> false, now);
    answeredAt = now;
  }

  /** See {@link SilenceClock#onTick}. */
  void onTick(long now, long due) {
    running.onTick(now, due);
  }

  /** Something has arrived on a connection that this node made. */
  void onAnswer(long now) {
    answeredAt = running.at(now);
    firstTry = null;
    lateTry = null;
    callers.clear();
  }

  /** A member has pinged this node. Returns whether it must be called back. */
  boolean onPing(NodeLife caller, long now) {
    long time = running.at(now);
    if (time - answeredAt < 3 * interval) {
      return false;
    }
    if (firstTry == null) {
      firstTry = time;
    } else if (lateTry == null && time - firstTry >= 5 * interval) {
      lateTry = time;
    }
    if (areBlocked(now)) {
      callers.put(caller, time);
    }
    return true;
  }

  boolean areBlocked(long now) {
    long time = running.at(now);
    return firstTry != null
        && lateTry != null
        && time - firstTry >= 10 * interval
        && time - lateTry >= 2 * interval;
  }

  /** Whether calls fail, but not yet for long enough. */
  boolean areInDoubt(long now) {
    return firstTry != null && !areBlocked(now);
  }

  /** The members that have heard within this time that this node is blocked. */
  Set<NodeLife> callers(Duration within, long now) {
    long time = running.at(now);
    callers.values().removeIf(toldAt -> time - toldAt > within.toMillis());
    return Set.copyOf(callers.keySet());
  }
}
