package io.ringdaemon.feature.targets;

import io.ringdaemon.kv.Hashes;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Operation;
import io.ringdaemon.ring.Ring;
import java.time.Duration;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * Knows which servers still fetch one list of targets. Each daemon watches its own server, and
 * announces the result in its instance (docs/dev/formats.md).
 *
 * <p>A server has stopped when it has missed three refreshes, and has been silent for at least
 * three minutes. It then loses its targets, but only while another server fetches the list.
 *
 * <p><b>Threading:</b> any thread.
 */
final class Fetches {
  private static final Duration MIN_SILENCE = Duration.ofMinutes(3);
  private static final int MISSED_REFRESHES = 3;

  /** A refresh that is this late isn't missed yet. */
  private static final Duration MAX_DELAY = Duration.ofSeconds(5);

  /** Prometheus' {@code refresh_interval} is a minute by default. */
  private static final long DEFAULT_SECONDS = 60;

  // An announcement has one of these in its lowest bits, and the refresh interval above them.
  private static final int FETCHING = 1;
  private static final int STOPPED = 2;
  private static final int STATE_BITS = 2;

  private final long component;
  private final String selfId;
  private final LongSupplier nanoTime;
  private boolean hasFetched;
  private long fetchedAt; // before the first fetch, the start of the daemon
  private long interval; // the longest of this host's scrape jobs, in seconds; 0 if unknown
  private long intervalSeenAt;

  Fetches(String list, String selfId, LongSupplier nanoTime) {
    this.component =
        InstanceDesc.TARGET_LIST << 32 | Integer.toUnsignedLong(Hashes.scattered(list));
    this.selfId = selfId;
    this.nanoTime = nanoTime;
    this.fetchedAt = nanoTime.getAsLong();
  }

  long component() {
    return component;
  }

  /**
   * Returns whether the request counts as the server's. Once a server has named its interval, a
   * request that names none is taken for somebody who only looks at the list.
   *
   * @param seconds the refresh interval that the request names; 0 if it names none
   */
  synchronized boolean onRequest(long seconds) {
    if (seconds == 0 && interval > 0) {
      return false;
    }
    hasFetched = true;
    fetchedAt = nanoTime.getAsLong();
    if (seconds >= interval || fetchedAt - intervalSeenAt > maxSilence(interval)) {
      interval = seconds;
      intervalSeenAt = fetchedAt;
    }
    return true;
  }

  private static long maxSilence(long seconds) {
    Duration refresh = Duration.ofSeconds(seconds == 0 ? DEFAULT_SECONDS : seconds);
    return Math.max(
        MIN_SILENCE.toNanos(), refresh.multipliedBy(MISSED_REFRESHES).plus(MAX_DELAY).toNanos());
  }

  /** Until this host's server has named its interval, that of the other servers counts. */
  synchronized long announcement(Ring ring) {
    long expected =
        interval > 0
            ? interval
            : ring.instances().stream().mapToLong(it -> heard(it) >>> STATE_BITS).max().orElse(0);
    boolean hasStopped = nanoTime.getAsLong() - fetchedAt > maxSilence(expected);
    return interval << STATE_BITS | (hasStopped ? STOPPED : hasFetched ? FETCHING : 0);
  }

  private long heard(Instance instance) {
    return instance.desc().versions().getOrDefault(component, 0L) & Integer.MAX_VALUE;
  }

  private boolean has(int state, Instance instance, Ring ring) {
    return ((instance.id().equals(selfId) ? announcement(ring) : heard(instance)) & state) != 0;
  }

  boolean hasStoppedHere(Ring ring) {
    return (announcement(ring) & STOPPED) != 0;
  }

  boolean hasStopped(Instance instance, Ring ring) {
    return has(STOPPED, instance, ring);
  }

  /** The IDs of the instances that get no targets, because other servers can scrape them. */
  List<String> skipped(Ring ring) {
    List<Instance> serving =
        ring.instances().stream().filter(it -> it.serves(Operation.LIVE)).toList();
    return serving.stream().anyMatch(it -> has(FETCHING, it, ring))
        ? serving.stream().filter(it -> hasStopped(it, ring)).map(Instance::id).toList()
        : List.of();
  }
}
