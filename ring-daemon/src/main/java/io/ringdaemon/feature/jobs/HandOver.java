package io.ringdaemon.feature.jobs;

import io.ringdaemon.job.JobRules;
import io.ringdaemon.proto.JobRun;

/** How far a service has come on its way from a drained host to another one. */
enum HandOver {
  /** It runs elsewhere, is paused, or didn't run here last. */
  DONE,
  WAITING,
  /** No other host has taken it in time. */
  STRANDED;

  /** A command that can't work usually ends within this many milliseconds. */
  private static final long STARTED = 3_000;

  /** Enough for an election, and for a host that pauses after its first or second failure. */
  private static final long TIMEOUT = 30_000;

  static HandOver of(JobView job, String drainedHost) {
    if (!job.isService() || job.job().getPaused()) {
      return DONE;
    }
    for (JobRun run : job.job().getRunsList()) {
      boolean runs = run.getState() == JobRun.State.RUNNING;
      if (run.getNode().equals(drainedHost) && run.getEpoch() <= job.last().getEpoch()) {
        boolean inTime = runs ? job.running() : job.now() - run.getEnded() < TIMEOUT;
        return inTime || isStarting(job) ? WAITING : STRANDED;
      }
      if (isTakeOver(job, run)) {
        return DONE;
      }
    }
    return DONE;
  }

  private static boolean isStarting(JobView job) {
    return job.running() && job.now() - job.last().getBegan() < STARTED;
  }

  /**
   * Whether this run shows that another host has taken the service over: it has started well, or it
   * lasted for a long time before it ended.
   */
  private static boolean isTakeOver(JobView job, JobRun run) {
    return run.getState() == JobRun.State.RUNNING
        ? job.running() && !isStarting(job)
        : run.getEnded() - run.getBegan() >= JobRules.RECOVERED.toMillis();
  }
}
