package io.ringdaemon.job;

import io.ringdaemon.kv.Difference;
import io.ringdaemon.kv.EntryMap;
import io.ringdaemon.kv.SharedList;
import io.ringdaemon.proto.Job;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** All jobs, and the tombstones of removed ones. Immutable. */
public final class JobTable extends EntryMap<JobEntry, JobTable> {
  public static final JobTable EMPTY = new JobTable(new String[0], SharedList.of(List.of()), null);

  private JobTable(String[] ids, SharedList<JobEntry> entries, @Nullable String version) {
    super(ids, entries, version);
  }

  static JobTable of(List<Job> jobs) {
    return EMPTY.holding(jobs.stream().map(JobEntry::new).toList());
  }

  @Override
  protected JobTable create(String[] ids, SharedList<JobEntry> entries, @Nullable String version) {
    return new JobTable(ids, entries, version);
  }

  /** Replaces these jobs, whatever their versions. */
  JobTable withJobs(List<Job> jobs) {
    return jobs.isEmpty() ? this : after(new Difference<>(of(jobs), List.of()));
  }

  /** Sorted by name. Each has at least one run. */
  public List<Job> jobs() {
    return entries().stream().map(JobEntry::job).filter(job -> !job.getRemoved()).toList();
  }

  /** A job that never existed looks like a removed one. */
  public Job job(String name) {
    return entry(name)
        .map(JobEntry::job)
        .orElseGet(() -> Job.newBuilder().setName(name).setRemoved(true).build());
  }
}
