package io.ringdaemon.job;

import io.ringdaemon.proto.Job;
import io.ringdaemon.proto.JobRun;
import io.ringdaemon.proto.JobSkip;
import io.ringdaemon.table.SharedTable;
import io.ringdaemon.table.internal.ValueStore;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * How many jobs the table takes, and how much history each keeps. In etcd and Consul all jobs are
 * one value of a limited size. There old runs are dropped first, and then new names are refused, so
 * that the existing jobs can go on. On the loop.
 */
record JobRoom(SharedTable<JobTable> shared) {
  static final int MAX_JOBS = 10_000;

  private static final int MAX_RUNS = 10;
  private static final int MIN_RUNS = 2;

  /** The fullness above which old runs are dropped. The daemon warns from 0.8 on. */
  private static final double CROWDED = 0.75;

  /** The share of the store's limit above which even the details of the last runs are dropped. */
  private static final double LAST_RESORT = 0.98;

  private static final String DROPPED = "The reason was dropped, because the store was full.";

  /** Of the nearest limit. From 1 on, new names are refused. */
  double fullness(JobTable table) {
    return Math.max((double) count(table) / MAX_JOBS, ofStore(table));
  }

  private static int count(JobTable table) {
    return table.entries().size() - table.tombstones();
  }

  /** A job that has run only once counts with the room for its second run. */
  private double ofStore(JobTable table) {
    if (!shared.hasManyWriters()) {
      return 0;
    }
    long secondRuns =
        table.jobs().stream()
            .filter(job -> job.getRunsCount() < MIN_RUNS)
            .mapToLong(job -> job.getRuns(0).getSerializedSize())
            .sum();
    return shared.fullness(table, secondRuns) / ValueStore.SHARE_FOR_GROWTH;
  }

  /** Why there is no room for another name. */
  Optional<String> refusal(JobTable table) {
    String remedy =
        " Remove those that no host asks for any more with \"ring-daemon jobs NAME --remove\".";
    if (count(table) >= MAX_JOBS) {
      return Optional.of("There are 10,000 jobs already." + remedy);
    }
    return ofStore(table.withAll(shortened(table))) < 1
        ? Optional.empty()
        : Optional.of(
            "The store has no room for another job: %d jobs fill its largest value."
                    .formatted(count(table))
                + remedy);
  }

  /** The jobs that must give up some history so that the table fits the store, without it. */
  List<Job> shortened(JobTable table) {
    List<Job> jobs = List.of();
    for (int runs : List.of(MAX_RUNS / 2, MIN_RUNS)) {
      if (ofStore(table.withAll(jobs)) <= CROWDED) {
        return jobs;
      }
      jobs = changed(table, job -> withRuns(job, runs));
    }
    return shared.fullness(table.withAll(jobs), 0) <= LAST_RESORT
        ? jobs
        : changed(table, job -> withoutDetails(withRuns(job, MIN_RUNS)));
  }

  private static List<Job> changed(JobTable table, UnaryOperator<Job> change) {
    return table.jobs().stream()
        .flatMap(job -> Stream.of(change.apply(job)).filter(next -> !next.equals(job)))
        .toList();
  }

  /** The job with as much history as each has in a table with this many names. */
  static Job withUsualHistory(JobTable table, Job job) {
    return withRuns(job, count(table) <= MAX_JOBS / MAX_RUNS ? MAX_RUNS : MIN_RUNS);
  }

  /** Keeps the latest runs. Extra runs don't push out the one that has the job's due time. */
  private static Job withRuns(Job job, int limit) {
    if (job.getRunsCount() <= limit && job.getSkipsCount() <= limit / 2) {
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
  private static Job withoutDetails(Job job) {
    Job.Builder next =
        job.toBuilder()
            .clearSkips()
            .addAllSkips(job.getSkipsList().stream().filter(JobSkip::getUnserved).toList());
    next.getRunsBuilderList().stream()
        .filter(run -> !run.getReason().isEmpty())
        .forEach(run -> run.setReason(DROPPED));
    return next.build();
  }
}
