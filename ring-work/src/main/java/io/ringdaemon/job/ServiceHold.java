package io.ringdaemon.job;

import io.ringdaemon.proto.Job;
import io.ringdaemon.proto.JobRequest;
import io.ringdaemon.proto.JobRun;
import io.ringdaemon.time.LeaseTimes;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Keeps services from beginning after a restore of etcd or Consul, until all leases have ended. The
 * copy that the leader writes back may lack later grants, even of services that it doesn't know.
 *
 * <p>The entry of each service gets a <i>placeholder</i> in front of its runs: a run on an unknown
 * host, with the longest lease and stop time of the table. {@link JobTable} hides it and keeps it
 * through all changes, also a removal. No service begins while the table has one.
 *
 * <p>Each node counts from when it first saw the placeholders, so no clock can shorten the wait.
 * Times are milliseconds. Confined to the loop.
 */
final class ServiceHold {
  /** No client can have this name, because it has a space. */
  private static final String HOLDER = "the restore";

  private long began; // of the placeholders that were seen last
  private long endsAt; // elapsed time

  /** The time that is left for this held entry. */
  long left(Job entry, long now) {
    if (began != entry.getRuns(0).getBegan()) {
      began = entry.getRuns(0).getBegan();
      endsAt = now + entry.getRuns(0).getStopTime();
    }
    return Math.max(0, endsAt - now);
  }

  /** Includes those of placeholders, for a second restore during the wait. */
  static long longestLease(JobTable table) {
    return services(table).mapToLong(entry -> RunKind.of(entry).timeout()).max().orElse(0);
  }

  private static Stream<Job> services(JobTable table) {
    return table.entries().stream()
        .map(JobEntry::job)
        .filter(entry -> !entry.getRemoved() && JobRules.isService(entry));
  }

  /** Ends the runs of all services, and gives each a placeholder. */
  static JobTable begin(JobTable table, long now, UnaryOperator<Job> nextVersion) {
    long wait = longestLease(table);
    long lease = Math.min(wait, LeaseTimes.DEFAULT.toMillis());
    JobRun.Builder placeholder =
        JobRun.newBuilder()
            .setNode("unknown")
            .setHolder(HOLDER)
            .setState(JobRun.State.RUNNING)
            .setExtra(true)
            .setBegan(now)
            .setLease(lease)
            .setKillDelay(wait - lease)
            .setStopTime(wait);
    return table.withEntries(
        services(table)
            .map(entry -> nextVersion.apply(ended(jobIn(entry), now)))
            .map(job -> withPlaceholder(job, placeholder.setEpoch(job.getIndex()).build()))
            .toList());
  }

  private static Job ended(Job job, long now) {
    return JobRules.isRunning(job)
        ? JobRules.end(
                job,
                job.getRuns(0).toBuilder()
                    .setState(JobRun.State.LOST)
                    .setReason("The store was restored.")
                    .build(),
                now)
            .getJob()
        : job;
  }

  private static Job withPlaceholder(Job job, JobRun placeholder) {
    return job.toBuilder().setRemoved(false).addRuns(0, placeholder).build();
  }

  private static boolean hasPlaceholder(Job entry) {
    return entry.getRunsCount() > 0 && entry.getRuns(0).getHolder().equals(HOLDER);
  }

  /** A stored table may have a placeholder that an early release has ended like any run. */
  static boolean isHeld(Job entry) {
    return hasPlaceholder(entry) && JobRules.isRunning(entry);
  }

  /** Whether this request for a new run must wait. */
  static boolean delays(JobTable table, JobRequest request) {
    return (JobRules.isService(request)
            ? table.entries().stream()
            : table.entry(request.getName()).stream())
        .anyMatch(it -> isHeld(it.job()));
  }

  /** The job without its placeholder. */
  static Job jobIn(Job entry) {
    return hasPlaceholder(entry)
        ? entry.toBuilder().removeRuns(0).setRemoved(entry.getRunsCount() == 1).build()
        : entry;
  }

  /** The entry for the next version of its job. */
  static Job entryAfter(Job entry, Job next) {
    return isHeld(entry) ? withPlaceholder(jobIn(next), entry.getRuns(0)) : next;
  }
}
