package io.ringdaemon.client;

import java.util.List;

/**
 * Chooses whether a worker's next request goes to its own daemon or to a fallback, and when it is
 * overdue (docs/pool-protocol.md, "Fallbacks"). Pure; times are elapsed milliseconds.
 */
final class DaemonChoice {
  /** Without a leader, a daemon answers after up to 6 s. */
  static final long TIMEOUT = 8_000;

  /** A daemon holds a request that may wait for at most this long. */
  private static final long HOLD = 2_000;

  private static final long OVERDUE = 1_000;
  private static final long LATENESS_STEP = 500;
  private static final int MAX_LATENESS = 14;

  /** More than one, because a load balancer may have chosen the daemon that is away. */
  private static final int FALLBACK_ATTEMPTS = 2;

  private static final long RETURN_INTERVAL = 5_000;

  /** What the own daemon has named. {@code host} is a text for the stand-in. */
  record Fallbacks(List<String> urls, String host) {
    static final Fallbacks NONE = new Fallbacks(List.of(), "");
  }

  /**
   * Where and how to send a request.
   *
   * @param url empty for the own daemon
   * @param waits whether the daemon may delay its answer
   */
  record Target(String url, String host, boolean waits, long timeout) {
    boolean isOwn() {
      return url.isEmpty();
    }

    boolean isOverdue(long millis) {
      return millis >= timeout;
    }
  }

  private Fallbacks fallbacks = Fallbacks.NONE;
  private int position; // of the fallback that is asked next
  private boolean ownIsAway; // its last request had no answer
  private long ownMissedAt;
  private int fallbackMisses; // in a row, since the own daemon's last
  private boolean missed; // the last request had no answer
  private String lastUrl = "";

  /** Lengthens the timeout, so that a cluster that is slow everywhere still gets through. */
  private int lateness;

  /** {@code waits}: whether the worker has nothing urgent to say. */
  Target next(boolean waits, long now) {
    if (fallbacks.urls.isEmpty()) {
      return new Target("", "", waits, TIMEOUT);
    }
    boolean asksOwn =
        !ownIsAway
            || fallbackMisses >= FALLBACK_ATTEMPTS
            || (!missed && now - ownMissedAt >= RETURN_INTERVAL);
    lastUrl = asksOwn ? "" : fallbacks.urls.get(position % fallbacks.urls.size());
    return target(waits && !missed && !(asksOwn && ownIsAway));
  }

  /** For a request beside one that is held. Only the same daemon can keep the two in order. */
  Target beside() {
    return fallbacks.urls.isEmpty() ? new Target("", "", false, TIMEOUT) : target(false);
  }

  private Target target(boolean waits) {
    long timeout = (waits ? HOLD : 0) + OVERDUE + lateness * LATENESS_STEP;
    return new Target(lastUrl, fallbacks.host, waits, Math.min(timeout, TIMEOUT));
  }

  boolean hasFallbacks() {
    return !fallbacks.urls.isEmpty();
  }

  /** The own daemon has renewed the lease, and named these. */
  void onNamed(Fallbacks named) {
    fallbacks = named;
  }

  void onAnswer(Target target) {
    ownIsAway &= !target.isOwn();
    fallbackMisses = 0;
    missed = false;
    lateness = Math.max(0, lateness - 1);
  }

  /** A request has had no answer. */
  void onMiss(Target target, long sent, long now) {
    missed = true;
    if (target.isOwn()) {
      ownIsAway = true;
      ownMissedAt = now;
      fallbackMisses = 0;
    } else {
      fallbackMisses++;
      position = (position + 1) % Math.max(1, fallbacks.urls.size());
    }
    if (target.isOverdue(now - sent)) {
      lateness = Math.min(MAX_LATENESS, lateness + 1);
    }
  }
}
