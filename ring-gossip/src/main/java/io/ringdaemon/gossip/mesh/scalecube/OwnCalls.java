package io.ringdaemon.gossip.mesh.scalecube;

import io.ringdaemon.proto.DialedBack.Cause;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Finds out whose fault it is that a peer reaches this node, but not the other way round. If any
 * call is answered afterwards, it is the peer's. Otherwise this node is <i>blocked</i>. Of two
 * hosts that is always the one whose calls fail.
 *
 * <p>Pure: elapsed nanoseconds are passed in.
 */
final class OwnCalls {
  /** Long enough for a peer that stalls to answer. */
  private static final Duration DOUBT = Duration.ofSeconds(2);

  private final long maxSilence;
  private long answeredAt;
  private @Nullable Long failingSince; // no call has been answered since a path was reversed

  OwnCalls(Duration pingInterval, long now) {
    maxSilence = 3 * pingInterval.toNanos();
    answeredAt = now;
  }

  /** Something has arrived on a connection that this node made. */
  void onAnswer(long now) {
    answeredAt = now;
    failingSince = null;
  }

  /** A node that only answers pings wouldn't notice that its calls fail, so it must make one. */
  boolean needTest(long now) {
    return now - answeredAt >= maxSilence;
  }

  /** Calls to a peer fail, although it calls. Returns whether others must be called now. */
  boolean onOneWayPath(long now) {
    boolean isFirst = failingSince == null;
    failingSince = isFirst ? Long.valueOf(now) : failingSince;
    return isFirst;
  }

  Cause cause(long now) {
    if (failingSince == null) {
      return Cause.RECEIVER;
    }
    return now - failingSince < DOUBT.toNanos() ? Cause.UNDECIDED : Cause.SENDER;
  }
}
