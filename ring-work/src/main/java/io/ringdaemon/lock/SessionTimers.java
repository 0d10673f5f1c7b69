package io.ringdaemon.lock;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Finds expired sessions: those that weren't renewed for twice their TTL. For a session that is new
 * here, this time starts now, so that a new leader never ends a session early. Confined to the
 * loop. <b>Time:</b> nanoseconds, passed in.
 */
final class SessionTimers {
  private record Timer(long renewed, long deadline) {}

  private final Map<String, Timer> timers = new HashMap<>();

  /** No timer ends before this. A renewal only postpones one. */
  private long nextDeadline;

  private @Nullable LockTable checked; // the table that all timers are for

  /** Restarts the TTL of a session. */
  void renew(String id, Session session, long nanos) {
    if (!session.ttl().isZero()) {
      timers.put(id, timer(session, nanos));
    }
  }

  private static Timer timer(Session session, long nanos) {
    return new Timer(session.renewed(), nanos + 2 * session.ttl().toNanos());
  }

  /** Restarts the TTL of all sessions. */
  void restart() {
    timers.clear();
    checked = null;
  }

  /** The ids of the sessions that have expired. Forgets those that the table lacks. */
  @SuppressWarnings("ReferenceEquality") // tables are immutable
  List<String> expired(LockTable table, long nanos) {
    if (table == checked && nanos - nextDeadline < 0) {
      return List.of();
    }
    checked = table;
    nextDeadline = nanos + Long.MAX_VALUE / 2;
    List<String> expired = new ArrayList<>();
    Map<String, Timer> current = new HashMap<>();
    for (LockEntry entry : table.sessions()) {
      if (entry.content() instanceof Session session && !session.ttl().isZero()) {
        Timer known = timers.get(entry.name());
        Timer timer =
            known == null || known.renewed != session.renewed() ? timer(session, nanos) : known;
        current.put(entry.name(), timer);
        nextDeadline = timer.deadline - nextDeadline < 0 ? timer.deadline : nextDeadline;
        if (nanos - timer.deadline >= 0) {
          expired.add(entry.name());
        }
      }
    }
    timers.clear();
    timers.putAll(current);
    return List.copyOf(expired);
  }

  /** How many milliseconds a session has left; 0 if that is unknown. */
  long millisLeft(String id, long nanos) {
    Timer timer = timers.get(id);
    return timer == null ? 0 : Math.max(0, TimeUnit.NANOSECONDS.toMillis(timer.deadline - nanos));
  }
}
