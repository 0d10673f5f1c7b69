package io.ringdaemon.job;

import io.ringdaemon.kv.Difference;
import io.ringdaemon.proto.Job;
import io.ringdaemon.proto.JobRun;
import io.ringdaemon.proto.JobSkip;
import io.ringdaemon.table.SharedTable;
import io.ringdaemon.table.internal.ValueStore;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * How many jobs the table takes, and how much history each keeps. In etcd and Consul all jobs may
 * be one value of a limited size. There old runs are dropped first, and then new names are refused,
 * so that the existing jobs can go on.
 *
 * <p><b>Threading:</b> confined to the loop. It is asked at each change, so it only reads the jobs
 * that differ from those of the last call.
 */
final class JobRoom {
  static final int MAX_JOBS = 10_000;

  private static final int MAX_RUNS = 10;
  private static final int MIN_RUNS = 2;

  /** The fullness above which old runs are dropped. The daemon warns from 0.8 on. */
  private static final double CROWDED = 0.75;

  /** The share of the store's limit above which even the details of the last runs are dropped. */
  private static final double LAST_RESORT = 0.98;

  private static final String DROPPED = "The reason was dropped, because the store was full.";

  /** What a table may drop to fit into one value, from the least to the most. */
  static final List<UnaryOperator<JobTable>> SHORTER_FORMS =
      List.of(
          table ->
              living(table)
                  .withJobs(table.jobs().stream().map(job -> withRuns(job, MIN_RUNS)).toList()),
          table ->
              living(table).withJobs(table.jobs().stream().map(JobRoom::withoutDetails).toList()));

  private final SharedTable<JobTable> shared;

  /** The fields below describe this table. It stays empty unless the jobs are one value. */
  private JobTable surveyed = JobTable.EMPTY;

  private long secondRuns; // the bytes that the jobs with one run will need for another
  private final Set<String> withOldRuns = new TreeSet<>();
  private final Set<String> withDetails = new TreeSet<>();

  JobRoom(SharedTable<JobTable> shared) {
    this.shared = shared;
  }

  private void survey(JobTable whole) {
    JobTable table = shared.hasManyWriters() ? whole : JobTable.EMPTY;
    Difference<JobTable> difference = surveyed.differenceTo(table);
    Stream.concat(difference.entries().content().stream(), difference.dropped().stream())
        .forEach(name -> onChange(surveyed.job(name), table.job(name)));
    surveyed = table;
  }

  private void onChange(Job before, Job job) {
    secondRuns += secondRun(job) - secondRun(before);
    withOldRuns.remove(job.getName());
    withDetails.remove(job.getName());
    if (hasMoreThan(job, MIN_RUNS)) {
      withOldRuns.add(job.getName());
    }
    if (!withoutDetails(job).equals(job)) {
      withDetails.add(job.getName());
    }
  }

  private static int secondRun(Job job) {
    return job.getRunsCount() == 1 ? job.getRuns(0).getSerializedSize() : 0;
  }

  /** Of the nearest limit. From 1 on, new names are refused. */
  double fullness(JobTable table) {
    survey(table);
    return Math.max((double) count(table) / MAX_JOBS, ofStore(table));
  }

  private static int count(JobTable table) {
    return table.entries().size() - table.tombstones();
  }

  /** For the surveyed table, or a shortened one. */
  private double ofStore(JobTable table) {
    return shared.fullness(table, secondRuns) / ValueStore.SHARE_FOR_GROWTH;
  }

  /** Why there is no room for another name. */
  Optional<String> refusal(JobTable table) {
    String remedy =
        " Remove those that no host asks for any more with \"ring-daemon jobs NAME --remove\".";
    if (count(table) >= MAX_JOBS) {
      return Optional.of("There are 10,000 jobs already." + remedy);
    }
    return ofStore(table.withJobs(shortened(table))) < 1
        ? Optional.empty()
        : Optional.of(
            "The store has no room for another job: %d jobs fill its largest value."
                    .formatted(count(table))
                + remedy
                + " Or store them as entries: see docs/stores.md.");
  }

  /** Shorter versions of the jobs that must drop history so that the table fits the store. */
  List<Job> shortened(JobTable table) {
    survey(table);
    List<Job> jobs = List.of();
    for (int runs : List.of(MAX_RUNS / 2, MIN_RUNS)) {
      if (ofStore(table.withJobs(jobs)) <= CROWDED) {
        return jobs;
      }
      jobs = changed(withOldRuns, job -> withRuns(job, runs));
    }
    return shared.fullness(table.withJobs(jobs), 0) <= LAST_RESORT
        ? jobs
        : changed(withDetails, JobRoom::withoutDetails);
  }

  private List<Job> changed(Set<String> names, UnaryOperator<Job> change) {
    return names.stream()
        .map(surveyed::job)
        .flatMap(job -> Stream.of(change.apply(job)).filter(next -> !next.equals(job)))
        .toList();
  }

  /** The job with as much history as each has in a table with this many names. */
  static Job withUsualHistory(JobTable table, Job job) {
    return withRuns(job, count(table) <= MAX_JOBS / MAX_RUNS ? MAX_RUNS : MIN_RUNS);
  }

  private static boolean hasMoreThan(Job job, int runs) {
    return job.getRunsCount() > runs || job.getSkipsCount() > runs / 2;
  }

  /** Keeps the latest runs. Extra runs don't push out the one that has the job's due time. */
  private static Job withRuns(Job job, int limit) {
    if (!hasMoreThan(job, limit)) {
      return job;
    }
    List<JobRun> kept = new ArrayList<>(job.getRunsList().stream().limit(limit).toList());
    DueTimes.lastTurn(job)
        .filter(run -> run.getDue() > 0 && !kept.contains(run))
        .ifPresent(run -> kept.set(limit - 1, run));
    return job.toBuilder()
        .clearRuns()
        .addAllRuns(kept)
        .clearSkips()
        .addAllSkips(job.getSkipsList().stream().limit(limit / 2).toList())
        .build();
  }

  /** One text for all reasons takes almost no room in a compressed value. */
  private static Job withoutDetails(Job whole) {
    Job job = withRuns(whole, MIN_RUNS);
    Job.Builder next =
        job.toBuilder()
            .clearSkips()
            .addAllSkips(job.getSkipsList().stream().filter(JobSkip::getUnserved).toList());
    next.getRunsBuilderList().stream()
        .filter(run -> !run.getReason().isEmpty())
        .forEach(run -> run.setReason(DROPPED));
    return next.build();
  }

  private static JobTable living(JobTable table) {
    return table.only(
        table.entries().stream().filter(it -> !it.isTombstone()).map(JobEntry::id).toList());
  }
}
