package io.ringdaemon.client;

import io.ringdaemon.time.LeaseTimes;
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

  /**
   * One for the own daemon, and two for fallbacks: a load balancer may choose a daemon that is
   * away.
   */
  private static final int ROUND = 3;

  private static final long RETURN_INTERVAL = 5_000;

  /** With a short lease, a request may take this share of what is left, but at least so long. */
  private static final int HELD_SHARE = 3;

  private static final long MIN_HELD = 1_200;
  private static final int URGENT_SHARE = 5;
  private static final long MIN_URGENT = 400;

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
  private boolean usesFallback; // one has given the last answer
  private int misses; // requests in a row without an answer
  private long returnAt; // when to try the own daemon while a fallback answers
  private String lastUrl = "";

  /** Lengthens the timeout, so that a cluster that is slow everywhere still gets through. */
  private int lateness;

  private long shortLeaseEnd; // 0 unless the last lease was short

  /** {@code waits}: whether the worker has nothing urgent to say. */
  Target next(boolean waits, long now) {
    if (fallbacks.urls.isEmpty()) {
      return new Target("", "", waits, TIMEOUT);
    }
    boolean stays = usesFallback && misses == 0;
    boolean returns = stays && now >= returnAt;
    boolean asksOwn = returns || (!stays && misses % ROUND == 0);
    if (asksOwn) {
      returnAt = now + RETURN_INTERVAL;
    }
    lastUrl = asksOwn ? "" : fallbacks.urls.get(position % fallbacks.urls.size());
    return target(waits && misses == 0 && !returns, now);
  }

  /** For a request beside one that is held. Only the same daemon can keep the two in order. */
  Target beside(long now) {
    return fallbacks.urls.isEmpty() ? new Target("", "", false, TIMEOUT) : target(false, now);
  }

  private Target target(boolean waits, long now) {
    long timeout = (waits ? HOLD : 0) + OVERDUE + lateness * LATENESS_STEP;
    long left = shortLeaseEnd - now;
    if (left > 0) { // one silent daemon must not use up the lease
      long share =
          waits ? Math.max(MIN_HELD, left / HELD_SHARE) : Math.max(MIN_URGENT, left / URGENT_SHARE);
      timeout = Math.min(timeout, share);
    }
    return new Target(lastUrl, fallbacks.host, waits, Math.min(timeout, TIMEOUT));
  }

  boolean usesFallback() {
    return usesFallback;
  }

  boolean hasFallbacks() {
    return !fallbacks.urls.isEmpty();
  }

  /** The own daemon has renewed the lease, and named these. */
  void onNamed(Fallbacks named) {
    fallbacks = named;
  }

  /** Any daemon has granted a lease, to a request that was sent at that time. */
  void onLease(long sent, long length) {
    shortLeaseEnd = length < LeaseTimes.SHORT.toMillis() ? sent + length : 0;
  }

  void onAnswer(Target target) {
    usesFallback = !target.isOwn();
    misses = 0;
    lateness = Math.max(0, lateness - 1);
  }

  /** A request has had no answer. */
  void onMiss(Target target, boolean wasOverdue, long now) {
    misses++;
    if (target.isOwn()) {
      // Counted from its end, or slow requests to the own daemon would crowd out the renewals.
      returnAt = now + RETURN_INTERVAL;
    } else {
      position = (position + 1) % Math.max(1, fallbacks.urls.size());
    }
    if (wasOverdue) {
      lateness = Math.min(MAX_LATENESS, lateness + 1);
    }
  }
}
