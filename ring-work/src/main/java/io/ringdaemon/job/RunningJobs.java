package io.ringdaemon.job;

import io.ringdaemon.kv.Difference;
import io.ringdaemon.proto.Job;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Finds the running jobs in one version of a table after the other, and reads only the entries that
 * have changed. Pure. <b>Bounds:</b> one entry for each job that runs.
 */
final class RunningJobs {
  private final Map<String, Job> byName = new TreeMap<>();
  private JobTable last = JobTable.EMPTY;

  List<Job> in(JobTable table) {
    Difference<JobTable> difference = last.differenceTo(table);
    last = table;
    difference.dropped().forEach(byName::remove);
    for (JobEntry entry : difference.entries().entries()) {
      byName.compute(
          entry.id(), (name, old) -> JobRules.isRunning(entry.job()) ? entry.job() : null);
    }
    return List.copyOf(byName.values());
  }
}
