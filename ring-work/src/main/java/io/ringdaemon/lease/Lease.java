package io.ringdaemon.lease;

import io.ringdaemon.time.LeaseTimes;
import java.util.OptionalLong;

/**
 * The right to work for a limited time. These two rules keep two holders from working at once:
 *
 * <ul>
 *   <li>The holder counts the lease from <i>before</i> it sent the last request that a leader
 *       confirmed ({@link #left}). Its work has ended {@code stopTime} after that at the latest.
 *   <li>The leader counts lease and stop time from <i>after</i> it received that request ({@link
 *       #isOver}). So the holder's time always ends first, however long messages take.
 * </ul>
 *
 * <p>A new leader doesn't know what the last one confirmed, and must assume that it has renewed
 * every lease until it failed. Frequent elections would then postpone a failover for ever. So a
 * leader stores a <i>mark</i> on a lease that hasn't been renewed for {@link LeaseTimes#SILENT},
 * and no leader confirms a renewal before the mark's removal is stored. Every node can therefore
 * count the rest of the lease from when it first saw the mark.
 *
 * <p>Pure. All times are elapsed milliseconds, each on one host; no clocks are compared.
 */
public record Lease(long length, long stopTime) {
  private static final long SILENT = LeaseTimes.SILENT.toMillis();

  /** How long the holder may still work; 0 if the lease has ended. */
  public long left(long sinceRequest) {
    return Math.max(0, length - sinceRequest);
  }

  /** Whether the leader should mark a lease that has no mark yet. */
  public static boolean needsMark(long sinceRenewal) {
    return sinceRenewal > SILENT;
  }

  /**
   * Whether the holder's work has certainly ended.
   *
   * @param sinceMark since this node first saw the mark that is stored now; empty without a mark
   */
  public boolean isOver(long sinceRenewal, OptionalLong sinceMark) {
    return sinceRenewal > length + stopTime
        || (sinceMark.isPresent() && sinceMark.getAsLong() > length - SILENT + stopTime);
  }
}
