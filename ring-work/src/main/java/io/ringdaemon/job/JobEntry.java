package io.ringdaemon.job;

import io.ringdaemon.job.internal.RunReasons;
import io.ringdaemon.kv.EntryMap;
import io.ringdaemon.kv.Hashes;
import io.ringdaemon.proto.Job;
import java.util.Comparator;

/**
 * An entry of a {@link JobTable}. What a later leader by vote wrote wins, whatever the clocks say;
 * otherwise the later change.
 */
public record JobEntry(Job job) implements EntryMap.Entry<JobEntry> {
  private static final int OBJECT_BYTES = 200;

  @Override
  public String id() {
    return job.getName();
  }

  @Override
  public long timestamp() {
    return job.getTimestamp();
  }

  @Override
  public boolean isTombstone() {
    return job.getRemoved();
  }

  @Override
  public JobEntry tombstone(long timestamp) {
    return new JobEntry(
        Job.newBuilder()
            .setName(id())
            .setRemoved(true)
            .setTerm(job.getTerm())
            .setIndex(job.getIndex() + 1)
            .setTimestamp(timestamp)
            .build());
  }

  @Override
  public JobEntry join(JobEntry other, long latest) {
    if (isValid(latest) != other.isValid(latest)) {
      return isValid(latest) ? this : other;
    }
    Comparator<JobEntry> order =
        Comparator.<JobEntry>comparingLong(it -> it.job.getTerm())
            .thenComparingLong(it -> it.job.getIndex())
            .thenComparingLong(it -> it.at(0).hash());
    return (equals(other) || order.compare(this, other) >= 0 ? this : other)
        .at(Math.max(timestamp(), other.timestamp()));
  }

  private JobEntry at(long timestamp) {
    return timestamp == timestamp()
        ? this
        : new JobEntry(job.toBuilder().setTimestamp(timestamp).build());
  }

  private boolean isValid(long latest) {
    return timestamp() <= latest && job.getTerm() <= latest && job.getIndex() / 1_000 <= latest;
  }

  @Override
  public JobEntry corrected(long latest, long timestamp) {
    return isValid(latest)
        ? this
        : new JobEntry(
            job.toBuilder().setTerm(0).setIndex(timestamp * 1_000).setTimestamp(timestamp).build());
  }

  @Override
  public long hash() {
    return Hashes.fnv64(job.toByteArray());
  }

  @Override
  public int size() {
    return job.getSerializedSize() + 4;
  }

  @Override
  public int memory() {
    return size()
        + OBJECT_BYTES
            * (1
                + (job.hasRefusal() ? 1 : 0)
                + (job.hasOverlap() ? 1 : 0)
                + (job.hasPeriods() ? 1 : 0)
                + job.getRunsCount()
                + job.getSkipsCount()
                + 2 * job.getUndeliveredCount());
  }

  /** Readers see this on the page of a key. */
  @Override
  public String toString() {
    return "JobEntry[job=" + RunReasons.masked(job) + "]";
  }
}
