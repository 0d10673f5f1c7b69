package io.ringdaemon.job;

import io.ringdaemon.proto.Job;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.Function;

/**
 * Knows how far the clocks that dated jobs are ahead of this node's, so that a change of the leader
 * neither repeats nor skips a turn. Of a node that is gone, it keeps the last value.
 *
 * <p>Confined to the loop, except for {@link #ahead}. <b>Bounds:</b> one entry for each job.
 */
final class LeaderClocks {
  // In seconds. A message that is delayed makes its sender's clock look behind.
  private static final long MIN_AHEAD = 5;
  private static final long MIN_BEHIND = 30;

  private final Function<String, OptionalLong> measured;
  private volatile Map<String, Long> seconds = Map.of();

  /** {@code measured}: by how many seconds the clock of a node is ahead; empty if unknown. */
  LeaderClocks(Function<String, OptionalLong> measured) {
    this.measured = measured;
  }

  /** Must be called regularly, with all jobs. */
  void see(List<Job> jobs) {
    Map<String, Long> next = new HashMap<>();
    jobs.forEach(job -> next.computeIfAbsent(clock(job), this::latest));
    seconds = next;
  }

  /** In milliseconds, as of the last {@link #see}. Any thread. */
  long ahead(Job job) {
    return millis(seconds.getOrDefault(clock(job), 0L));
  }

  /** The job with its turn by this node's clock. */
  Job local(Job job) {
    long ahead = millis(latest(clock(job)));
    return ahead == 0 || job.getTurn() == 0
        ? job
        : job.toBuilder().setTurn(Math.max(0, job.getTurn() - ahead)).build();
  }

  private long latest(String node) {
    return measured.apply(node).orElse(seconds.getOrDefault(node, 0L));
  }

  private static long millis(long ahead) {
    return ahead > MIN_AHEAD || ahead < -MIN_BEHIND ? ahead * 1_000 : 0;
  }

  private static String clock(Job job) {
    return job.getRemoved() ? "" : job.getRuns(0).getClock();
  }
}
