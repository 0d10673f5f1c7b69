package io.ringdaemon.job;

import io.ringdaemon.kv.Difference;
import io.ringdaemon.kv.EntryMap;
import io.ringdaemon.kv.SharedList;
import io.ringdaemon.proto.Job;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** All jobs, and the tombstones of removed ones. Immutable. */
public final class JobTable extends EntryMap<JobEntry, JobTable> {
  public static final JobTable EMPTY =
      new JobTable(new String[0], SharedList.of(List.of()), null, new JobHashes());

  private final SharedList<JobEntry> sharedEntries;
  private final JobHashes hashes; // shared with the versions before and after that have this size

  private JobTable(
      String[] ids, SharedList<JobEntry> entries, @Nullable String version, JobHashes hashes) {
    super(ids, entries, version);
    this.sharedEntries = entries;
    this.hashes = hashes;
  }

  static JobTable of(List<Job> jobs) {
    return EMPTY.holding(jobs.stream().map(JobEntry::new).toList());
  }

  @Override
  protected JobTable create(String[] ids, SharedList<JobEntry> entries, @Nullable String version) {
    return new JobTable(
        ids, entries, version, entries.size() == sharedEntries.size() ? hashes : new JobHashes());
  }

  @Override
  public void eachEntry(EntryReader reader) {
    long[] all = hashes.of(sharedEntries);
    for (int i = 0; i < all.length; i++) {
      JobEntry entry = sharedEntries.get(i);
      reader.entry(entry.id(), entry.timestamp(), all[i]);
    }
  }

  /** Replaces these jobs, whatever their versions. */
  JobTable withJobs(List<Job> jobs) {
    return withEntries(
        jobs.stream()
            .map(job ->
                entry(job.getName()).map(it -> ServiceHold.entryAfter(it.job(), job)).orElse(job))
            .toList());
  }

  /** The same, but it also replaces the placeholders of a {@link ServiceHold}. */
  JobTable withEntries(List<Job> jobs) {
    return jobs.isEmpty() ? this : after(new Difference<>(of(jobs), List.of()));
  }

  /** Sorted by name. Each has at least one run. */
  public List<Job> jobs() {
    return entries().stream()
        .map(it -> ServiceHold.jobIn(it.job()))
        .filter(job -> !job.getRemoved())
        .toList();
  }

  /** A job that never existed looks like a removed one. */
  public Job job(String name) {
    return entry(name)
        .map(it -> ServiceHold.jobIn(it.job()))
        .orElseGet(() -> Job.newBuilder().setName(name).setRemoved(true).build());
  }
}
