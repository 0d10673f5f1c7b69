package io.ringdaemon.job;

import io.ringdaemon.proto.Job;
import io.ringdaemon.proto.JobRequest;
import io.ringdaemon.proto.JobResult;
import java.util.List;

/** Notes that a second account asks for a job. Pure; times are Unix milliseconds. */
final class JobAccounts {
  /** The note is renewed at most this often, because a service asks all the time. */
  private static final long INTERVAL = 600_000;

  private JobAccounts() {}

  /**
   * For a request that begins no run. While a run is {@code silent} the job isn't changed, because
   * that would put off the run's end.
   */
  static JobResult noted(JobResult answer, JobRequest request, long now, boolean silent) {
    Job job = answer.getJob();
    String asking = request.getRun().getAccount();
    String running = job.getRuns(0).getAccount();
    boolean differs = !asking.isEmpty() && !running.isEmpty() && !asking.equals(running);
    boolean isNoted =
        !job.getOtherAccount().equals(running)
            && Math.abs(now - job.getOtherAccountAsked()) < INTERVAL;
    return !differs || isNoted || silent || job.getRuns(0).getSilent()
        ? answer
        : answer.toBuilder()
            .setJob(job.toBuilder().setOtherAccount(asking).setOtherAccountAsked(now))
            .build();
  }

  static List<String> recent(Job job, long now) {
    String running = job.getRuns(0).getAccount();
    return Math.abs(now - job.getOtherAccountAsked()) <= job.getEvery() + 2 * INTERVAL
        ? List.of(running, job.getOtherAccount())
        : List.of(running);
  }
}
