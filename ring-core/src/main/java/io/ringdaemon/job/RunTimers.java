package io.ringdaemon.job;

import io.ringdaemon.collect.BoundedMap;
import io.ringdaemon.proto.Job;
import io.ringdaemon.proto.JobRun;
import io.ringdaemon.time.LeaseTimes;
import java.util.Map;

/**
 * Measures how long runs haven't been renewed, and decides when a service's lease is over.
 *
 * <p>A new leader doesn't know what the last one confirmed, so it counts each run anew. To keep
 * changes of the leader from postponing a failover for ever, a leader marks a silent run. Nobody
 * confirms a renewal before the mark's removal is stored. So every node can count the rest of the
 * lease from when it first saw that version of the job.
 *
 * <p>Older daemons confirm renewals without removing the mark, and hold every run for {@link
 * LeaseTimes#WITHOUT_LEASE}. While one is in the ring, marks don't count, and no lease is shorter.
 *
 * <p>Pure; times are elapsed milliseconds. <b>Bounds:</b> two entries for each job.
 */
final class RunTimers {
  private static final long SILENT = LeaseTimes.SILENT.toMillis();

  /** When this node first saw a version of a job, or last renewed it. */
  private record Since(long term, long index, long millis) {
    Since(Job job, long millis) {
      this(job.getTerm(), job.getIndex(), millis);
    }

    Since orNewVersion(Since next) {
      return term == next.term && index == next.index ? this : next;
    }
  }

  private final Map<String, Since> renewals = BoundedMap.lru(JobKeeper.MAX_JOBS);
  private final Map<String, Since> marks = BoundedMap.lru(JobKeeper.MAX_JOBS);
  private long olderUntil = Long.MIN_VALUE; // what an older daemon granted may count until then

  /** This node has become the leader. */
  void countAnew() {
    renewals.clear();
  }

  void renewed(Job job, long now) {
    renewals.put(job.getName(), new Since(job, now));
  }

  /** Must be called regularly on every node, with each job. */
  void see(Job job, long now) {
    if (isMarked(job)) {
      markSeen(job, now);
    }
  }

  /** Must be called regularly while an older daemon is in the ring. */
  void seeOlderDaemon(long now) {
    olderUntil = now + SILENT;
  }

  /** Since the run was renewed, or since this node first saw this version. */
  long silence(Job job, long now) {
    return now - renewals.merge(job.getName(), new Since(job, now), Since::orNewVersion).millis;
  }

  boolean needsMark(Job job, long now) {
    return JobRules.hasLease(job)
        && !isMarked(job)
        && now >= olderUntil
        && silence(job, now) > SILENT;
  }

  /** Whether the lease and the stop time of a run with a lease have passed. */
  boolean isOver(Job job, long now) {
    JobRun run = job.getRuns(0);
    long lease =
        now < olderUntil
            ? Math.max(run.getLease(), LeaseTimes.WITHOUT_LEASE.toMillis())
            : run.getLease();
    return silence(job, now) > lease + run.getKillDelay()
        || (isMarked(job)
            && now - Math.max(markSeen(job, now), olderUntil)
                > lease - SILENT + run.getKillDelay());
  }

  private long markSeen(Job job, long now) {
    return marks.merge(job.getName(), new Since(job, now), Since::orNewVersion).millis;
  }

  private static boolean isMarked(Job job) {
    return JobRules.hasLease(job) && job.getRuns(0).getSilent();
  }
}
