package io.ringdaemon.gossip.store;

import java.util.concurrent.TimeUnit;
import org.HdrHistogram.AbstractHistogram;
import org.HdrHistogram.SynchronizedHistogram;

/**
 * Percentiles of durations, kept by HdrHistogram: two significant digits, up to an hour, 40
 * kilobytes. What only counts for Prometheus takes {@code Latency}.
 *
 * <p><b>Threading:</b> any thread.
 */
public final class Percentiles {
  private static final long MAX = TimeUnit.HOURS.toNanos(1);

  private final SynchronizedHistogram durations = new SynchronizedHistogram(MAX, 2);

  /** Records a duration. Negative ones count as zero, those over an hour as an hour. */
  public void record(long nanos) {
    durations.recordValue(Math.clamp(nanos, 0, MAX));
  }

  /** Everything recorded since the start. */
  public Snapshot snapshot() {
    AbstractHistogram total = durations.copy();
    double sum = total.getTotalCount() == 0 ? 0 : total.getMean() * total.getTotalCount();
    return new Snapshot(
        total.getTotalCount(),
        sum / 1e9,
        total.getValueAtPercentile(50) / 1e9,
        total.getValueAtPercentile(99) / 1e9,
        total.getMaxValue() / 1e9);
  }

  /** Counts, and durations in seconds. */
  public record Snapshot(long count, double sum, double p50, double p99, double max) {}
}
