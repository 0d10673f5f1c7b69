package io.ringdaemon.feature.jobs;

import java.time.Duration;

/**
 * The pause of a host on which a service has failed, in which other hosts get the service first.
 *
 * <p>A service that has never passed its check may fail just as slowly on the next host. The pause
 * then begins anew until another host's run has lasted longer than the failed one. Otherwise two
 * broken hosts would pass the service back and forth, and a good one might not get it.
 *
 * <p>Pure: elapsed nanoseconds are passed in.
 */
public final class FailurePause {
  static final Duration MAX = Duration.ofMinutes(5);

  /** Another host may need a little longer to fail. */
  private static final Duration MARGIN = Duration.ofSeconds(5);

  private final Duration length;
  private final Duration ran;
  private final long began;
  private long countsFrom;
  private long seenEpoch;
  private long seenSince;

  /** {@code ran}: how long the failed run has lasted. */
  public FailurePause(Duration length, Duration ran, long now) {
    this.length = length;
    this.ran = ran;
    this.began = now;
    this.countsFrom = now;
  }

  /** {@code epoch}: of the run on another host; 0 if there is none, or if that doesn't matter. */
  public boolean isOver(long epoch, long now) {
    if (epoch != seenEpoch) {
      seenEpoch = epoch;
      seenSince = now;
    }
    if (epoch != 0 && now - seenSince < ran.plus(MARGIN).toNanos()) {
      countsFrom = now;
    }
    return now - countsFrom >= length.toNanos() || now - began >= MAX.toNanos();
  }
}
