package io.ringdaemon.table;

import java.time.Duration;

/**
 * How far the copy of a table between the leader and one node has come. The entries travel in the
 * order of their IDs, one part at a time, because a connection drops what it can't send soon.
 *
 * <p>Each part is cut from the sender's table as it is then. Entries only get newer, so the parts
 * together have all that the table had when the first was cut.
 *
 * <p>Pure: elapsed time is passed in.
 */
final class Cursor {
  private static final long MIN_PAUSE = Duration.ofMillis(300).toNanos();
  private static final long MAX_PAUSE = Duration.ofSeconds(10).toNanos();

  private String from = "";
  private long begunAt; // the part that is under way
  private long dueAt;

  /** Follows the time that parts take, so that repetitions don't fill a slow connection. */
  private long pause = MIN_PAUSE;

  Cursor(long now) {
    this.begunAt = now;
    this.dueAt = now;
  }

  /** The ID with which the missing part begins; empty for the first. */
  String from() {
    return from;
  }

  /** Whether that part must be sent, or asked for, now. If so, it isn't due again for a while. */
  boolean takeTurn(long now) {
    if (now - dueAt < 0) {
      return false;
    }
    dueAt = now + pause;
    pause = Math.min(MAX_PAUSE, 2 * pause);
    return true;
  }

  /** The part has arrived, and the next one is due. */
  void advance(String next, long now) {
    from = next;
    pause = Math.clamp(2 * (now - begunAt), MIN_PAUSE, MAX_PAUSE);
    begunAt = now;
    dueAt = now;
  }
}
